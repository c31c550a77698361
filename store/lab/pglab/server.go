// Package pglab runs throw-away PostgreSQL servers for proofs and tests, from the programs on this machine. A server
// listens on the loopback only, and it and its files go when this process ends, however that happens.
package pglab

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// Server is one PostgreSQL with its files. Start, Stop, Kill and Close are for one goroutine at a time.
type Server struct {
	Link *Proxy // between a standby and its primary, else nil

	home       *home
	port       string
	password   string
	settings   []string
	postmaster *os.Process   // nil while the server is down
	ended      chan struct{} // closed at the postmaster's end
}

// New makes a server and starts it. Settings have the form "fsync=off". Its error may be ErrNotInstalled.
func New(ctx context.Context, settings ...string) (*Server, error) {
	s := &Server{password: rand.Text(), settings: settings}
	return s.create(ctx, func() error { return s.initdb(ctx) })
}

func (s *Server) initdb(ctx context.Context) error {
	file := filepath.Join(s.home.dir, "password")
	if err := errors.Join(os.WriteFile(file, []byte(s.password), 0o600), s.home.own(file)); err != nil {
		return err
	}
	return s.run(ctx, "initdb", "--username=postgres", "--auth=scram-sha-256", "--pwfile="+file, "--encoding=UTF8", "--locale=C", "--no-sync")
}

// create has fill make the data directory, and starts the server on a free port.
func (s *Server) create(ctx context.Context, fill func() error) (_ *Server, err error) {
	if s.home, err = newHome(); err != nil {
		return nil, err
	}
	if err = fill(); err == nil {
		for range 3 { // another process may take the port first
			if s.port, err = freePort(); err == nil {
				err = s.Start(ctx)
			}
			if err == nil {
				return s, nil
			}
		}
	}
	return nil, errors.Join(err, s.Close())
}

func freePort() (string, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	_, port, _ := net.SplitHostPort(l.Addr().String())
	return port, l.Close()
}

func (s *Server) run(ctx context.Context, program string, args ...string) error {
	cmd := s.home.command(ctx, program, args...)
	cmd.Env = append(cmd.Env, "PGPASSWORD="+s.password)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", program, err, out)
	}
	return nil
}

// Addr is the server's host and port, which stay the same over restarts.
func (s *Server) Addr() string { return "127.0.0.1:" + s.port }

// URL is the superuser's, with a password and without parameters. It names the others as further hosts, for a failover.
func (s *Server) URL(others ...*Server) string {
	hosts := s.Addr()
	for _, other := range others {
		hosts += "," + other.Addr()
	}
	return "postgres://postgres:" + s.password + "@" + hosts + "/postgres"
}

// Dir is the data directory.
func (s *Server) Dir() string { return s.home.data() }

// Log is all that the server has printed.
func (s *Server) Log() string {
	text, _ := os.ReadFile(s.home.log.Name()) // gone after Close
	return string(text)
}

// Start starts a server that is down and returns once it answers. The settings count for this run, after those of New.
func (s *Server) Start(ctx context.Context, settings ...string) error {
	if s.postmaster != nil {
		return errors.New("PostgreSQL is running: stop or kill it first")
	}
	cmd := s.home.command(context.Background(), "postgres", "-h", "127.0.0.1", "-p", s.port, "-k", "")
	defaults := []string{"dynamic_shared_memory_type=mmap", "wal_retrieve_retry_interval=100ms"} // a kill would leave files in /dev/shm
	for _, setting := range append(append(defaults, s.settings...), settings...) {
		cmd.Args = append(cmd.Args, "-c", setting)
	}
	cmd.Stdout, cmd.Stderr = s.home.log, s.home.log
	ended, err := startOnOwnThread(cmd)
	if err != nil {
		return fmt.Errorf("start PostgreSQL: %w", err)
	}
	s.postmaster, s.ended = cmd.Process, ended
	if err := s.Await(ctx, `SELECT true`); err != nil {
		s.end(syscall.SIGQUIT)
		return err
	}
	return nil
}

// Await returns once a query answers true, or with an error after a minute.
func (s *Server) Await(ctx context.Context, query string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		answer, err := Ask(ctx, s.URL(), query)
		if answer == "t" {
			return nil
		}
		select {
		case <-s.ended:
			return fmt.Errorf("PostgreSQL has ended: %s", s.Log())
		case <-ctx.Done():
			return fmt.Errorf("wait for %s: %w", query, errors.Join(ctx.Err(), err))
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// Ask runs SQL in a session of its own, and returns the first value of the last answer, or "". Unless the URL has
// a search_path, comanda's tables need no schema in their names.
func Ask(ctx context.Context, url, text string) (string, error) {
	c, err := pgconn.Connect(ctx, url)
	if err != nil {
		return "", err
	}
	defer c.Close(ctx)
	if !strings.Contains(url, "search_path=") {
		if err := c.Exec(ctx, `SET search_path = comanda, public`).Close(); err != nil {
			return "", err
		}
	}
	all, err := c.Exec(ctx, text).ReadAll()
	if err != nil || len(all) == 0 || len(all[len(all)-1].Rows) == 0 {
		return "", err
	}
	return string(all[len(all)-1].Rows[0][0]), nil
}

// Kill ends the postmaster and all its children by SIGKILL, and returns when they are gone.
func (s *Server) Kill() {
	if s.postmaster != nil {
		killChildren(s.postmaster)
		s.end(syscall.SIGKILL)
		releaseMemory(s.Dir())
	}
}

// Stop shuts the server down as an administrator's restart does.
func (s *Server) Stop() { s.end(syscall.SIGINT) }

func (s *Server) end(by os.Signal) {
	if s.postmaster != nil {
		_ = s.postmaster.Signal(by) // it may have ended by itself
		<-s.ended
		s.postmaster = nil
	}
}

// Close ends the server and removes its files.
func (s *Server) Close() error {
	s.end(syscall.SIGQUIT)
	if s.Link != nil {
		s.Link.Close()
	}
	return s.home.remove()
}

// Upgrade stops the server, takes its data to a new cluster of the same release with pg_upgrade, and starts that.
func (s *Server) Upgrade(ctx context.Context) error {
	s.Stop()
	old := s.Dir() + ".old"
	if err := errors.Join(os.RemoveAll(old), os.Rename(s.Dir(), old)); err != nil {
		return err
	}
	if err := s.initdb(ctx); err != nil {
		return err
	}
	err := s.run(ctx, "pg_upgrade", "--old-bindir", s.home.programs, "--old-datadir", old, "--new-datadir", s.Dir(), "--username=postgres", "--link", "--no-sync")
	if err != nil {
		return err
	}
	return s.Start(ctx)
}
