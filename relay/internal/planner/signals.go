package planner

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"comanda/relay/internal/background"
	"comanda/store"
)

// signalsAtOnce bounds a transaction of signals or timers, which has several statements for each.
const signalsAtOnce = 32

// dispatchSignals hands a batch of signals and cancellations to their runs. Nothing leaves the database, so their claim shares
// that transaction.
func (p *Planner) dispatchSignals(ctx context.Context, result *Result) error {
	want, drop := p.relay.NewRequest(min(p.opt.Batch, signalsAtOnce))
	defer drop()
	want.Scope = store.Signals()

	p.opt.Crash("signal.before_write")
	var claim store.Claim
	err := p.opt.DB.Update(ctx, func(tx *store.Tx) (err error) {
		claim, err = tx.Claim(want)
		if err != nil {
			return err
		}
		for _, t := range claim.Tickets {
			if err := p.dispatch(tx, claim.Token, t); err != nil {
				return err
			}
		}
		return nil
	})
	if store.IsRowFault(err) || store.IsRowHeld(err) {
		claim, err = p.dispatchOneByOne(ctx, want)
	}
	if err != nil {
		return fmt.Errorf("dispatch signals: %w", err)
	}
	p.opt.Crash("signal.after_commit")
	result.countEvents(len(claim.Tickets))
	return nil
}

func (p *Planner) dispatch(tx *store.Tx, token string, t store.Ticket) error {
	_, badData, err := p.checkSignal(tx, t)
	if err != nil {
		return err
	}
	if badData != nil {
		return reviewUndecodable(tx, token, t, badData)
	}
	return runsOf(tx).DispatchSignal(token, t)
}

// checkSignal asks Options.CheckSignal. The workflow is "" for a signal that comes before its run.
func (p *Planner) checkSignal(tx *store.Tx, t store.Ticket) (workflow string, badData, err error) {
	if p.opt.CheckSignal == nil || store.CheckSignal(t.EffectType, t.Payload) != nil { // DispatchSignal refuses a malformed one
		return "", nil, nil
	}
	signal := struct {
		Run, Signal string
		Data        json.RawMessage
	}{Data: []byte("null")}
	_ = json.Unmarshal([]byte(t.Payload), &signal) // it has been checked
	starts, err := tx.Tickets(store.TicketFilter{Key: signal.Run, Brief: true, Limit: 1})
	if err != nil {
		return "", nil, err
	}
	if len(starts) > 0 {
		workflow = starts[0].EffectType
	}
	return workflow, p.opt.CheckSignal(workflow, signal.Signal, signal.Data), nil
}

// CanDecodeSignal is false for the workflow of another program, whose types this one does not know.
func (p *Planner) CanDecodeSignal(tx *store.Tx, t store.Ticket) (bool, error) {
	workflow, badData, err := p.checkSignal(tx, t)
	return badData == nil && p.Starts(workflow), err
}

// dispatchOneByOne keeps one bad row from holding up the other signals.
func (p *Planner) dispatchOneByOne(ctx context.Context, want store.ClaimRequest) (store.Claim, error) {
	claim, err := p.relay.Claim(ctx, want)
	if err != nil {
		return claim, err
	}
	var failures []error
	for _, t := range claim.Tickets {
		failures = append(failures, p.dispatchOrPark(claim.Token, t))
	}
	return claim, errors.Join(failures...)
}

func (p *Planner) dispatchOrPark(token string, t store.Ticket) error {
	refusal := p.opt.DB.Update(context.Background(), func(tx *store.Tx) error { return p.dispatch(tx, token, t) })
	if !store.IsRowFault(refusal) {
		return refusal
	}
	return p.park(token, t, refusal)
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
		handled, err = runsOf(tx).FireTimersDueBy(signalsAtOnce, readFrom)
		return err
	})
	if err != nil {
		return fmt.Errorf("fire timeouts and deadlines: %w", err)
	}
	p.opt.Crash("timeout.after_commit")
	result.countEvents(handled)
	return nil
}

// countEvents asks for a later pass if a signal or a timer was due, and none could be handled.
func (r *Result) countEvents(n int) {
	r.events += n
	r.wasFull = r.wasFull || n >= signalsAtOnce
	if n == 0 {
		r.comeBackIn(background.PollAfter)
	}
}
