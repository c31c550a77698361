package runs

import (
	"comanda/schema/workflow"
	"comanda/store/outbox"
)

// ticketFacts are the columns from which the planner's status of a ticket follows.
type ticketFacts struct {
	passed   string
	status   string
	cause    string
	inDoubt  bool
	happened bool
	child    workflow.Outcome
	decision workflow.Status
	txRow    string
}

// factColumns are for a row s of run_steps, joined with its ticket. A ticket that another program has deleted is in doubt.
const (
	factColumns = `s.passed, coalesce(outbox.status, 'review'), coalesce(outbox.cause, ''),
	CASE WHEN outbox.id IS NULL THEN TRUE WHEN outbox.status = 'done' THEN FALSE ELSE ` + outbox.StepIsInDoubt + ` END,
	CASE WHEN outbox.id IS NULL THEN FALSE WHEN outbox.status = 'done' THEN TRUE ELSE ` + outbox.StepHasHappened + ` END,
	s.child, s.child_decision, s.tx_row`
	// hasHappened goes by a child's outcome, since its ticket is done from its start.
	hasHappened = `CASE WHEN s.tx_row = '` + rowLost + `' THEN FALSE WHEN ` + isKeptStep + ` THEN TRUE
	WHEN s.child = '' THEN ` + outbox.StepHasHappened + ` ELSE s.child = 'completed' OR s.child_decision = 'done' END`
	withTickets = `run_steps AS s LEFT JOIN outbox ON outbox.id = s.ticket_id`
)

func (f *ticketFacts) fields() []any {
	return []any{&f.passed, &f.status, &f.cause, &f.inDoubt, &f.happened, (*string)(&f.child), (*string)(&f.decision), &f.txRow}
}

func (f ticketFacts) forPlanner() workflow.Status {
	isWithRelay := f.status == outbox.StatusPending || f.status == outbox.StatusProcessing
	switch {
	case f.txRow == rowLost:
		return workflow.Discarded
	case f.child != "":
		return f.child.Status(f.decision)
	case f.passed != "":
		return workflow.Status(f.passed)
	case f.happened && f.status == outbox.StatusDiscarded:
		return workflow.DoneLate
	case f.happened && !isWithRelay:
		return workflow.Done
	case f.status == outbox.StatusPending && !f.inDoubt && !f.happened:
		return workflow.Unsent
	case isWithRelay:
		return workflow.InFlight
	case f.status == outbox.StatusDiscarded && f.cause == string(outbox.CauseRunInDoubt):
		return workflow.Abandoned
	case f.inDoubt:
		return workflow.InDoubt
	case f.status == outbox.StatusDiscarded:
		return workflow.Discarded
	case outbox.IsRefusal(f.status, outbox.CauseCode(f.cause)):
		return workflow.Refused
	}
	return workflow.Parked
}
