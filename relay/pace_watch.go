package relay

import (
	"cmp"
	"context"
	"time"

	"comanda/store/outbox"
	"comanda/store/wake"
)

// rateWatch says when a target's rate is what holds its tickets back: in the log, and in the database for the console,
// which may run in another process. It sleeps until its lane has had to wait for a turn.
type rateWatch struct {
	lane     *lane
	lookAt   time.Time // zero while it sleeps
	marked   bool      // the database has this lane's mark
	loggedAt time.Time
}

const (
	// A wait that is over by the first look is not worth a word. A slow rate is looked at more rarely, since its lane
	// waits for a turn even when no ticket is left.
	soonestRateLook, latestRateLook = 3 * time.Second, 30 * time.Second
	logRateEvery                    = time.Hour
)

// watchRate runs until ctx ends. fell is told of a panic.
func (l *lane) watchRate(ctx context.Context, fell func(error)) {
	if l.remote.Rate <= 0 {
		return
	}
	w := &rateWatch{lane: l}
	l.r.opt.DB.Jobs().Run(ctx, wake.Job{Bell: l.pace.waited, Recover: fell, Do: w.wakeUp})
}

func (w *rateWatch) wakeUp(ctx context.Context, why wake.Cause) wake.Next {
	gap := min(max(w.lane.pace.window/4, soonestRateLook), latestRateLook)
	if w.lookAt.IsZero() {
		if !why.Has(wake.Rung) {
			return wake.Asleep()
		}
		w.lookAt = time.Now().Add(gap)
	}
	if time.Now().Before(w.lookAt) {
		return wake.In(time.Until(w.lookAt))
	}
	waited := w.lane.pace.hasWaited()
	err := w.look(ctx, waited)
	if err != nil {
		w.lane.log.Debug("can't note whether the rate holds tickets back", "error", err) // the lane reports a failing database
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
	err := l.r.opt.DB.View(ctx, func(tx *outbox.Tx) error {
		target, err := tx.Target(l.remote.Name)
		if err != nil {
			return err
		}
		outlook, err := tx.Outlook(l.scope(), l.r.targetOf)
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
	setting := cmp.Or(l.remote.RateSetting, "Rate")
	if w.loggedAt.IsZero() || time.Since(w.loggedAt) >= logRateEvery {
		w.loggedAt = time.Now()
		l.log.Info("the rate holds tickets back; raise it if the target can take more", "setting", setting)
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
	err := w.lane.r.opt.DB.Update(ctx, func(tx *outbox.Tx) error { return tx.NoteHeldByRate(w.lane.remote.Name, setting) })
	if err != nil {
		return err
	}
	w.marked = setting != ""
	return nil
}
