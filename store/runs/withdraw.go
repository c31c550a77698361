package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

func (tx *Tx) discard(r PlannedRun) error {
	var unsent []int64
	whyUnsent, whyRefused := r.discardReasons()
	for _, t := range r.Plan.Discard {
		if t.Child != "" {
			if err := tx.decideOnChild(r.ID, t.Ref, workflow.Discarded); err != nil {
				return err
			}
			continue
		}
		id := r.ticketIDs[t.Ref]
		if t.Status != workflow.Refused {
			unsent = append(unsent, id)
			continue
		}
		if err := outbox.DiscardRefusedStep(tx.outbox, id, whyRefused); err != nil {
			return err
		}
	}
	for some := range slices.Chunk(unsent, db.RowsAtOnce) {
		if err := outbox.WithdrawSteps(tx.outbox, some, whyUnsent); err != nil {
			return err
		}
	}
	return nil
}

func (r PlannedRun) discardReasons() (unsent, refused outbox.Reason) {
	withdrawsUndos := slices.ContainsFunc(r.Plan.Discard, func(t workflow.Ticket) bool { return t.Undo })
	switch {
	case r.Run.Ending, withdrawsUndos:
		unsent = outbox.NewReason("withdrawn, since its run was stopped", outbox.CauseRunRolledBack, "kind", "stopped")
		refused = unsent
	case r.rollsBack():
		unsent = outbox.NewReason("withdrawn, since its run is rolled back", outbox.CauseRunRolledBack)
		refused = outbox.NewReason("refused, and its run is rolled back", outbox.CauseRunRolledBack, "kind", "refused")
	default:
		refused = outbox.NewReason("refused, and its run goes on without it", outbox.CauseOptionalStep)
	}
	return unsent, refused
}

func (tx *Tx) abandon(r PlannedRun) error {
	var tickets []int64
	for _, t := range r.Plan.Abandon {
		tickets = append(tickets, r.ticketIDs[t.Ref])
	}
	if len(tickets) == 0 {
		return nil
	}
	const detail = "it may have happened, and is not sent again, since it is optional and its run has stopped"
	return outbox.AbandonSteps(tx.outbox, tickets, outbox.NewReason(detail, outbox.CauseRunInDoubt, "kind", "abandoned"))
}

// GiveUpStep discards an at-least-once ticket that this transaction has made a dead letter, if its step has give-up. So no operator
// ever sees it. last is why it gets no further attempt.
func (tx *Tx) GiveUpStep(t outbox.Ticket, last outbox.Reason) (isGivenUp bool, err error) {
	if !outbox.IsStepKey(t.Key) {
		return false, nil
	}
	step, err := tx.stepOf(t.ID)
	if err != nil {
		return false, err
	}
	if !step.GiveUp {
		return false, nil
	}
	why := outbox.NewReason("it may have happened, and its step gives up: "+last.Detail, outbox.CauseRunInDoubt, "kind", "gave_up")
	return true, outbox.AbandonSteps(tx.outbox, []int64{t.ID}, why.Quoting(last))
}

// endDelays is for the steps that can't be withdrawn, since a lost database may have sent them.
func (tx *Tx) endDelays(r PlannedRun) error {
	if !r.stops() {
		return nil
	}
	var awaited []int64
	for _, t := range r.Run.Tickets {
		if t.Status == workflow.InFlight && !t.Undo && t.Child == "" {
			awaited = append(awaited, r.ticketIDs[t.Ref])
		}
	}
	if len(awaited) == 0 {
		return nil
	}
	return outbox.EndDelays(tx.outbox, awaited)
}
