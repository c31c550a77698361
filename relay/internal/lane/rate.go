package lane

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"comanda/relay/internal/seats"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// resumePace counts the requests of earlier processes as turns, before the lane takes its first. Otherwise each restart
// would bring a burst of its own.
func (l *Lane) resumePace(ctx context.Context) error {
	if l.pace.IsResumed() {
		return nil
	}
	var lag time.Duration // of a request behind its attempt's row
	if l.Target.MayPrefetch() {
		lag = seats.LongestQueued
	}
	var ages []time.Duration
	err := l.Target.Opt.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		ages, err = tx.RecentRequests(l.Target.Remote.Name, l.pace.Window+lag, l.pace.Burst)
		return err
	})
	if db.IsDamage(err) { // a bad page must not stop the lane, and the rate is kept if every turn counts as just taken
		l.pace.Resume(make([]time.Duration, l.pace.Burst))
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the target's recent requests: %w", err)
	}
	for i, age := range ages {
		ages[i] = max(0, age-lag)
	}
	l.pace.Resume(ages)
	return nil
}

// rateWatch says when a target's rate is what holds its tickets back: in the log, and in the database for the console,
// which may run in another process. It sleeps until its lane has had to wait for a turn.
type rateWatch struct {
	lane     *Lane
	lookAt   time.Time // zero while it sleeps
	marked   bool      // the database has this lane's mark
	loggedAt time.Time
}

const (
	// A wait that is over by the first look is not worth a log line. A slow rate is looked at more rarely, since its lane
	// waits for a turn even when no ticket is left.
	soonestRateLook, latestRateLook = 3 * time.Second, 30 * time.Second
	logRateEvery                    = time.Hour
)

// watchRate runs until ctx ends. onPanic is told of a panic.
func (l *Lane) watchRate(ctx context.Context, onPanic func(error)) {
	if l.Target.Remote.Rate <= 0 {
		return
	}
	w := &rateWatch{lane: l}
	l.Target.Opt.DB.Jobs().Run(ctx, wake.Job{Bell: l.pace.Waited, Recover: onPanic, Do: w.wakeUp})
}

func (w *rateWatch) wakeUp(ctx context.Context, cause wake.Cause) wake.Next {
	gap := min(max(w.lane.pace.Window/4, soonestRateLook), latestRateLook)
	if w.lookAt.IsZero() {
		if !cause.Has(wake.Rung) {
			return wake.Asleep()
		}
		w.lookAt = time.Now().Add(gap)
	}
	if time.Now().Before(w.lookAt) {
		return wake.In(time.Until(w.lookAt))
	}
	waited := w.lane.pace.HasWaited()
	err := w.look(ctx, waited)
	if err != nil {
		w.lane.Target.Log.Debug("can't note whether the rate holds tickets back", "error", err) // the lane reports a failing database
	}
	if !waited && !w.marked {
		w.lookAt = time.Time{}
		return wake.Asleep()
	}
	w.lookAt = time.Now().Add(gap)
	return wake.In(gap)
}

// look sets, renews or removes the mark.
func (w *rateWatch) look(ctx context.Context, waited bool) error {
	if !waited {
		return w.unmark(ctx)
	}
	l := w.lane
	var holds, markIsFresh bool
	err := l.Target.Opt.DB.View(ctx, func(tx *outbox.Tx) error {
		target, err := tx.Target(l.Target.Remote.Name)
		if err != nil {
			return err
		}
		outlook, err := tx.Outlook(l.Target.Scope(), l.Target.Opt.TargetOf())
		// The probes of a failing target wait for turns too, but its tickets would go no sooner at a higher rate.
		holds = outlook.Due && target.State(tx.Now()) == outbox.TargetUp
		markIsFresh = target.HeldByRate(tx.Now()+2*latestRateLook.Milliseconds()) != "" // it outlasts the next look
		return err
	})
	if err != nil {
		return err
	}
	if !holds {
		return w.unmark(ctx)
	}
	setting := cmp.Or(l.Target.Remote.RateSetting, "Rate")
	if w.loggedAt.IsZero() || time.Since(w.loggedAt) >= logRateEvery {
		w.loggedAt = time.Now()
		l.Target.Log.Info("the rate holds tickets back; raise it if the target can take more", "setting", setting)
	}
	if markIsFresh {
		return nil
	}
	return w.mark(ctx, setting)
}

func (w *rateWatch) unmark(ctx context.Context) error {
	if !w.marked {
		return nil
	}
	return w.mark(ctx, "")
}

func (w *rateWatch) mark(ctx context.Context, setting string) error {
	err := w.lane.Target.Opt.DB.Update(ctx, func(tx *outbox.Tx) error { return tx.NoteHeldByRate(w.lane.Target.Remote.Name, setting) })
	if err != nil {
		return err
	}
	w.marked = setting != ""
	return nil
}
