package runs

import "comanda/store/internal/outbox"

// StepGate is what a run says to a send of one of its tickets. The zero value lets it go.
type StepGate struct {
	Held    bool // the run waits for a person after a restore
	Stopped bool // the run is rolled back, and the ticket is no undo
}

const (
	isStopped    = `s.undo = 0 AND r.state IN ('rolling_back', 'rolled_back', 'cancelled')`
	sqlStepFacts = `SELECT r.held = 1, ` + isStopped + `, s.refusal_is_final = 1
	FROM run_steps AS s JOIN runs AS r ON r.id = s.run_id WHERE s.ticket_id = $1`

	// StepIsHeld selects the rows of outbox for which AskStepGate would not return the zero value.
	StepIsHeld = `coalesce((SELECT (SELECT r.held = 1 OR ` + isStopped + ` FROM runs AS r WHERE r.id = s.run_id)
	FROM run_steps AS s WHERE s.ticket_id = outbox.id), FALSE)`
)

// AskStepGate is called in the transaction that begins a send. It costs a ticket that is no step nothing.
func (tx *Tx) AskStepGate(t outbox.Ticket) (StepGate, error) {
	if !outbox.IsStepKey(t.Key) {
		return StepGate{}, nil
	}
	facts, err := FactsOf(tx, t)
	return StepGate{Held: facts.Held, Stopped: facts.Stopped}, err
}

const sqlStartedRun = `SELECT 1 FROM runs WHERE id = $1`

// FactsOf reads what a ticket's run has to say to a person's act.
func FactsOf(tx *Tx, t outbox.Ticket) (f outbox.StepFacts, err error) {
	switch {
	case outbox.IsStepKey(t.Key):
		f.IsStep, err = tx.sql.Find(sqlStepFacts, []any{t.ID}, &f.Held, &f.Stopped, &f.RefusalIsFinal)
	case outbox.IsOwnEffect(t.EffectType) && t.Status == outbox.StatusDone:
		f.StartedRun, err = tx.sql.Find(sqlStartedRun, []any{t.ID}, new(int64))
	}
	return f, err
}

// HoldStep gives up the claim of a step that its run does not let go. It stays pending until a plan withdraws it, or a
// person has its run go on. False means that the claim was lost.
func (tx *Tx) HoldStep(token string, ticket int64, gate StepGate) (bool, error) {
	why := outbox.NewWhy("its run is being rolled back", outbox.CauseRunHolds, "kind", "rollback")
	if gate.Held {
		why = outbox.NewWhy("its run waits for a person to continue or cancel it", outbox.CauseRunHolds, "kind", "restored")
	}
	return outbox.HoldStep(tx.outbox, token, ticket, why)
}
