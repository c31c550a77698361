package job

import (
	"context"
	"errors"
	"fmt"
	"time"

	"comanda/relay/internal/claims"
	"comanda/schema/book"
	"comanda/store/outbox"
)

// ErrNothingSent means that the target was halted, or the commit failed, before a request could be sent.
var ErrNothingSent = errors.New("nothing was sent")

// Attempt describes the row of a request; kind is the value of attempts.kind.
func (t *Target) Attempt(j *Job, kind string) outbox.Begin {
	return outbox.Begin{
		Ticket: j.Ticket.ID, Token: j.Claim.Token, Request: j.Request, Probe: j.Claim.Probe,
		Kind: kind, Target: t.Remote.Name, Address: t.Remote.Address, URL: t.url,
		KeyTTL: t.Remote.KeyTTL.Milliseconds(), Timeout: t.Remote.Timeout.Milliseconds(),
	}
}

// MayRequest reads the result of the transaction that precedes a request. If it returns an error, the request must not
// be sent.
func MayRequest(begun outbox.Begun, err error) error {
	if claims.MayBeWritten(err) { // if the row is on disk, it counts as an unknown send
		return fmt.Errorf("%w: %w", ErrNothingSent, err)
	}
	if err != nil {
		return err
	}
	if begun.Lost {
		return outbox.ErrIgnored // OrWriteFailure finds out whether the claim is really lost
	}
	if begun.Halted {
		return ErrNothingSent
	}
	return nil
}

// IsFrozen reports whether an earlier try has built the request that goes out.
func (t *Target) IsFrozen(j *Job) bool {
	return j.Outgoing.FrozenFor == t.Remote.Address && !j.Outgoing.FrozenIsStale
}

// NoTimeLeft reports whether a request must not begin: the process stops, or the lease would not outlast the request.
func (t *Target) NoTimeLeft(ctx context.Context, claim outbox.Claim) bool {
	stopped := ctx.Err() != nil
	return stopped || claim.Left() < t.Remote.Timeout
}

// overslept is how much later than its timeout a request must end to show that the process did not run meanwhile.
const overslept = 500 * time.Millisecond

// TimeRequest starts timing a request. interrupted reports whether this process was stopped, paused or asleep during it.
func (t *Target) TimeRequest(ctx context.Context) (interrupted func() bool) {
	began := t.Uptime()
	return func() bool { return t.InterruptedSince(ctx, began) }
}

// InterruptedSince reports whether this process was stopped, paused or asleep during a request that began at an uptime.
func (t *Target) InterruptedSince(ctx context.Context, began time.Duration) bool {
	hasOverslept := t.Uptime()-began > t.Remote.Timeout+overslept && !t.Rules.InCode() // a function may just ignore its timeout
	return context.Cause(ctx) == claims.ErrStopped || hasOverslept
}

// Uptime includes the time that the machine has slept.
func (t *Target) Uptime() time.Duration { return t.Opt.DB.Jobs().Uptime() }

// ArrivedNow is the arrival of the response to a request that began at an uptime.
func (t *Target) ArrivedNow(began time.Duration) Arrival {
	boot, ms := t.Opt.DB.AgeClock()
	return Arrival{At: book.Uptime{Boot: boot, MS: ms}, Latency: t.Uptime() - began}
}
