package pglab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
)

// ErrNotInstalled says that this machine can't run a server.
var ErrNotInstalled = errors.New("a throw-away PostgreSQL needs Linux and the server's programs: install the package postgresql, or put initdb on the PATH")

// Programs returns the directory of initdb, postgres and pg_dump: that on the PATH, else the newest installed.
func Programs() (string, error) {
	debian, _ := filepath.Glob("/usr/lib/postgresql/??/bin/initdb") // the patterns are valid
	redHat, _ := filepath.Glob("/usr/pgsql-??/bin/initdb")
	onPath, _ := exec.LookPath("initdb")
	for _, path := range slices.Backward(slices.Concat(redHat, debian, []string{onPath})) {
		if real, err := filepath.EvalSymlinks(path); path != "" && err == nil && runtime.GOOS == "linux" {
			return filepath.Dir(real), nil
		}
	}
	return "", ErrNotInstalled
}

// nobody is the user and group of a server that root starts, since PostgreSQL refuses root.
const nobody = 65534

// home is the private directory of one server.
type home struct {
	dir, programs string
	log           *os.File
	remove        func() error
}

// sweep removes the directory $1 when its input ends, which it also does when this process is killed. It gives the
// postmaster 5 s to end.
const sweep = `read _; n=0; while [ -e "$1/data/postmaster.pid" ] && [ $((n += 1)) -le 100 ]; do sleep 0.05; done; rm -rf -- "$1"`

func newHome() (h *home, err error) {
	h = &home{}
	if h.programs, err = Programs(); err != nil {
		return nil, err
	}
	if h.dir, err = os.MkdirTemp(reachableTemp(), "comanda-postgres-"); err != nil {
		return nil, fmt.Errorf("make a directory for PostgreSQL: %w", err)
	}
	sweeper := exec.Command("/bin/sh", "-c", sweep, "sweep", h.dir)
	sweeper.SysProcAttr = detached()
	input, err := sweeper.StdinPipe()
	if err = errors.Join(err, sweeper.Start()); err != nil {
		return nil, errors.Join(err, os.RemoveAll(h.dir))
	}
	h.remove = sync.OnceValue(func() error { return errors.Join(h.log.Close(), os.RemoveAll(h.dir), input.Close(), sweeper.Wait()) })
	h.log, err = os.Create(filepath.Join(h.dir, "log"))
	if err = errors.Join(err, h.own(h.dir)); err != nil {
		return nil, errors.Join(err, h.remove())
	}
	return h, nil
}

// reachableTemp is TMPDIR if the server's user can enter it, else /tmp.
func reachableTemp() string {
	dir, err := filepath.Abs(os.TempDir())
	enter := exec.Command("/bin/sh", "-c", ":")
	enter.Dir, enter.SysProcAttr = dir, unprivileged()
	if err != nil || enter.Run() != nil {
		return "/tmp"
	}
	return dir
}

func (h *home) data() string { return filepath.Join(h.dir, "data") }

// own gives a file to the server's user.
func (h *home) own(path string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	return os.Lchown(path, nobody, nobody)
}

func (h *home) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(h.programs, program), args...)
	cmd.Dir, cmd.SysProcAttr = h.dir, unprivileged()
	cmd.Env = []string{"PGDATA=" + h.data(), "HOME=" + h.dir, "PATH=/usr/bin:/bin", "LC_ALL=C", "TZ=UTC"}
	return cmd
}

// startOnOwnThread starts cmd from a thread that lives as long, since Linux takes that thread's end for the parent's death.
func startOnOwnThread(cmd *exec.Cmd) (chan struct{}, error) {
	started, ended := make(chan error), make(chan struct{})
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		started <- cmd.Start()
		_ = cmd.Wait() // the log says why
		close(ended)
	}()
	return ended, <-started
}
