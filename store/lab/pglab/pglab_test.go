//go:build integration

package pglab_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
)

func want(t *testing.T, url, query, answer string) {
	t.Helper()
	if got, err := pglab.Ask(t.Context(), url, query); err != nil || got != answer {
		t.Fatalf("%s: %q, %v; want %q", query, got, err, answer)
	}
}

func TestKillStartAndFailOver(t *testing.T) {
	pgtest.Long(t)
	private := t.TempDir()
	if err := os.Chmod(private, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("TMPDIR", private)
	s := pgtest.Server(t, "fsync=off")
	want(t, s.URL(), `CREATE TABLE t AS SELECT 1 AS n; SHOW fsync`, "off")
	s.Kill()
	if err := s.Start(t.Context()); err != nil || !strings.Contains(s.Log(), "automatic recovery") {
		t.Fatal(err, s.Log())
	}
	level, behind := pgtest.Standby(t, s, pglab.Sync), pgtest.Standby(t, s, pglab.Async)
	behind.Link.Hold()
	want(t, s.URL(), `INSERT INTO t VALUES (2)`, "")
	s.Kill()
	for rows, standby := range map[string]*pglab.Server{"3": level, "2": behind} {
		if err := standby.Promote(t.Context()); err != nil {
			t.Fatal(err)
		}
		want(t, standby.URL(), `INSERT INTO t VALUES (3); SELECT count(*) FROM t`, rows)
	}
}

func TestServerGoesWithItsParent(t *testing.T) {
	pgtest.Long(t)
	if _, err := pglab.Programs(); err != nil {
		t.Skip(err)
	}
	if os.Getenv("PGLAB_PARENT") != "" {
		s := pgtest.Server(t)
		fmt.Println(s.URL(), filepath.Dir(s.Dir()))
		os.Exit(3)
	}
	t.Setenv("PGLAB_PARENT", "1")
	out, _ := exec.Command(os.Args[0], "-test.run="+t.Name()).Output()
	url, dir, _ := strings.Cut(strings.TrimSpace(string(out)), " ")
	if !filepath.IsAbs(dir) {
		t.Fatalf("the parent said %s", out)
	}
	for _, err := os.Stat(dir); err == nil; _, err = os.Stat(dir) {
		time.Sleep(20 * time.Millisecond)
	}
	if _, err := pglab.Ask(t.Context(), url, `SELECT 1`); err == nil || !strings.Contains(err.Error(), "refused") {
		t.Errorf("the server is still there: %v", err)
	}
}

func TestProxy(t *testing.T) {
	pgtest.Long(t)
	p := pgtest.Proxy(t, pgtest.URL(t)+"&sslmode=disable")
	p.Delay(50 * time.Millisecond)
	want(t, p.URL(), `CREATE TABLE t (n int); SELECT now() - backend_start >= '50 ms' FROM pg_stat_activity WHERE pid = pg_backend_pid()`, "t")
	p.Delay(0)
	before := p.Flights()
	want(t, p.URL(), `SELECT repeat('x', 100000) = ''`+strings.Repeat(" ", 100_000), "f")
	if got := p.Flights() - before; got < 2 || got > 6 { // the login takes up to three, and each goodbye one
		t.Errorf("a session with one long statement made %d flights", got)
	}
	p.Cut()
	for rows, request := range []bool{true, false} {
		p.CutWhen(func(toServer bool, data []byte) bool {
			return toServer == request && bytes.Contains(data, []byte("INSERT"))
		})
		if _, err := pglab.Ask(t.Context(), p.URL(), `INSERT INTO t VALUES (1)`); err == nil {
			t.Error("the connection was not cut")
		}
		want(t, p.URL(), `SELECT count(*) FROM t`, fmt.Sprint(rows))
	}
}
