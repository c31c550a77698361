package queue_test

import (
	"context"
	"database/sql"
	"fmt"
	"log/slog"
	"path/filepath"
	"testing"

	_ "github.com/jackc/pgx/v5/stdlib"

	"comanda/relay/queue"
	"comanda/store/lab/pgtest"
)

// BenchmarkTxStep measures runs of one transactional step, on a pool whose own commits are durable. This file needs no other
// test's, so it can be copied into an older tree.
func BenchmarkTxStep(b *testing.B) {
	b.Run("sqlite", func(b *testing.B) {
		const settings = "?_busy_timeout=60000&_pragma=journal_mode(WAL)&_pragma=synchronous(FULL)&_pragma=fullfsync(1)"
		benchmarkTxStep(b, filepath.Join(b.TempDir(), "app.db"), "sqlite", filepath.Join(b.TempDir(), "own.db")+settings)
	})
	b.Run("postgres", func(b *testing.B) {
		pgtest.Long(b)
		benchmarkTxStep(b, pgtest.URL(b), "pgx", pgtest.URL(b)+"&synchronous_commit=on")
	})
}

func benchmarkTxStep(b *testing.B, database, driver, address string) {
	check := func(_ any, err error) {
		b.Helper()
		if err != nil {
			b.Fatal(err)
		}
	}
	db, err := sql.Open(driver, address)
	check(db, err)
	defer db.Close()
	db.SetMaxIdleConns(8)
	check(db.Exec(`CREATE TABLE app_rows (n INTEGER PRIMARY KEY)`))
	write := queue.NewTxEffect("write", func(ctx context.Context, tx *sql.Tx, t queue.Ticket[int]) (int, error) {
		_, err := tx.ExecContext(ctx, `INSERT INTO app_rows VALUES ($1)`, t.Payload)
		return t.Payload, err
	}, nil)
	flow := &queue.Workflow[int, struct{}]{Name: "w", Steps: []queue.Step{{Name: "a", Do: write, Payload: ".input"}}}
	config := queue.Config{Database: database, AppDB: db, Tasks: []queue.Task{flow}, Logger: slog.New(slog.DiscardHandler)}
	q, err := queue.Open(b.Context(), config)
	check(q, err)
	defer q.Close()
	for n := range b.N {
		check(flow.Run(q, fmt.Sprint(n)).Start(b.Context(), nil, n, nil))
	}
	b.ResetTimer()
	q.Start()
	for n := b.N - 1; n >= 0; n-- { // the last first, so that the waiting adds little work
		check(flow.Run(q, fmt.Sprint(n)).Await(b.Context()))
	}
	b.StopTimer()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "steps/s")
}
