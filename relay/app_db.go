package relay

import (
	"context"
	"math"
	"time"

	"comanda/store/appdb"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// A signal or a cancellation is committed once it is in the application's own table. So no timer fires, no step begins and no run
// completes on the strength of an old read of that table. The planner's part is in internal/planner/app_db.go.

// syncAppDB returns the time, in Unix milliseconds, by which all committed rows have become tickets.
func (r *Runner) syncAppDB(ctx context.Context) (readFrom int64, err error) {
	if r.opt.AppDB == nil {
		return math.MaxInt64, nil
	}
	return r.opt.AppDB.Sync(ctx)
}

func (r *Runner) hasAppDB() bool { return r.opt.AppDB != nil && r.opt.AppDB.MayBeAttached() }

// needsAppDBRead is asked in the transaction that would begin a step. No cancellation stops an undo. But the read also notices
// that the file has gone back, so the undo of a transactional step needs it.
func (l *lane) needsAppDBRead(tx *outbox.Tx, j *job) (bool, error) {
	if l.r.opt.AppDB == nil || j.hasReadAppDB {
		return false, nil
	}
	isAllowed, err := appdb.AllowsStep(l.r.opt.AppDB, tx, j.ticket.ID)
	if err != nil {
		return false, err
	}
	if !isAllowed && form.IsUndoKey(j.ticket.Key) {
		return runs.In(tx).UndoRestsOnTxRows(j.ticket.Key)
	}
	return !isAllowed, nil
}

// readAppDB returns nil if the job is to begin again. A send in doubt goes on without the read, since its key may expire. One that a
// restore only presumes does not, since it may be the step's first.
func (l *lane) readAppDB(ctx context.Context, j *job) *end {
	j.hasReadAppDB = true
	_, err := l.r.syncAppDB(ctx)
	if err == nil {
		return nil
	}
	ownSendsInDoubt := j.next.past.Unknown
	if j.next.past.Presumed {
		ownSendsInDoubt--
	}
	if ownSendsInDoubt > 0 {
		return nil
	}
	return l.requeue(j, outcomeReleased, l.r.waitForAppDB())
}

// waitForAppDB is the backoff of a step after a failed read.
func (r *Runner) waitForAppDB() outbox.Requeue {
	backoff := min(max(r.opt.AppDB.FailingFor()/4, time.Second), time.Minute)
	const sentence = "waits until the application's database can be read, which may have the cancellation of its run"
	why := outbox.NewReason(sentence, outbox.CauseWaits, "kind", "app_db")
	return outbox.Requeue{WaitMS: backoff.Milliseconds()}.For(why)
}
