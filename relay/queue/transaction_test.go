package queue_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib"

	"comanda/relay/queue"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

const sqlOwnTable = `CREATE TABLE app_rows (n INTEGER PRIMARY KEY)`

// ownDatabase is a program's database with a table of rows, apart from comanda's. It is on the engine that the tests run on.
func ownDatabase(t *testing.T) *sql.DB {
	t.Helper()
	db := openOwn(t, ownAddress(t))
	must(db.Exec(sqlOwnTable))
	return db
}

func ownAddress(t *testing.T) string {
	other := storetest.Path(t)
	if db.IsURL(other) {
		return other
	}
	return filepath.Join(t.TempDir(), "own.db") + "?_busy_timeout=60000&_pragma=foreign_keys(1)"
}

func openOwn(t *testing.T, address string) *sql.DB {
	driver := "sqlite"
	if db.IsURL(address) {
		driver = "pgx"
	}
	db := must(sql.Open(driver, address))
	t.Cleanup(func() { noError(t, db.Close()) })
	return db
}

func ownRows(db *sql.DB) (n int) {
	check(db.QueryRow(`SELECT count(*) FROM app_rows`).Scan(&n))
	return n
}

// writer is a transactional effect that adds a row for each call, and then does what its test says.
type writer struct {
	*queue.Effect[int]
	db    *sql.DB
	calls atomic.Int32
	last  *queue.Queue // the one that startOnNewDatabase has started
}

func newWriter(t *testing.T, then func(ctx context.Context, tx *sql.Tx, call int) error) *writer {
	return newWriterOn(ownDatabase(t), then)
}

func newWriterOn(db *sql.DB, then func(ctx context.Context, tx *sql.Tx, call int) error) *writer {
	w := &writer{db: db}
	w.Effect = queue.NewTxEffect("write", func(ctx context.Context, tx *sql.Tx, _ queue.Ticket[int]) (int, error) {
		call := int(w.calls.Add(1))
		must(tx.ExecContext(ctx, `INSERT INTO app_rows VALUES ($1)`, call))
		return call, then(ctx, tx, call)
	}, &queue.EffectOptions{RetryBase: time.Millisecond, RetryBudget: 3, Concurrency: 1})
	return w
}

// startOnNewDatabase starts a queue that knows nothing of earlier ones, as after the loss of its database.
func (w *writer) startOnNewDatabase(t *testing.T, more ...queue.Task) *queue.Queue {
	if w.last != nil {
		noError(t, w.last.Close())
	}
	w.last = open(t, queue.Config{Database: storetest.Path(t), AppDB: w.db, Tasks: append(more, w.Effect)})
	w.last.Start()
	return w.last
}

func (w *writer) want(t *testing.T, calls, rows int) {
	t.Helper()
	if int(w.calls.Load()) != calls || ownRows(w.db) != rows {
		t.Fatalf("%d calls have left %d rows, want %d and %d", w.calls.Load(), ownRows(w.db), calls, rows)
	}
}

func TestTxEffectReplaysItsResult(t *testing.T) {
	w := newWriter(t, func(_ context.Context, _ *sql.Tx, call int) error {
		if call == 1 {
			return errors.New("a deadlock")
		}
		return nil
	})
	flow := &queue.Workflow[int, int]{Name: "w", Steps: []queue.Step{{Name: "a", Do: w.Effect}}, Output: ".steps.a"}
	for range 2 {
		run := flow.Run(w.startOnNewDatabase(t, flow), "1")
		must(run.Start(t.Context(), nil, 0, nil))
		call := must(run.Await(t.Context()))
		if call != 2 {
			t.Errorf("the result is that of call %d", call)
		}
		w.want(t, 2, 1)
	}
}

func TestTxEffectStoresItsRejectionUntilARetry(t *testing.T) {
	w := newWriter(t, func(ctx context.Context, tx *sql.Tx, call int) error {
		if call > 2 {
			return nil
		}
		_, err := tx.ExecContext(ctx, `INSERT INTO app_rows VALUES ($1)`, call) // on PostgreSQL this aborts the transaction
		return fmt.Errorf("%w: sold\x00out: %w", queue.ErrPermanent, err)
	})
	ticket := queue.Ticket[int]{Key: "1"}
	var q *queue.Queue
	for range 2 {
		q = w.startOnNewDatabase(t)
		must(w.Add(t.Context(), q, nil, ticket))
		wantText(t, awaitState(t, q, "1", "dead").Detail, "sold out")
		w.want(t, 1, 0)
	}
	noError(t, q.Retry(t.Context(), "1", queue.Act{}))
	awaitState(t, q, "1", "dead")
	w.want(t, 2, 0)
	noError(t, q.Retry(t.Context(), "1", queue.Act{}))
	awaitState(t, q, "1", "done")
	w.want(t, 3, 1)

	// A restored database knows of no retry, and must not take the first rejection for the outcome.
	q = w.startOnNewDatabase(t)
	must(w.Add(t.Context(), q, nil, ticket))
	awaitState(t, q, "1", "done")
	w.want(t, 3, 1)
}

func TestTxEffectThatEndsItsTransaction(t *testing.T) {
	for want, end := range map[string]func(context.Context, *sql.Tx, int) error{
		"committed the transaction by itself": func(_ context.Context, tx *sql.Tx, _ int) error { return tx.Commit() },
		"its outcome was not stored": func(_ context.Context, tx *sql.Tx, _ int) error {
			return errors.Join(tx.Commit(), queue.Later(0))
		},
		"any later write of it has stayed": func(ctx context.Context, tx *sql.Tx, call int) error {
			must(tx.ExecContext(ctx, `ROLLBACK`)) // as SQLite does by itself after some errors
			return errOf(tx.ExecContext(ctx, `INSERT INTO app_rows VALUES ($1)`, call))
		},
	} {
		w := newWriter(t, end)
		q := w.startOnNewDatabase(t)
		must(w.Add(t.Context(), q, nil, queue.Ticket[int]{Key: "1"}))
		wantText(t, awaitState(t, q, "1", "review").Detail, want)
		w.want(t, 1, 1)
	}
}

func TestTxEffectThatKeepsFailingLeavesNoDoubt(t *testing.T) {
	w := newWriter(t, func(_ context.Context, _ *sql.Tx, call int) error {
		if call == 1 {
			panic("a bug")
		}
		return errors.New("no such table")
	})
	w.db.SetMaxOpenConns(1)
	flow := &queue.Workflow[int, any]{Name: "w", Steps: []queue.Step{{Name: "a", Do: w.Effect, Pivot: true}}}
	run := flow.Run(w.startOnNewDatabase(t, flow), "1")
	must(run.Start(t.Context(), nil, 0, nil))
	wantError(t, errOf(run.Await(t.Context())), queue.ErrNeedsOperator, "parked")
	must(run.Cancel(t.Context(), nil))
	testrun.Await(t, "the cancellation", func() bool { return must(run.Status(t.Context())).State == "cancelled" })
	w.want(t, 3, 0)
}

func TestTxEffectTakesNoOtherTicketsOutcome(t *testing.T) {
	w := newWriter(t, func(context.Context, *sql.Tx, int) error { return nil })
	for payload, state := range []string{"done", "review"} {
		q := w.startOnNewDatabase(t)
		must(w.Add(t.Context(), q, nil, queue.Ticket[int]{Key: "1", Payload: payload}))
		awaitState(t, q, "1", state)
	}
	w.want(t, 1, 1)
}

func TestHungTxEffectHoldsUpNoOther(t *testing.T) {
	testrun.Slow(t, "waits for a timeout")
	pgtest.FileOnly(t, "only on SQLite do the transactions take turns")
	hasBegun, release := make(chan struct{}), make(chan struct{})
	defer close(release)
	hangs := queue.NewTxEffect("hangs", func(context.Context, *sql.Tx, queue.Ticket[int]) (int, error) {
		close(hasBegun)
		<-release
		return 0, queue.ErrPermanent
	}, &queue.EffectOptions{Timeout: 2 * time.Second, RetryBudget: 1})
	w := newWriter(t, func(context.Context, *sql.Tx, int) error { return nil })
	q := w.startOnNewDatabase(t, hangs)
	must(hangs.Add(t.Context(), q, nil, queue.Ticket[int]{Key: "hangs"}))
	<-hasBegun
	must(w.Add(t.Context(), q, nil, queue.Ticket[int]{Key: "other"}))
	awaitState(t, q, "other", "done")
	release <- struct{}{}
	awaitState(t, q, "hangs", "review") // an overdue call spends its budget like any other
}
