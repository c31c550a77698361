package planner

import (
	"context"
	"errors"
	"fmt"

	"comanda/relay/internal/background"
	"comanda/store"
)

// dispatchSignals hands a batch of signals and cancellations to their runs.
func (p *Planner) dispatchSignals(ctx context.Context, result *Result) error {
	want, drop := p.relay.NewRequest(p.opt.Batch)
	defer drop()
	want.Scope = store.Signals()

	p.opt.Crash("signal.before_write")
	dispatch := p.dispatchWithClaim
	if p.opt.CheckSignal != nil {
		dispatch = p.dispatchAfterCheck
	}
	claimed, err := dispatch(ctx, want)
	if err != nil {
		return fmt.Errorf("dispatch signals: %w", err)
	}
	p.opt.Crash("signal.after_commit")
	result.countEvents(claimed, p.opt.Batch)
	return nil
}

func isFaultOfOneRow(err error) bool { return store.IsRowFault(err) || store.IsRowHeld(err) }

// dispatchWithClaim needs one transaction, since nothing leaves the database.
func (p *Planner) dispatchWithClaim(ctx context.Context, want store.ClaimRequest) (claimed int, err error) {
	var claim store.Claim
	err = p.opt.DB.Update(ctx, func(tx *store.Tx) (err error) {
		claim, err = tx.Claim(want)
		if err != nil {
			return err
		}
		return runsOf(tx).DispatchSignals(claim.Token, claim.Tickets)
	})
	if !isFaultOfOneRow(err) {
		return len(claim.Tickets), err
	}
	claim, err = p.relay.Claim(ctx, want)
	if err != nil {
		return 0, err
	}
	return len(claim.Tickets), p.dispatchOneByOne(claim, nil)
}

// dispatchAfterCheck commits its claim first, since no user's decoder may run under the write lock.
func (p *Planner) dispatchAfterCheck(ctx context.Context, want store.ClaimRequest) (claimed int, err error) {
	claim, err := p.relay.Claim(ctx, want)
	if err != nil {
		return 0, err
	}
	if len(claim.Tickets) == 0 {
		return 0, nil
	}
	badData, err := p.checkSignals(claim.Tickets)
	if err != nil {
		return 0, err
	}
	err = p.dispatchClaimed(claim.Token, claim.Tickets, badData)
	if isFaultOfOneRow(err) {
		err = p.dispatchOneByOne(claim, badData)
	}
	return len(claim.Tickets), err
}

// dispatchClaimed goes on after the relay was asked to stop, so that it leaves no claim behind.
func (p *Planner) dispatchClaimed(token string, tickets []store.Ticket, badData map[int64]error) error {
	return p.opt.DB.Update(context.Background(), func(tx *store.Tx) error {
		var good []store.Ticket
		for _, t := range tickets {
			if badData[t.ID] == nil {
				good = append(good, t)
				continue
			}
			if err := reviewUndecodable(tx, token, t, badData[t.ID]); err != nil {
				return err
			}
		}
		return runsOf(tx).DispatchSignals(token, good)
	})
}

// dispatchOneByOne keeps one bad row from holding up the other signals.
func (p *Planner) dispatchOneByOne(claim store.Claim, badData map[int64]error) error {
	var failures []error
	for _, t := range claim.Tickets {
		err := p.dispatchClaimed(claim.Token, []store.Ticket{t}, badData)
		if store.IsRowFault(err) {
			err = p.park(claim.Token, t, err)
		}
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}

// fireTimers fires a batch of timeouts and deadlines.
func (p *Planner) fireTimers(ctx context.Context, result *Result) error {
	readFrom, err := p.relay.SyncAppDB(ctx)
	if err != nil { // its reader reports that
		result.comeBackIn(background.PollAfter)
		return nil
	}
	p.opt.Crash("timeout.before_write")
	var handled int
	err = p.opt.DB.Update(ctx, func(tx *store.Tx) (err error) {
		handled, err = runsOf(tx).FireTimersDueBy(p.opt.Batch, readFrom)
		return err
	})
	if err != nil {
		return fmt.Errorf("fire timeouts and deadlines: %w", err)
	}
	p.opt.Crash("timeout.after_commit")
	result.countEvents(handled, p.opt.Batch)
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
