package relay

import (
	"context"
	"errors"
	"fmt"

	"comanda/store/outbox"
)

// A transactional function commits its outcome with its writes, so a lookup of that outcome ends every doubt, and no call in doubt
// is repeated. The lookup waits for a call that has locked the key. If it then finds no outcome, it leaves a fence for the call
// that has not got so far. A call passes a fence only if it still has its lease while it holds that lock: see CheckLease.

type leaseCheckKey struct{}

// CheckLease takes the context of a transactional function's call. It returns an error unless the call still has its ticket's
// lease, in which case no lookup has begun since the call did.
func CheckLease(ctx context.Context) error {
	check, isCall := ctx.Value(leaseCheckKey{}).(func() error)
	if !isCall {
		return errors.New("the context is not that of a transactional call")
	}
	return check()
}

func (l *lane) withLeaseCheck(ctx context.Context, j *job) context.Context {
	return context.WithValue(ctx, leaseCheckKey{}, func() error {
		var t outbox.Ticket
		err := l.r.opt.DB.View(ctx, func(tx *outbox.Tx) (err error) {
			t, err = tx.Ticket(j.ticket.ID)
			return err
		})
		if err != nil {
			return fmt.Errorf("check the ticket's lease: %w", err)
		}
		isOurs := t.Status == outbox.StatusProcessing && t.ClaimToken != nil && *t.ClaimToken == j.claim.Token
		if !isOurs {
			return errors.New("the call has lost its lease, so its function was not called")
		}
		return nil
	})
}

type noTxStepsBeforeKey struct{}

// HasNoTxStepsBefore takes the context of a transactional function's call. It reports whether the relay has seen, as the call
// began, that the step follows no other transactional step.
func HasNoTxStepsBefore(ctx context.Context) bool {
	hasNone, _ := ctx.Value(noTxStepsBeforeKey{}).(bool)
	return hasNone
}

// applyFencedLookup is applyLookup for a transactional function. Its table also knows what a lost database has done.
func (l *lane) applyFencedLookup(tx *outbox.Tx, j *job, past outbox.Past, a lookupResult, blame outbox.Blame) (end, error) {
	switch a.Lookup {
	case outbox.Absent:
		return l.applyFence(tx, j, past)
	case outbox.FoundFailed:
		return l.buryIn(tx, j, verdict{detail: a.Detail, cause: a.Why().Cause, endsDoubt: true})
	case outbox.Unclear:
		return parkIn(tx, j, unclear(a.Why()))
	}
	return l.applyLookup(tx, j, past, a, blame)
}

// applyFence turns the calls in doubt into ordinary failures. They stay charged, so the retry budget bounds a function that
// always fails to commit, or kills its process.
func (l *lane) applyFence(tx *outbox.Tx, j *job, past outbox.Past) (end, error) {
	tries := l.remote.failedTries(j.ticket, past)
	last := outbox.Reason{Detail: past.LastAnswer, Cause: past.LastCause}
	ours, err := tx.ResetUnknownSends(j.claim.Token, j.ticket.ID)
	if err != nil {
		return end{}, err
	}
	if !ours {
		return end{outcome: outcomeLost}, nil
	}
	if tries >= int64(l.remote.RetryBudget) {
		return parkIn(tx, j, retriesSpent(tries, last))
	}
	again := outbox.Requeue{Failures: tries}.For(last)
	hasFailed := past.LastAnswer != "" // a crash or a restore needs no backoff
	if hasFailed {
		again.WaitMS = max(1, l.backoff(j.ticket.ID, max(0, tries-1)).Milliseconds())
	}
	return requeueIn(tx, j, outcomeRetried, again)
}
