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

	"comanda/relay/queue"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/restore"
)

// withAppDB is the Config of a program that has its own SQLite file, and a pool of one connection.
func withAppDB(t *testing.T, tasks ...queue.Task) queue.Config {
	pgtest.FileOnly(t, "only a file reads an application's table")
	db := must(sql.Open("sqlite", filepath.Join(t.TempDir(), "own.db")+"?_busy_timeout=60000"))
	t.Cleanup(func() { noError(t, db.Close()) })
	db.SetMaxOpenConns(1)
	must(db.Exec(`CREATE TABLE comanda_outbox (id INTEGER PRIMARY KEY AUTOINCREMENT, aggregate_id TEXT NOT NULL,
		effect_type TEXT NOT NULL, payload TEXT NOT NULL, idempotency_key TEXT NOT NULL UNIQUE)`))
	return queue.Config{Database: storetest.File(t, "comanda.db"), AppDB: db, Tasks: tasks}
}

// commitIn commits a transaction in which add has been called.
func commitIn(db *sql.DB, add func(*sql.Tx) (bool, error)) (added bool, err error) {
	tx := must(db.Begin())
	defer func() { check(tx.Commit()) }()
	return add(tx)
}

func TestTicketsInTheProgramsOwnFile(t *testing.T) {
	ctx := t.Context()
	pay := nothing[int]("pay")
	double := queue.NewTxEffect("double", func(_ context.Context, _ *sql.Tx, t queue.Ticket[int]) (int, error) {
		return 2 * t.Payload, nil
	}, nil)
	w := &queue.Workflow[int, int]{Name: "w", Steps: []queue.Step{{Name: "a", Do: double}}, Output: ".steps.a"}
	config := withAppDB(t, pay, w)
	q := open(t, config)
	addPayment := func(amount int) (bool, error) {
		return commitIn(config.AppDB, func(tx *sql.Tx) (bool, error) {
			return pay.Add(ctx, q, tx, queue.Ticket[int]{Key: "1", Payload: amount})
		})
	}
	wantRepeats := func() {
		t.Helper()
		if must(addPayment(5)) {
			t.Error("a repeat was added")
		}
		wantError(t, errOf(addPayment(6)), queue.ErrKeyTaken, "")
	}

	tx := must(config.AppDB.Begin())
	must(pay.Add(ctx, q, tx, queue.Ticket[int]{Key: "1", Payload: 4}))
	wantError(t, errOf(pay.Add(ctx, q, tx, queue.Ticket[int]{Key: "2", NotBefore: time.Now().Add(time.Hour)})), queue.ErrInvalid, "not_before")
	noError(t, tx.Rollback())
	if !must(addPayment(5)) {
		t.Error("the key of a rollback was taken")
	}
	wantRepeats()
	wantText(t, must(q.Ticket(ctx, "1")).State, "pending") // nothing but this call reads the table
	must(config.AppDB.Exec(`DELETE FROM comanda_outbox`))
	wantRepeats()

	q.Start()
	run := w.Run(q, "run")
	must(commitIn(config.AppDB, func(tx *sql.Tx) (bool, error) { return run.Start(ctx, tx, 21, nil) }))
	if must(run.Await(ctx)) != 42 {
		t.Error("the run has another output")
	}
	awaitState(t, q, "1", "done")

	command(t, config.Database, "app-db", "detach")
	wantText(t, errOf(addPayment(5)).Error(), "nothing reads")
}

// In these tests an open transaction has the pool's one connection. So the queue can't read the table until its commit.

func TestSignalInTheProgramsFileBeatsATimeout(t *testing.T) {
	testrun.Slow(t, "waits for a timer")
	ctx := t.Context()
	const paid = queue.Signal[int]("paid")
	w := &queue.Workflow[int, int]{Name: "w", Steps: []queue.Step{{Name: "a", Signal: paid, Timeout: time.Second}}, Output: ".steps.a"}
	config := withAppDB(t, w)
	q := open(t, config)
	run := w.Run(q, "run")
	must(run.Start(ctx, nil, 0, nil))
	must(commitIn(config.AppDB, func(tx *sql.Tx) (bool, error) {
		q.Start()
		testrun.Await(t, "the timer", func() bool { return rows(t, config.Database, `SELECT count(*) FROM run_timers`) == "[[1]]" })
		time.Sleep(1200 * time.Millisecond)
		return run.Signal(ctx, tx, paid.Event("payment", 7))
	}))
	if must(run.Await(ctx)) != 7 {
		t.Error("the run has another output")
	}
}

func TestCancellationInTheProgramsFileStopsADelayedStep(t *testing.T) {
	testrun.Slow(t, "waits for a timer")
	ctx := t.Context()
	var calls atomic.Int32
	ship := queue.NewEffect("ship", func(context.Context, queue.Ticket[int]) error {
		calls.Add(1)
		return nil
	}, nil)
	w := &queue.Workflow[int, any]{Name: "w", Steps: []queue.Step{{Name: "ship", Do: ship, Delay: time.Second}}}
	config := withAppDB(t, w)
	q := open(t, config)
	run := w.Run(q, "run")
	must(run.Start(ctx, nil, 0, nil))
	must(commitIn(config.AppDB, func(tx *sql.Tx) (bool, error) {
		q.Start()
		testrun.Await(t, "the step's claim", func() bool {
			return rows(t, config.Database, `SELECT count(*) FROM outbox WHERE effect_type = 'ship' AND status <> 'pending'`) == "[[1]]"
		})
		time.Sleep(100 * time.Millisecond)
		return run.Cancel(ctx, tx)
	}))
	testrun.Await(t, "the run's end", func() bool { return must(run.Status(ctx)).Ended })
	if calls.Load() != 0 {
		t.Error("the step was called")
	}
}

// The queue also reads the table at its own pace, so a single run might be stopped by luck.
func TestCancellationDuringAStepStopsWhatFollows(t *testing.T) {
	var cancel func(context.Context) error
	var calls atomic.Int32
	cancels := queue.NewEffect("cancels", func(ctx context.Context, _ queue.Ticket[int]) error {
		calls.Add(1)
		return cancel(ctx)
	}, nil)
	first := queue.Step{Name: "first", Do: cancels, Undo: nothing[int]("undo"), UndoPayload: "0"}
	elements := first
	elements.Each, elements.Payload, elements.Parallel = "[1, 2]", ".item", 1
	child := &queue.Workflow[int, any]{Name: "child", Steps: []queue.Step{{Name: "pay", Do: cancels, Pivot: true}}}
	for follows, steps := range map[string][]queue.Step{
		"a pivot":                 {first, {Name: "next", After: []string{"first"}, Do: cancels, Pivot: true}},
		"a pivot that is a child": {first, {Name: "next", After: []string{"first"}, Do: child, Pivot: true}},
		"the next element":        {elements},
		"the run's completion":    {first},
	} {
		t.Run(follows, func(t *testing.T) {
			w := &queue.Workflow[int, any]{Name: "w", Steps: steps}
			config := withAppDB(t, w)
			q := open(t, config)
			q.Start()
			for n := range 10 {
				run := w.Run(q, fmt.Sprint(n))
				calls.Store(0)
				cancel = func(ctx context.Context) error {
					return errOf(commitIn(config.AppDB, func(tx *sql.Tx) (bool, error) { return run.Cancel(ctx, tx) }))
				}
				must(run.Start(t.Context(), nil, 0, nil))
				_, _ = run.Await(t.Context()) // the status says more
				state := must(run.Status(t.Context())).State
				if state != "cancelled" || calls.Load() != 1 {
					t.Fatalf("run %d is %s after %d calls", n, state, calls.Load())
				}
			}
		})
	}
}

func TestUnreadableFileHoldsAChildAndACompletion(t *testing.T) {
	testrun.Slow(t, "two starts and a backoff")
	ctx := t.Context()
	const paid = queue.Signal[int]("paid")
	child := &queue.Workflow[int, any]{Name: "child", Steps: []queue.Step{{Name: "wait", Signal: paid}}}
	parent := &queue.Workflow[int, any]{Name: "parent", Steps: []queue.Step{{Name: "child", Do: child}}}
	config := withAppDB(t, parent)
	noError(t, open(t, config).Close())

	q := start(t, config.Database, parent) // without the pool it can't read the file
	alone := child.Run(q, "alone")
	must(alone.Start(ctx, nil, 0, nil))
	must(alone.Signal(ctx, nil, paid.Event("payment", 7)))
	testrun.Await(t, "the signal", func() bool { return rows(t, config.Database, `SELECT count(*) FROM run_signals`) == "[[1]]" })
	must(parent.Run(q, "tree").Start(ctx, nil, 0, nil))
	testrun.Await(t, "the child's start to wait", func() bool {
		return rows(t, config.Database, `SELECT count(*) FROM outbox WHERE cause_args LIKE '%app_db%'`) == "[[1]]"
	})
	wantText(t, rows(t, config.Database, `SELECT count(*), max(ended_at) FROM runs`), "[[2 <nil>]]")

	command(t, config.Database, "app-db", "detach")
	must(alone.Await(ctx))
	testrun.Await(t, "the child's start", func() bool { return rows(t, config.Database, `SELECT count(*) FROM runs`) == "[[3]]" })
}

func TestProgramWithoutThePoolWaitsUntilADetach(t *testing.T) {
	testrun.Slow(t, "two starts and a backoff")
	ctx := t.Context()
	pay := nothing[int]("pay")
	w := &queue.Workflow[int, any]{Name: "w", Steps: []queue.Step{{Name: "pay", Do: pay}}}
	config := withAppDB(t, w)
	noError(t, open(t, config).Close())

	q := start(t, config.Database, w)
	wantText(t, q.Health().Error(), "Config.AppDB")
	must(w.Run(q, "run").Start(ctx, nil, 0, nil))
	must(pay.Add(ctx, q, nil, queue.Ticket[int]{Key: "plain"}))
	awaitState(t, q, "plain", "done")
	testrun.Await(t, "the step to wait", func() bool {
		return rows(t, config.Database, `SELECT count(*) FROM outbox WHERE cause_args LIKE '%app_db%'`) == "[[1]]"
	})
	wantText(t, command(t, config.Database, "app-db", "detach"), "no longer read")
	must(w.Run(q, "run").Await(ctx))
}

func TestStepAndCatchUpWaitForTheProgramsFileAfterARestore(t *testing.T) {
	testrun.Slow(t, "a restore")
	ctx := t.Context()
	mail := queue.NewEffect("mail", func(context.Context, queue.Ticket[int]) error { return nil }, &queue.EffectOptions{AtLeastOnce: true})
	w := &queue.Workflow[int, any]{Name: "w", Steps: []queue.Step{{Name: "mail", Do: mail}}}
	config := withAppDB(t, w)
	noError(t, open(t, config).Close())
	startWithoutPool := func() *queue.Queue {
		q := start(t, config.Database, w)
		must(w.Run(q, "run").Start(ctx, nil, 0, nil))
		testrun.Await(t, "the step to wait", func() bool {
			return rows(t, config.Database, `SELECT count(*) FROM outbox WHERE cause_args LIKE '%app_db%'`) == "[[1]]"
		})
		return q
	}
	noError(t, startWithoutPool().Close())
	backup := filepath.Join(t.TempDir(), "backup.db")
	storetest.Exec(t, config.Database, `UPDATE outbox SET cause_args = '', due_at = 0 WHERE effect_type = 'mail'`)
	command(t, config.Database, "backup", backup)
	command(t, config.Database, "restore", backup)
	startWithoutPool()

	database := must(store.Open(ctx, config.Database, db.Options{MustExist: true, Readers: 1}))
	defer database.Close()
	wantError(t, database.Update(ctx, func(tx *outbox.Tx) error { return errOf(restore.In(tx).CatchUp("a test")) }), db.ErrRefused, "unread rows")
}

func TestOnlyATaskThatTakesAStringGetsOne(t *testing.T) {
	type order struct{ N int }
	text := &queue.Workflow[string, any]{Name: "text", Steps: []queue.Step{{Name: "a", Do: nothing[any]("step")}}}
	config := withAppDB(t, text, nothing[*string]("pointer"), nothing[order]("object"),
		&queue.Workflow[order, any]{Name: "run", Steps: text.Steps})
	q := open(t, config)
	const wrapped = `"{\"N\":1}"`
	for task, want := range map[string]string{"text": wrapped, "pointer": wrapped, "object": `{"N":1}`, "run": `{"N":1}`} {
		must(config.AppDB.Exec(`INSERT INTO comanda_outbox VALUES (NULL, 'A', ?1, ?2, ?1)`, task, wrapped))
		must(q.Ticket(t.Context(), task))
		var got string
		noError(t, q.SQLite().QueryRow(`SELECT payload FROM outbox WHERE idempotency_key = ?`, task).Scan(&got))
		if got != want {
			t.Errorf("%s gets %s, want %s", task, got, want)
		}
	}
}

func TestStartDoesNotWaitForTheApplicationsPool(t *testing.T) {
	pgtest.FileOnly(t, "an application's file")
	flow := &queue.Workflow[string, any]{Name: "w", Steps: []queue.Step{{Name: "a", Do: nothing[string]("a")}}}
	config := withAppDB(t, flow)
	q := open(t, config)
	q.Start()
	queue.AwaitServing(t, q, "w")
	config.AppDB.SetMaxOpenConns(1)
	tx := must(config.AppDB.Begin())
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second) // a read gives up after ten
	defer cancel()
	_, err := flow.Run(q, "1").Start(ctx, nil, "x", nil)
	noError(t, errors.Join(err, tx.Rollback()))
	must(flow.Run(q, "1").Await(t.Context()))
}
