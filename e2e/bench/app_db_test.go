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
func newInserter(b *testing.B, withAppDB bool, oldRows int) *inserter {
	dir, exe := b.TempDir(), e2etest.BuiltProgram(b)
	in := &inserter{b: b, dir: dir, table: "outbox", arrived: make(chan struct{}, 1<<16)}
	service := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { in.arrived <- struct{}{} }))
	b.Cleanup(service.Close)
	settings := fmt.Sprintf("[effect.mail]\nurl = %q\nrate = '0'\nconcurrency = 16\n", service.URL)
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
	direct, joined := newInserter(b, false, 0), newInserter(b, true, 0)
	backlog := scaled(3000)
	var rounds [][]figure
	for range scaled(5) {
		directTook, joinedTook := direct.deliver(backlog), joined.deliver(backlog)
		directMS, joinedMS := direct.latencyMS(), joined.latencyMS()
		rounds = append(rounds, []figure{
			{"deliveries per second from a backlog", float64(backlog) / joinedTook.Seconds()},
			{"that as a ratio to an INSERT into comanda's file", directTook.Seconds() / joinedTook.Seconds()},
			{"latency from the INSERT to the request, ms", joinedMS},
			{"what that adds to an INSERT into comanda's file, ms", joinedMS - directMS},
		})
	}
	printFigures(b, rounds)
}

func BenchmarkAppDBAtRest(b *testing.B) {
	in := newInserter(b, true, scaled(1_000_000))
	_ = wake.Sleep(b.Context(), time.Duration(scaled(75))*time.Second) // the start, and the jobs that its commits wake
	changedFiles := in.watchFiles()
	cpu, watched := processorMs(b, in.pid), time.Duration(scaled(60))*time.Second
	_ = wake.Sleep(b.Context(), watched)
	printFigures(b, [][]figure{{
		{"CPU time of an idle server beside 1,000,000 old rows, ms per minute", (processorMs(b, in.pid) - cpu) / watched.Minutes()},
		{"databases and WALs that it has written to meanwhile", float64(changedFiles())},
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
