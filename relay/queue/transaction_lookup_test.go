package queue_test

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"

	"comanda/e2e/comandatest"
	"comanda/relay/queue"
	"comanda/store/enqueue"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

func succeeds(context.Context, *sql.Tx, int) error { return nil }

// oneStep is a workflow whose cancellation needs to know whether its step has happened.
func oneStep(do queue.Task) *queue.Workflow[int, any] {
	return &queue.Workflow[int, any]{Name: "w", Steps: []queue.Step{{Name: "a", Do: do, Pivot: true}}, Output: ".steps.a"}
}

func awaitRun(t *testing.T, run queue.Run[int, any], state string) {
	t.Helper()
	testrun.Await(t, "the run to be "+state, func() bool { return must(run.Status(t.Context())).State == state })
}

func onlyTicket(t *testing.T, q *queue.Queue, task string) queue.TicketInfo {
	t.Helper()
	return must(q.Tickets(t.Context(), queue.TicketFilter{Task: task}))[0]
}

// atOpen calls a function whenever a queue is about to open its database, which a box does again after a crash.
type atOpen struct {
	noop.TracerProvider
	do func()
}

func (a atOpen) Tracer(name string, options ...trace.TracerOption) trace.Tracer {
	a.do()
	return a.TracerProvider.Tracer(name, options...)
}

func TestCheckoutIsCancelledAtEveryCrashPoint(t *testing.T) {
	testrun.Slow(t, "a crash at every point")
	for _, stock := range []int{1, 0} {
		t.Run(fmt.Sprint(stock, " in stock"), func(t *testing.T) {
			comandatest.CrashAtEveryPoint(t, func(t *testing.T, open func(comandatest.Options) *comandatest.Box) {
				cancelCheckoutAtCrash(t, open, stock)
			})
		})
	}
}

func cancelCheckoutAtCrash(t *testing.T, open func(comandatest.Options) *comandatest.Box, stock int) {
	var box *comandatest.Box
	var isCancelled atomic.Bool
	cancel := func() {
		if box == nil { // the first start
			return
		}
		tx := must(box.DB().Begin())
		must(enqueue.Outbox{}.Add(t.Context(), tx, enqueue.Cancellation{Run: "order", Key: "cancel", AggregateID: "order"}.Ticket()))
		noError(t, tx.Commit())
		isCancelled.Store(true)
	}
	refuseCalls := func(a queue.Attempt) {
		if isCancelled.Load() && !a.IsUndo {
			t.Errorf("%s was called after the cancellation", a.Effect)
		}
	}
	config := queue.Config{Tasks: []queue.Task{checkout}, TracerProvider: atOpen{do: cancel}, OnAttempt: refuseCalls}
	box = open(comandatest.Options{Queue: config})
	must(box.DB().Exec(`CREATE TABLE my_wallets AS SELECT 'c1' AS customer, 1000 AS cents`))
	must(box.DB().Exec(`CREATE TABLE my_stock AS SELECT 'mug' AS sku, $1 AS units`, stock))
	run := checkout.Run(box.Queue(), "order")
	must(run.Start(t.Context(), nil, Order{Customer: "c1", SKU: "mug", Cents: 300}, nil))
	box.Drain()

	status := must(run.Status(t.Context()))
	wantCents, wantUnits := 1000, stock
	if status.State == "completed" {
		wantCents, wantUnits = 700, stock-1
	}
	var cents, units int
	noError(t, box.DB().QueryRow(`SELECT cents, units FROM my_wallets, my_stock`).Scan(&cents, &units))
	if !status.Ended || status.State == "failed" || cents != wantCents || units != wantUnits {
		t.Errorf("%d cents and %d mugs are left, and the run is %+v", cents, units, status)
	}
	for _, ticket := range must(box.Queue().Tickets(t.Context(), queue.TicketFilter{State: "review"})) {
		t.Errorf("an operator is needed: %+v", ticket)
	}
}

func TestTxEffectWhoseCommitFailsLeavesNoDoubt(t *testing.T) {
	testrun.Slow(t, "several starts")
	type function = func(context.Context, *sql.Tx, queue.Ticket[int]) (json.RawMessage, error)
	for want, do := range map[string]function{
		"foreign key": func(ctx context.Context, tx *sql.Tx, _ queue.Ticket[int]) (json.RawMessage, error) {
			return nil, errOf(tx.ExecContext(ctx, `INSERT INTO app_bookings VALUES (7)`))
		},
		"leaves rows open": func(ctx context.Context, tx *sql.Tx, _ queue.Ticket[int]) (json.RawMessage, error) {
			must(tx.QueryContext(ctx, `INSERT INTO app_rows VALUES (2), (3) RETURNING n`)).Next()
			return nil, nil
		},
		"at most 64 kib": func(context.Context, *sql.Tx, queue.Ticket[int]) (json.RawMessage, error) {
			return json.Marshal(strings.Repeat("x", 64<<10-1))
		},
		"ended the transaction": func(_ context.Context, tx *sql.Tx, _ queue.Ticket[int]) (json.RawMessage, error) {
			return nil, tx.Rollback()
		},
	} {
		t.Run(want, func(t *testing.T) {
			db := ownDatabase(t)
			db.SetMaxOpenConns(1)
			must(db.Exec(`CREATE TABLE app_bookings (n INTEGER REFERENCES app_rows DEFERRABLE INITIALLY DEFERRED)`))
			var calls atomic.Int32
			flow := oneStep(queue.NewTxEffect("book", func(ctx context.Context, tx *sql.Tx, t queue.Ticket[int]) (json.RawMessage, error) {
				calls.Add(1)
				must(tx.ExecContext(ctx, `INSERT INTO app_rows VALUES (1)`))
				return do(ctx, tx, t)
			}, &queue.EffectOptions{RetryBase: time.Millisecond, RetryBudget: 3}))
			q := open(t, queue.Config{Database: storetest.Path(t), AppDB: db, Tasks: []queue.Task{flow}})
			q.Start()
			run := flow.Run(q, "1")
			must(run.Start(t.Context(), nil, 0, nil))
			wantError(t, errOf(run.Await(t.Context())), queue.ErrNeedsOperator, "parked")
			detail := strings.ToLower(onlyTicket(t, q, "book").Detail)
			wantText(t, detail, want)
			must(run.Cancel(t.Context(), nil))
			awaitRun(t, run, "cancelled")
			if calls.Load() != 3 || ownRows(db) != 0 || strings.Contains(detail, "committed") {
				t.Errorf("%d calls have left %d rows: %s", calls.Load(), ownRows(db), detail)
			}
		})
	}
}

func TestTxEffectAfterARestoreNeedsNoOperator(t *testing.T) {
	testrun.Slow(t, "several starts")
	pgtest.FileOnly(t, "it restores a file")
	w := newWriter(t, func(_ context.Context, _ *sql.Tx, call int) error {
		if call == 2 {
			return fmt.Errorf("%w: sold out", queue.ErrPermanent)
		}
		return nil
	})
	database, backup := storetest.File(t, "app.db"), filepath.Join(t.TempDir(), "backup.db")
	config := queue.Config{Database: database, AppDB: w.db, Tasks: []queue.Task{w.Effect}}
	q := open(t, config)
	for _, key := range []string{"1", "2", "3"} {
		must(w.Add(t.Context(), q, nil, queue.Ticket[int]{Key: key}))
	}
	command(t, database, "backup", backup)
	noError(t, q.Close())

	lost := w.startOnNewDatabase(t)
	must(w.Add(t.Context(), lost, nil, queue.Ticket[int]{Key: "1"}))
	awaitState(t, lost, "1", "done")
	must(w.Add(t.Context(), lost, nil, queue.Ticket[int]{Key: "2"}))
	awaitState(t, lost, "2", "dead")
	noError(t, lost.Close())

	command(t, database, "restore", backup)
	q = open(t, config)
	q.Start()
	awaitState(t, q, "1", "done")
	wantText(t, awaitState(t, q, "2", "dead").Detail, "sold out")
	awaitState(t, q, "3", "done")
	w.want(t, 3, 2)
	noError(t, q.Retry(t.Context(), "2", queue.Act{}))
	awaitState(t, q, "2", "done")
	w.want(t, 4, 3)
}

// The first queue's call waits for its pool's only connection, as a frozen process might, and goes on after the cancellation.
func TestFenceStopsALateCall(t *testing.T) {
	testrun.Slow(t, "two queues")
	database := storetest.Path(t)
	noError(t, open(t, queue.Config{Database: database, Tasks: []queue.Task{nothing[int]("write")}}).Close())
	address := ownAddress(t)
	if !pgtest.On() { // the relay would read another file through the slow pool before each step
		address = enqueue.SQLiteDSN(database)
	}
	w := newWriterOn(openOwn(t, address), succeeds)
	must(w.db.Exec(sqlOwnTable))
	slowPool := openOwn(t, address)
	slowPool.SetMaxOpenConns(1)
	flow := oneStep(w.Effect)
	ended := make(chan queue.Attempt, 1)
	report := func(a queue.Attempt) { ended <- a }
	late := open(t, queue.Config{Database: database, AppDB: slowPool, Tasks: []queue.Task{flow}, OnAttempt: report})
	other := open(t, queue.Config{Database: database, AppDB: w.db, Tasks: []queue.Task{flow}})
	held := must(slowPool.Conn(t.Context()))
	defer held.Close()
	late.Start()
	run := flow.Run(other, "1")
	must(run.Start(t.Context(), nil, 0, nil))
	testrun.Await(t, "the call", func() bool { return rows(t, database, `SELECT count(*) FROM attempts WHERE kind = 'send'`) == "[[1]]" })

	must(run.Cancel(t.Context(), nil))
	storetest.Exec(t, database, `UPDATE outbox SET status = 'pending', claim_token = NULL, lease_holder = NULL,
		lease_ms = NULL, claimed_at = NULL WHERE effect_type = 'write'`)
	other.Start()
	awaitRun(t, run, "cancelled")
	noError(t, held.Close())
	wantText(t, (<-ended).Detail, "lost its lease")
	w.want(t, 0, 0)

	// Released programs would replace a rejection, and take a result or the ticket's own digest for an outcome.
	const sqlFence = `SELECT 1 FROM comanda_tx_results WHERE ticket_digest = 'fence' AND result IS NULL AND rejection IS NULL`
	noError(t, w.db.QueryRow(sqlFence).Scan(new(int)))
}

func TestLookupWaitsForTheDatabase(t *testing.T) {
	pgtest.Long(t)
	server := pgtest.Server(t)
	db := openOwn(t, server.URL())
	must(db.Exec(sqlOwnTable))
	w := newWriterOn(db, func(_ context.Context, _ *sql.Tx, call int) error {
		if call > 1 {
			return errors.New("called again")
		}
		server.Kill()
		return nil
	})
	flow := oneStep(w.Effect)
	database := storetest.Path(t)
	q := open(t, queue.Config{Database: database, AppDB: db, Tasks: []queue.Task{flow}})
	q.Start()
	run := flow.Run(q, "1")
	must(run.Start(t.Context(), nil, 0, nil))
	testrun.Await(t, "more lookups than their budget", func() bool {
		return rows(t, database, `SELECT count(*) > 6 FROM attempts WHERE kind = 'lookup'`) == "[[1]]"
	})
	must(run.Cancel(t.Context(), nil))
	status := must(run.Status(t.Context()))
	if status.Ended {
		t.Fatalf("the run has ended on a guess: %+v", status)
	}
	noError(t, server.Start(t.Context()))
	awaitRun(t, run, "cancelled")
	w.want(t, 1, 0)
}

func TestTransactionThatCanNotAddTicketsSaysSo(t *testing.T) {
	pgtest.Long(t)
	for name, c := range map[string]struct{ comanda, own string }{
		"a file and a server": {storetest.File(t, "app.db"), pgtest.URL(t)},
		"a server and a file": {pgtest.URL(t), filepath.Join(t.TempDir(), "own.db")},
		"two servers":         {pgtest.URL(t), pgtest.Server(t).URL()},
	} {
		t.Run(name, func(t *testing.T) {
			db := openOwn(t, c.own)
			mail := nothing[int]("mail")
			q := open(t, queue.Config{Database: c.comanda, AppDB: db, Tasks: []queue.Task{mail}})
			tx := must(db.Begin())
			defer tx.Rollback()
			wantText(t, fmt.Sprint(errOf(mail.Add(t.Context(), q, tx, queue.Ticket[int]{Key: "1"}))), "this transaction can't add tickets")
		})
	}
}
