package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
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
	for some := range slices.Chunk(unsent, engine.RowsAtOnce) {
		if err := outbox.WithdrawSteps(tx.outbox, some, whyUnsent); err != nil {
			return err
		}
	}
	return nil
}

func (r PlannedRun) discardReasons() (unsent, refused outbox.Why) {
	withdrawsUndos := slices.ContainsFunc(r.Plan.Discard, func(t workflow.Ticket) bool { return t.Undo })
	switch {
	case r.Run.Ending, withdrawsUndos:
		unsent = outbox.NewWhy("withdrawn, since its run was stopped", outbox.CauseRunRolledBack, "kind", "stopped")
		refused = unsent
	case r.rollsBack():
		unsent = outbox.NewWhy("withdrawn, since its run is rolled back", outbox.CauseRunRolledBack)
		refused = outbox.NewWhy("refused, and its run is rolled back", outbox.CauseRunRolledBack, "kind", "refused")
	default:
		refused = outbox.NewWhy("refused, and its run goes on without it", outbox.CauseOptionalStep)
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
	return outbox.AbandonSteps(tx.outbox, tickets)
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
