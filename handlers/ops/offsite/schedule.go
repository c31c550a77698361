package offsite

import (
	"context"
	"errors"
	"time"

	"comanda/handlers/ops/whole"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// The pause after a failure doubles from the first to the longest.
const (
	firstBackoff   = time.Minute
	longestBackoff = 30 * time.Minute
)

// restPerCheck makes the schedule rest so many times as long as its check for changes took, however often the file changes.
const restPerCheck = 50

// Run uploads each backup that is due, until ctx ends. There is no queue: each try takes the database as it is then.
func (u *Uploader) Run(ctx context.Context) { u.schedule.Run(ctx, u.turn) }

// turn runs soon after each commit.
func (u *Uploader) turn(ctx context.Context, _ wake.Cause) wake.Next {
	now := u.opt.DB.Now()
	u.state.update(ctx, func(s *state) { // the clock may have been set back
		s.Sent = s.Sent.notAfter(now)
		s.FailingSince = min(s.FailingSince, now.UnixMilli())
	})
	s := u.state.get()
	began := time.Now()
	changes, err := u.changes(ctx, s)
	if err != nil {
		return wake.Pause(firstBackoff)
	}
	rest := min(restPerCheck*time.Since(began), whole.MostLost)
	if !changes.HasKey {
		u.noteFailure(ctx, Failure{Code: Keyless})
		return wake.Asleep() // making a key is a commit
	}
	dueAt := u.dueAt(s, changes, now)
	if roomAt := u.roomAt(s, now); roomAt.After(dueAt) {
		dueAt = roomAt
	}
	if isDue, next := u.schedule.DueAt(dueAt); !isDue { // nothing is due in a file that is grounded
		return next.NotBefore(rest)
	}
	err = u.attempt(ctx)
	if err == nil {
		u.failures = 0
		return wake.In(0) // to work the next time out
	}
	if errors.Is(err, errLater) {
		return wake.Pause(firstBackoff)
	}
	u.failures++
	doublings := min(u.failures-1, 10) // bounded, or the shift would overflow
	return wake.Pause(min(firstBackoff<<doublings, longestBackoff))
}

// changes may read an application's own tables whole.
func (u *Uploader) changes(ctx context.Context, s state) (changes whole.Changes, err error) {
	err = u.opt.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		changes, err = u.opt.Keeper.KnownChanges(tx, s.Last.Origin)
		return err
	})
	if err != nil {
		return changes, err
	}
	if changes.Traded {
		return changes, nil
	}
	changes.Traded, err = u.opt.Keeper.ChangedSince(ctx, s.Last.Origin.Mark)
	if err != nil { // the backup then reports the error
		changes.Traded = true
	}
	return changes, nil
}

// dueAt is when the next backup is wanted, regardless of the budget.
func (u *Uploader) dueAt(s state, changes whole.Changes, now time.Time) time.Time {
	last := time.UnixMilli(s.Last.MadeAt)
	clockWentBack := now.Before(last)
	switch {
	case u.isAsked.Load(), s.IsOwed, s.isFailing(), !changes.IsComparable, changes.Closed, clockWentBack:
		return now
	case changes.Traded:
		return last.Add(interval(u.backupBytes(s)))
	}
	return last.Add(week) // or the bucket's rule would expire the last backup of an idle shop
}

// leastStopWait is the time that a stop gives an upload, unless the latest one took more than half of it.
const leastStopWait = 5 * time.Second

// Finish uploads a stopping server's unsaved changes. It does not begin if the bucket is failing, or if the
// latest upload took longer than ctx has left. It gives a bucket that hangs up after twice that upload's time.
func (u *Uploader) Finish(ctx context.Context) {
	if !u.IsSetUp() || u.opt.DB.IsGrounded() {
		return
	}
	for u.isUploading.Load() { // before a suspend the schedule still runs, and its snapshot may lack the last changes
		if err := wake.Sleep(ctx, 100*time.Millisecond); err != nil {
			return
		}
	}
	s := u.state.get()
	now := u.opt.DB.Now()
	took := time.Duration(s.Last.TookMS) * time.Millisecond
	deadline, hasDeadline := ctx.Deadline()
	isTooSlow := hasDeadline && time.Until(deadline) < took
	if s.isFailing() || isTooSlow || u.roomAt(s, now).After(now) {
		return
	}
	changes, err := u.changes(ctx, s)
	if err != nil {
		return
	}
	isUpToDate := changes.IsComparable && !changes.Traded
	if !changes.HasKey || isUpToDate {
		return
	}
	u.state.update(ctx, func(s *state) { s.IsOwed = true }) // first, since the service manager may kill the server
	ctx, cancel := context.WithTimeout(ctx, max(leastStopWait, 2*took))
	defer cancel()
	if err := u.attempt(ctx); err != nil {
		u.opt.Log.Warn("no backup was uploaded before the stop; the next start uploads what is unsaved", "error", err)
		u.schedule.Ring() // after a suspend there is no next start
		return
	}
	u.opt.Log.Info("uploaded a backup before the stop")
}
