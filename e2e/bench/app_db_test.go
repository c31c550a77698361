//go:build integration

package bench

import (
	"context"
	"database/sql"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/store/enqueue"
	"comanda/store/wake"
)

// inserter is an application that adds tickets by SQL, and the server that delivers them.
type inserter struct {
	b       *testing.B
	db      *sql.DB
	table   string
	dir     string
	pid     int
	added   int
	arrived chan struct{}
}

// newInserter with --app-db has so many rows in its own file, which the server has skipped. Otherwise it writes into comanda's.
func newInserter(b *testing.B, exe string, withAppDB bool, oldRows int) *inserter {
	dir := b.TempDir()
	in := &inserter{b: b, dir: dir, table: "outbox", arrived: make(chan struct{}, 1<<16)}
	service := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { in.arrived <- struct{}{} }))
	b.Cleanup(service.Close)
	settings := fmt.Sprintf("[effect.mail]\nurl = %q\nkey-ttl = '24h'\nconcurrency = 16\nrate = '0'\n", service.URL)
	must(0, os.WriteFile(filepath.Join(dir, "comanda.toml"), []byte(settings), 0o600))(b)

	file, args := "comanda.db", []string{"serve", "--addr", "127.0.0.1:0", "--log-format", "json"}
	if withAppDB {
		file, in.table = "app.db", "comanda_outbox"
		args = append(args, "--app-db", file)
		must(0, os.WriteFile(filepath.Join(dir, file), nil, 0o600))(b)
	}
	in.db = must(sql.Open("sqlite", enqueue.SQLiteDSN(filepath.Join(dir, file))))(b)
	b.Cleanup(func() { must(0, in.db.Close())(b) })
	if withAppDB {
		must(in.db.Exec(`PRAGMA journal_mode = WAL; CREATE TABLE comanda_outbox (id INTEGER PRIMARY KEY AUTOINCREMENT,
			aggregate_id TEXT NOT NULL, effect_type TEXT NOT NULL, payload TEXT NOT NULL, idempotency_key TEXT NOT NULL UNIQUE)`))(b)
		in.insert(oldRows)
	}
	server := must(harness.Command{Exe: exe, Dir: dir, Name: "serve", Args: args}.Start())(b)
	b.Cleanup(func() { must(0, server.EndGently(context.Background()))(b) })
	in.pid = server.PID
	if oldRows > 0 {
		choice := exec.Command(exe, "app-db", "start", "--rows", "new")
		choice.Dir = dir
		must(0, choice.Run())(b)
	}
	in.deliver(1)
	return in
}

func (in *inserter) insert(rows int) {
	must(in.db.Exec(`WITH RECURSIVE n(i) AS (SELECT ?1 + 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?1 + ?2)
		INSERT INTO `+in.table+` (aggregate_id, effect_type, payload, idempotency_key)
		SELECT 'order-' || i, 'mail', '{"to":"a@example.com"}', 'mail-' || i FROM n WHERE ?2 > 0`, in.added, rows))(in.b)
	in.added += rows
}

// deliver returns the time from the beginning of the INSERT to the last request.
func (in *inserter) deliver(rows int) time.Duration {
	began := time.Now()
	in.insert(rows)
	for range rows {
		select {
		case <-in.arrived:
		case <-time.After(harness.Patience):
			in.b.Fatal("a ticket was not delivered")
		}
	}
	return time.Since(began)
}

func (in *inserter) latencyMS() float64 {
	var all []float64
	for range scaled(40) {
		_ = wake.Sleep(in.b.Context(), 50*time.Millisecond)
		all = append(all, in.deliver(1).Seconds()*1000)
	}
	return median(all)
}

// A table in the application's own file, in turns with an INSERT into comanda's.
func BenchmarkAppDB(b *testing.B) {
	backlog := scaled(3000)
	inTurns(b, 5, func(exe string) turn {
		direct, joined := newInserter(b, exe, false, 0), newInserter(b, exe, true, 0)
		return func() []figure {
			directTook, joinedTook := direct.deliver(backlog), joined.deliver(backlog)
			directMS, joinedMS := direct.latencyMS(), joined.latencyMS()
			return []figure{
				{"deliveries per second from a backlog", float64(backlog) / joinedTook.Seconds()},
				{"that as a ratio to an INSERT into comanda's file", directTook.Seconds() / joinedTook.Seconds()},
				{"latency from the INSERT to the request, ms", joinedMS},
				{"what that adds to an INSERT into comanda's file, ms", joinedMS - directMS},
			}
		}
	})
}

func BenchmarkAppDBAtRest(b *testing.B) {
	in := newInserter(b, e2etest.BuiltProgram(b), true, scaled(1_000_000))
	_ = wake.Sleep(b.Context(), time.Duration(scaled(75))*time.Second) // the start, and the jobs that its commits wake
	changedFiles := in.watchFiles()
	cpu, watched := processorMs(b, in.pid), time.Duration(scaled(60))*time.Second
	_ = wake.Sleep(b.Context(), watched)
	printFigures(b, [][]figure{{
		{"CPU time of an idle server beside 1,000,000 old rows, ms per minute", (processorMs(b, in.pid) - cpu) / watched.Minutes()},
		{"databases and WALs that it has written to meanwhile", float64(changedFiles())},
	}})
}

// The application was killed, and has left a WAL that SQLite would scan at each read.
func BenchmarkAppDBStopped(b *testing.B) {
	in := newInserter(b, e2etest.BuiltProgram(b), true, 0)
	const fill = `PRAGMA wal_autocheckpoint = 0; CREATE TABLE pictures AS SELECT zeroblob(%d) AS bytes`
	must(in.db.Exec(fmt.Sprintf(fill, scaled(200)*1_000_000)))(b)
	// A close deletes the WAL, so a second name keeps it. It goes back beside the checkpointed file, as after a kill in that close.
	wal := filepath.Join(in.dir, "app.db-wal")
	_ = wake.Sleep(b.Context(), time.Second)
	must(0, os.Link(wal, wal+".kept"))(b)
	must(0, in.db.Close())(b)
	_ = wake.Sleep(b.Context(), time.Second)
	must(0, os.Rename(wal+".kept", wal))(b)
	_ = wake.Sleep(b.Context(), time.Duration(scaled(15))*time.Second)
	cpu, watched := processorMs(b, in.pid), time.Duration(scaled(60))*time.Second
	_ = wake.Sleep(b.Context(), watched)
	printFigures(b, [][]figure{{
		{"CPU time of an idle server beside a stopped application's WAL, ms per minute", (processorMs(b, in.pid) - cpu) / watched.Minutes()},
		{"the size of that WAL afterwards, MB", float64(must(os.Stat(wal))(b).Size()) / 1e6},
	}})
}

// watchFiles leaves out the -shm files, which are shared memory that every reader writes.
func (in *inserter) watchFiles() (changed func() int) {
	began := time.Now()
	return func() (n int) {
		for _, name := range []string{"app.db", "app.db-wal", "comanda.db", "comanda.db-wal"} {
			if must(os.Stat(filepath.Join(in.dir, name)))(in.b).ModTime().After(began) {
				in.b.Log(name, "was written")
				n++
			}
		}
		return n
	}
}
