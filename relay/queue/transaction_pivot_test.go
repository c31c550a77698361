package queue_test

import (
	"context"
	"database/sql"
	"sync/atomic"
	"testing"
	"time"

	"comanda/relay/queue"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

// cancelBetweenElements cancels a run whose pivot has an open element, and then makes the other due, which has asked for an hour.
func cancelBetweenElements(t *testing.T, do queue.Task, db *sql.DB) (q *queue.Queue, run queue.Run[int, any], isPutOff func() bool) {
	flow := oneStep(do)
	flow.Steps[0].Each = `[1, 2]`
	database := storetest.Path(t)
	q = open(t, queue.Config{Database: database, AppDB: db, Tasks: []queue.Task{flow}})
	q.Start()
	run = flow.Run(q, "1")
	must(run.Start(t.Context(), nil, 0, nil))
	const putOff = `idempotency_key LIKE 'comanda.step:%' AND status = 'pending' AND due_at > 0`
	isPutOff = func() bool { return rows(t, database, `SELECT count(*) FROM outbox WHERE `+putOff) == "[[1]]" }
	testrun.Await(t, "both calls", func() bool {
		return rows(t, database, `SELECT count(*) FROM attempts WHERE kind = 'send'`) == "[[2]]" && isPutOff()
	})
	must(run.Cancel(t.Context(), nil))
	testrun.Await(t, "the cancellation to be kept", func() bool { return rows(t, database, `SELECT order_cancelled FROM runs`) == "[[1]]" })
	storetest.Exec(t, database, `UPDATE outbox SET due_at = 0 WHERE `+putOff)
	return q, run, isPutOff
}

func TestCancelledRunCallsNoFurtherElementOfItsPivot(t *testing.T) {
	testrun.Slow(t, "a backoff")
	for state, wantCalls := range map[string]int{"cancelled": 2, "completed": 3} {
		t.Run(state, func(t *testing.T) {
			w := newWriter(t, func(_ context.Context, tx *sql.Tx, call int) error {
				switch call {
				case 1: // so it stays in doubt
					return tx.Commit()
				case 2:
					return queue.Later(time.Hour)
				}
				return nil
			})
			q, run, isPutOff := cancelBetweenElements(t, w.Effect, w.db)
			testrun.Await(t, "the element to meet the gate", func() bool { return isPutOff() || w.calls.Load() > 2 })
			w.want(t, 2, 1)
			awaitState(t, q, "comanda.step:1:a:0", "review")
			noError(t, q.Resolve(t.Context(), "comanda.step:1:a:0", state == "completed", queue.Act{Reason: "looked"}))
			if state == "completed" {
				awaitState(t, q, "comanda.step:1:a:1", "done")
			} else {
				awaitRun(t, run, state)
			}
			w.want(t, wantCalls, wantCalls-1)
		})
	}
}

func TestKeptCancellationHoldsTheOtherElementsOfAPivot(t *testing.T) {
	testrun.Slow(t, "a poll")
	var calls atomic.Int32
	reject := make(chan struct{})
	ship := queue.NewEffect("ship", func(ctx context.Context, _ queue.Ticket[int]) error {
		switch calls.Add(1) {
		case 1:
			select {
			case <-reject:
			case <-ctx.Done():
			}
			return queue.ErrPermanent
		case 2:
			return queue.Later(time.Hour)
		}
		return nil
	}, &queue.EffectOptions{Concurrency: 2})
	_, run, isPutOff := cancelBetweenElements(t, ship, nil)
	testrun.Await(t, "the other element to meet the gate", func() bool { return isPutOff() || calls.Load() > 2 })
	close(reject)
	awaitRun(t, run, "cancelled")
}
