package relay

import (
	"context"
	"time"

	"comanda/store/outbox"
)

// noTimeLeft reports whether a request must not begin: the process stops, or the lease would not outlast the request.
func (l *lane) noTimeLeft(ctx context.Context, claim outbox.Claim) bool {
	stopped := ctx.Err() != nil
	return stopped || claim.Left() < l.remote.Timeout
}

// overslept is how much later than its timeout a request must end to show that the process did not run meanwhile.
const overslept = 500 * time.Millisecond

// timeRequest starts timing a request. interrupted reports whether this process was stopped, paused or asleep during it.
func (l *lane) timeRequest(ctx context.Context) (interrupted func() bool) {
	began := l.uptime()
	return func() bool { return l.interruptedSince(ctx, began) }
}

func (l *lane) interruptedSince(ctx context.Context, began time.Duration) bool {
	hasOverslept := l.uptime()-began > l.remote.Timeout+overslept && !l.remote.inCode() // a function may just ignore its timeout
	return context.Cause(ctx) == errStopped || hasOverslept
}

// uptime includes the time that the machine has slept.
func (l *lane) uptime() time.Duration { return l.r.opt.DB.Jobs().Uptime() }
