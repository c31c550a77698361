package relay

import (
	"context"
	"time"
)

// outlastStop returns the context of a job's send. If the send can't be repeated, a stop cuts it off only after
// Options.LongStopWait, since an operator would have to find out how it has ended.
func (l *lane) outlastStop(ctx context.Context, j *job) (_ context.Context, release func()) {
	r, opt := l.remote, &l.r.opt
	canBeRepeated := r.KeyTTL > 0 || r.repeatable() || r.policy(j.next.past) != repeatWhileRemembered
	if canBeRepeated || ctx.Err() != nil {
		return ctx, func() {}
	}
	longer, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		var extra time.Duration
		if context.Cause(ctx) == errStopped {
			extra = stopWait(j.scope.ctx, opt.LongStopWait) - stopWait(j.scope.ctx, opt.StopWait)
			l.r.extraStopWait.Store(int64(extra))
		}
		if extra > 0 {
			l.log.Info("the stop waits for a request that can't be repeated", "id", j.ticket.ID, "at_most", extra)
		}
		time.AfterFunc(extra, func() { cancel(context.Cause(ctx)) })
	})
	return longer, func() {
		stop()
		cancel(nil)
	}
}
