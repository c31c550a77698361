package relay

import (
	"context"
	"time"

	"comanda/store/wake"
)

// The gaps between two looks for tickets that were of an unknown type. One look at the start is not enough: in a rolling
// deployment, the old process parks such tickets until it ends. So the gap doubles from the first to the longest.
const (
	firstReleaseGap   = time.Second
	longestReleaseGap = time.Hour
)

// keepReleasing calls releaseUnknownTypes at the start, at growing gaps, and when the clock is set, until ctx ends.
func (r *Runner) keepReleasing(ctx context.Context, fell func(error)) {
	gap := firstReleaseGap
	r.opt.DB.Jobs().Run(ctx, wake.Job{Recover: fell, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		r.releaseUnknownTypes(ctx)
		next := wake.In(gap)
		gap = min(2*gap, longestReleaseGap)
		return next
	}})
}

// releaseUnknownTypes releases the young tickets that were parked by a process which lacked one of this one's effects. A
// failure must not hold up other tickets, so it is only logged.
func (r *Runner) releaseUnknownTypes(ctx context.Context) {
	var known []string
	for effectType, effect := range r.opt.Effects {
		_, checks := effect.(Checker)
		_, carries := effect.(Carrier)
		if checks || carries {
			known = append(known, effectType)
		}
	}
	released, err := r.opt.DB.ReleaseUnknownTypes(ctx, known)
	if released > 0 {
		r.opt.Log.Info("tickets released, since their effect is set up now", "tickets", released)
	}
	if err != nil && ctx.Err() == nil {
		r.opt.Log.Warn("tickets of a type that was unknown could not be released", "error", err)
	}
}
