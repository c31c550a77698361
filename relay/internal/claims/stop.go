package claims

import (
	"context"
	"errors"
	"time"

	"comanda/store/outbox"
)

// ErrStopped is why an effect's context ends when the process was asked to stop.
var ErrStopped = errors.New("the process stops")

// Graceful returns a context that ends with the lease, or Settings.StopWait after ctx.
func (c *Claimer) Graceful(ctx context.Context, claim outbox.Claim) (context.Context, context.CancelFunc) {
	leased, over := TimeoutAcrossSleep(context.WithoutCancel(ctx), claim.Left(), c.Opt.DB.Boot)
	effects, cancel := c.AfterStopWait(ctx, leased)
	return effects, func() {
		cancel()
		over()
	}
}

// AfterStopWait returns a context that ends with parent, or Settings.StopWait after ctx.
func (c *Claimer) AfterStopWait(ctx, parent context.Context) (context.Context, context.CancelFunc) {
	effects, cancel := context.WithCancelCause(parent)
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(stopWait(ctx, c.Opt.StopWait), func() { cancel(ErrStopped) }) })
	return effects, func() {
		stop()
		cancel(nil)
	}
}

// ProlongStop extends a stop from Settings.StopWait to Settings.LongStopWait, and returns the time that this adds.
func (c *Claimer) ProlongStop(stopped context.Context) time.Duration {
	extra := stopWait(stopped, c.Opt.LongStopWait) - stopWait(stopped, c.Opt.StopWait)
	c.extraStopWait.Store(int64(extra))
	return extra
}

// ExtraStopWait is the time that ProlongStop has added, or 0.
func (c *Claimer) ExtraStopWait() time.Duration { return time.Duration(c.extraStopWait.Load()) }

// stopWait is wait, or less if the cause of the stop says that the process is about to be killed.
func stopWait(stopped context.Context, wait time.Duration) time.Duration {
	var urgent interface{ StopWait() time.Duration }
	if errors.As(context.Cause(stopped), &urgent) {
		return min(wait, urgent.StopWait())
	}
	return wait
}
