package relay

import (
	"context"
	"errors"
	"fmt"

	"comanda/store"
)

// errNothingSent means that the target was halted, or the commit failed, before a request could be sent.
var errNothingSent = errors.New("nothing was sent")

// planAndBegin reads the ticket's earlier sends and plans its next step. If that is a send, the same transaction
// writes the attempt's row, which is on disk when planAndBegin returns nil.
func (l *lane) planAndBegin(ctx context.Context, j *job) (next step, past store.Past, begun store.Begun, err error) {
	mayBegin := ctx.Err() == nil
	var through int64
	begun, err = l.commitBegin(j, func(tx *store.Tx) (none store.Begun, err error) {
		if past, err = tx.Past(j.ticket, l.remote.Name, l.remote.Address); err != nil {
			return none, err
		}
		next = l.remote.plan(j.ticket, past, int64(l.r.opt.RetryBudget))
		inTime := mayBegin && j.claim.Left() >= l.remote.Timeout // the lease must outlast the request
		if (next.do == stepSend || next.do == stepLookup) && !inTime {
			next.do = stepRelease
		}
		if next.do == stepSend {
			next, err = l.atTheGate(tx, j, past, &through)
		}
		if err != nil || next.do != stepSend {
			return none, err
		}
		return tx.BeginAttempt(l.attempt(j, "send"))
	})
	if err == nil && next.do == stepWait {
		j.wait.through = through
	}
	return next, past, begun, err
}

// beginLookup writes a lookup's row. When it returns nil, the row is on disk and the letter is the frozen one.
func (l *lane) beginLookup(j *job) (store.Begun, error) {
	b := l.attempt(j, "lookup")
	b.Letter = store.Letter{Key: l.remote.Client.Key(j.outgoing)} // for a ticket that has none yet
	return l.commitBegin(j, func(tx *store.Tx) (store.Begun, error) { return tx.BeginAttempt(b) })
}

// commitBegin runs the transaction that precedes a request. After any error the request must not be sent.
func (l *lane) commitBegin(j *job, begin func(*store.Tx) (store.Begun, error)) (begun store.Begun, err error) {
	err = l.update(j, func(tx *store.Tx) (err error) {
		begun, err = begin(tx)
		return err
	})
	switch {
	case errors.Is(err, store.ErrUnknownOutcome) && !store.IsRowFault(err):
		err = fmt.Errorf("%w: %w", errNothingSent, err) // if the row is on disk, it counts as an unknown send
	case err == nil && begun.Lost:
		err = store.ErrIgnored // orSetBack finds out whether the claim is really lost
	case err == nil && begun.Halted:
		err = errNothingSent
	}
	return begun, err
}

// attempt describes the row of a request; kind is the value of attempts.kind.
func (l *lane) attempt(j *job, kind string) store.Begin {
	return store.Begin{
		Ticket: j.ticket.ID, Token: j.claim.Token, Letter: j.letter, Probe: j.claim.Probe, Early: j.claim.Early(),
		Kind: kind, Target: l.remote.Name, Address: l.remote.Address,
		KeyTTL: l.remote.KeyTTL.Milliseconds(), Timeout: l.remote.Timeout.Milliseconds(),
	}
}
