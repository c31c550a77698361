package pglab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
)

// ErrNoPooler says that PgBouncer is missing.
var ErrNoPooler = errors.New("install the package pgbouncer")

const poolerSettings = `[databases]
postgres = host=127.0.0.1 port=%s
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = %s
unix_socket_dir =
auth_type = scram-sha-256
auth_file = users
pool_mode = %s
`

// Pooler starts PgBouncer in front of s, in the mode "session" or "transaction". Its error may be ErrNoPooler.
func (s *Server) Pooler(ctx context.Context, mode string) (url string, stop func(), err error) {
	program, err := exec.LookPath("pgbouncer")
	if err != nil {
		if program, err = exec.LookPath("/usr/sbin/pgbouncer"); err != nil {
			return "", nil, ErrNoPooler
		}
	}
	front := &Server{home: s.home, password: s.password}
	front.port, err = freePort()
	for name, text := range map[string]string{"pooler.ini": fmt.Sprintf(poolerSettings, s.port, front.port, mode), "users": `"postgres" "` + s.password + "\"\n"} {
		path := filepath.Join(s.home.dir, name)
		err = errors.Join(err, os.WriteFile(path, []byte(text), 0o600), s.home.own(path))
	}
	if err != nil {
		return "", nil, err
	}
	cmd := exec.Command(program, "pooler.ini")
	cmd.Dir, cmd.SysProcAttr, cmd.Stderr = s.home.dir, unprivileged(), s.home.log
	if front.ended, err = startOnOwnThread(cmd); err != nil {
		return "", nil, fmt.Errorf("start PgBouncer: %w", err)
	}
	front.postmaster, stop = cmd.Process, func() { front.end(syscall.SIGKILL) }
	if err := front.Await(ctx, `SELECT true`); err != nil {
		stop()
		return "", nil, err
	}
	return front.URL(), stop, nil
}
