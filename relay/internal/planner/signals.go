package planner

import (
	"context"
	"errors"
	"fmt"

	"comanda/relay/internal/background"
	"comanda/relay/internal/transition"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// mostEvents bounds a transaction of signals or timers. Those of one run have their own statements.
const mostEvents = 100

func (p *Planner) eventBatch() int { return min(p.opt.Batch, mostEvents) }

// dispatchSignals hands a batch of signals and cancellations to their runs.
func (p *Planner) dispatchSignals(ctx context.Context, result *Result) error {
	want, drop := p.relay.NewRequest(p.eventBatch())
	defer drop()
	want.Scope = outbox.Signals()

	p.opt.Crash("signal.before_write")
	claimed, err := p.dispatchBatch(ctx, want)
	if transition.IsFaultOfOneRow(err) {
		claimed, err = p.dispatchOneByOne(ctx, want)
	}
	if err != nil {
		return fmt.Errorf("dispatch signals: %w", err)
	}
	p.opt.Crash("signal.after_commit")
	result.countEvents(claimed, p.eventBatch())
	return nil
}

var errUnchecked = errors.New("the data of a signal is still to be checked")

// mostClaims ends the tries of a process whose batches another keeps taking.
const mostClaims = 3

// dispatchBatch claims in the transaction that dispatches, so no other process can overtake a payment with its cancellation. No user's
// decoder may run under the write lock, so a claim with unchecked data is rolled back, and made again after the check.
func (p *Planner) dispatchBatch(ctx context.Context, want outbox.ClaimRequest) (claimed int, err error) {
	var verdicts verdicts
	for range mostClaims {
		var claim outbox.Claim
		err := p.opt.DB.Update(ctx, func(tx *outbox.Tx) (err error) {
			claim, err = tx.Claim(want)
			if err != nil {
				return err
			}
			if p.opt.CheckSignal != nil && !verdicts.cover(claim.Tickets) {
				return errUnchecked
			}
			return dispatch(tx, claim.Token, claim.Tickets, verdicts)
		})
		if !errors.Is(err, errUnchecked) {
			return len(claim.Tickets), err
		}
		verdicts, err = p.checkSignals(claim.Tickets)
		if err != nil {
			return 0, err
		}
		want.Limit = len(claim.Tickets) // so that later ones are left to the next batch
	}
	return 0, nil
}

func dispatch(tx *outbox.Tx, token string, tickets []outbox.Ticket, verdicts verdicts) error {
	var good []outbox.Ticket
	for _, t := range tickets {
		if verdicts[t.ID] == nil {
			good = append(good, t)
			continue
		}
		if err := reviewUndecodable(tx, token, t, verdicts[t.ID]); err != nil {
			return err
		}
	}
	return runs.In(tx).DispatchSignals(token, good)
}

// dispatchOneByOne keeps one bad row from holding up the other signals. It goes on after the relay was asked to stop, so that it
// leaves no claim behind.
func (p *Planner) dispatchOneByOne(ctx context.Context, want outbox.ClaimRequest) (claimed int, err error) {
	claim, err := p.relay.Claim(ctx, want)
	if err != nil {
		return 0, err
	}
	verdicts, err := p.checkSignals(claim.Tickets)
	if err != nil {
		return 0, err
	}
	var failures []error
	for _, t := range claim.Tickets {
		err := p.opt.DB.Update(context.Background(), func(tx *outbox.Tx) error {
			return dispatch(tx, claim.Token, []outbox.Ticket{t}, verdicts)
		})
		if outbox.IsRowFault(err) {
			err = p.park(claim.Token, t, err)
		}
		failures = append(failures, err)
	}
	return len(claim.Tickets), errors.Join(failures...)
}

// fireTimers fires a batch of timeouts and deadlines.
func (p *Planner) fireTimers(ctx context.Context, result *Result) error {
	readFrom, err := p.syncAppDB(ctx)
	if err != nil { // its reader reports that
		result.comeBackIn(background.PollAfter)
		return nil
	}
	p.opt.Crash("timeout.before_write")
	var handled int
	err = p.opt.DB.Update(ctx, func(tx *outbox.Tx) (err error) {
		handled, err = runs.In(tx).FireTimersDueBy(p.eventBatch(), readFrom)
		return err
	})
	if err != nil {
		return fmt.Errorf("fire timeouts and deadlines: %w", err)
	}
	p.opt.Crash("timeout.after_commit")
	result.countEvents(handled, p.eventBatch())
	return nil
}

// countEvents asks for a later pass if a signal or a timer was due, and none could be handled.
func (r *Result) countEvents(n, batch int) {
	r.events += n
	r.wasFull = r.wasFull || n >= batch
	if n == 0 {
		r.comeBackIn(background.PollAfter)
	}
}
