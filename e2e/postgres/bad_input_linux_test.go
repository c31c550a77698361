//go:build integration

package postgres

import (
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
)

// wantNoStart wants serve to end with advice, and without the password.
func wantNoStart(t *testing.T, address, advice string) {
	t.Helper()
	password, _ := must(url.Parse(address))(t).User.Password()
	s, err := shoptest.OnURL(t, e2etest.BuiltProgram(t), address).Serve("")
	if err == nil || s.Code == 0 || !strings.Contains(err.Error(), advice) || strings.Contains(err.Error(), password) {
		t.Fatalf("want a refusal with %q, got %v", advice, err)
	}
	t.Log(s.Code, s.Tail)
}

func TestPostgresRefusedAtTheStart(t *testing.T) {
	server := serverToBreak(t)
	ask := func(text string) string { return must(pglab.Ask(t.Context(), server.URL(), text))(t) }
	wantNoStart(t, "postgres://postgres:not-that-one@"+server.Addr()+"/postgres", "check the user and the password")
	wantNoStart(t, server.URL()+"2", "createdb")
	wantNoStart(t, pgtest.Standby(t, server, pglab.Async).URL(), "give the primary's address")
	ask(`CREATE ROLE guest LOGIN PASSWORD 'of-the-guest'`)
	wantNoStart(t, "postgres://guest:of-the-guest@"+server.Addr()+"/postgres", "CREATE SCHEMA comanda; GRANT USAGE, CREATE ON SCHEMA comanda TO guest")
	ask(`CREATE TABLE orders (id int)`)
	wantNoStart(t, server.URL()+"?search_path=public", "give comanda a database of its own")
	if n := ask(`SELECT count(*) FROM pg_tables WHERE schemaname = 'public'`); n != "1" {
		t.Errorf("the other program's database has %s tables", n)
	}

	tr := newTrade(t, server.URL())
	s := must(tr.Serve(""))(t)
	advice := tr.logs(s, "switch both on")
	tr.do(server.Set(t.Context(), "fsync", "off"))
	if tr.sell(s, 1) || tr.sell(s, 2) {
		t.Error("an order was taken without fsync")
	}
	advice()
	wantNoStart(t, tr.File, "switch both on")
}

func TestPostgresBehindPgBouncer(t *testing.T) {
	server := serverToBreak(t)
	pooled := func(mode string) string {
		address, stop, err := server.Pooler(t.Context(), mode)
		if errors.Is(err, pglab.ErrNoPooler) {
			t.Skip(err)
		}
		t.Cleanup(must(stop, err)(t))
		return address
	}
	wantNoStart(t, pooled("transaction"), "set pool_mode = session")
	tr := newTrade(t, pooled("session"))
	s := must(tr.Serve(""))(t)
	stop := tr.load(s)
	tr.takes(30)
	must(pglab.Ask(t.Context(), server.URL(), `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'comanda'`))(t)
	tr.takes(30)
	stop()
	tr.endsWell(server.URL(), s)
}

// The server's own setting would lose the last 10 s at the kill.
func TestPostgresRestartsUnderLoad(t *testing.T) {
	server := serverToBreak(t, "synchronous_commit=off", "wal_writer_delay=10s")
	tr := newTrade(t, server.URL())
	s := must(tr.Serve(""))(t)
	stop := tr.load(s)
	for _, end := range []func(){server.Stop, server.Kill} {
		tr.takes(40)
		away := tr.logs(s, "the database is out of reach")
		end()
		t.Log(away())
		tr.readyz(s, `"ready":false`)
		tr.do(server.Start(t.Context()))
	}
	tr.takes(40)
	stop()
	tr.endsWell(server.URL(), s)
}

// onSmallDisk moves a server's files to a filesystem in memory.
func onSmallDisk(t *testing.T, server *pglab.Server) {
	server.Stop()
	dir := server.Dir()
	if err := errors.Join(os.Rename(dir, dir+".old"), os.Mkdir(dir, 0o700)); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=96m"); err != nil {
		t.Skipf("no filesystem can be mounted here: %v", err)
	}
	t.Cleanup(func() { server.Kill(); _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	if err := errors.Join(exec.Command("cp", "-aT", dir+".old", dir).Run(), server.Start(t.Context())); err != nil {
		t.Fatal(err)
	}
}

// First the tables can't grow. Then the server's own log can't, which ends the server.
func TestPostgresDiskFull(t *testing.T) {
	server := serverToBreak(t, "restart_after_crash=off")
	onSmallDisk(t, server)
	tr := newTrade(t, server.URL())
	s := must(tr.Serve(""))(t)
	stop := tr.load(s)
	filler := filepath.Join(server.Dir(), "filler")
	fill := func() {
		tr.takes(30)
		if err := os.WriteFile(filler, make([]byte, 96<<20), 0o644); !errors.Is(err, syscall.ENOSPC) {
			t.Fatal(err)
		}
	}
	full, away := tr.logs(s, "free some space"), tr.logs(s, "its disk is not full")
	fill()
	tr.refuses(`"reason":"disk-full"`)
	t.Log(full())
	for range 20 {
		if a := must(tr.Client.Do(t.Context(), http.MethodGet, s.URL+"/readyz", ""))(t); a.Code == http.StatusOK {
			t.Fatalf("/readyz on a full disk: %s", a)
		}
	}
	tr.readyz(s, "is full")
	tr.do(os.Remove(filler))

	fill()
	tr.await("the server's end", func() bool { // it may have spare segments
		_, _ = pglab.Ask(t.Context(), server.URL(), `SELECT pg_switch_wal(), pg_logical_emit_message(true, 'test', '')`)
		return strings.Contains(server.Log(), "PANIC")
	})
	t.Log(away())
	server.Kill()
	tr.do(errors.Join(os.Remove(filler), server.Start(t.Context())))
	tr.takes(30)
	stop()
	tr.endsWell(server.URL(), s)
}

// pg_dump keeps its snapshot and locks while its output is not read. No order is refused, and no start waits.
func TestPostgresBesideLongDump(t *testing.T) {
	server := serverToBreak(t)
	tr := newTrade(t, server.URL())
	s := must(tr.Serve(""))(t)
	must(pglab.Ask(t.Context(), server.URL(), `CREATE TABLE bulk AS SELECT repeat('x', 1000000)`))(t)
	password, _ := must(url.Parse(server.URL()))(t).User.Password()
	dump := exec.CommandContext(t.Context(), filepath.Join(must(pglab.Programs())(t), "pg_dump"), "postgres://postgres@"+server.Addr()+"/postgres")
	dump.Env = []string{"PGPASSWORD=" + password}
	out := must(dump.StdoutPipe())(t)
	tr.do(dump.Start())
	const dumping = `SELECT backend_xmin IS NOT NULL AND query LIKE 'COPY%' OR state = 'idle in transaction' AND now() - state_change > '0.2 s' FROM pg_stat_activity WHERE application_name = 'pg_dump'`
	tr.do(server.Await(t.Context(), dumping))
	stop := tr.load(s, must(tr.Serve(""))(t))
	tr.takes(100)
	stop()
	tr.endsWell(server.URL(), s)
	if len(tr.refusals) > 0 {
		t.Error(tr.refusals[0])
	}
	tr.do(server.Await(t.Context(), dumping))
	must(io.Copy(io.Discard, out))(t)
	tr.do(dump.Wait())
}
