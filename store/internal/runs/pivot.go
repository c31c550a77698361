package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/internal/engine"
)

// A claim does not change a run's version, so a plan or a page may not know that a pivot is in flight. Each transaction that
// begins a rollback therefore reads the pivots itself, under the same lock as a claim.

// pivotState is how far a run's pivots have got. Of several tickets, the highest state counts.
type pivotState int

const (
	beforePivot  pivotState = iota // or the workflow has none
	pivotClaimed                   // a relay has a ticket, and has yet to ask the gate for its send
	atPivot                        // a ticket is in flight or in doubt
	pastPivot                      // a ticket is done
)

// Both go by run_steps_pivots.
const (
	sqlPivots = `SELECT ` + factColumns + ` FROM ` + withTickets + ` WHERE s.run_id = $1 AND s.pivot = 1 ORDER BY s.ticket_id`
	// isPastPivot is pastPivot for a row of runs.
	isPastPivot = `(SELECT 1 FROM ` + withTickets + ` WHERE s.run_id = runs.id AND s.pivot = 1 AND ` + hasHappened + ` LIMIT 1) IS NOT NULL`
)

func (tx *Tx) pivotState(run int64) (state pivotState, err error) {
	err = tx.sql.Each(sqlPivots, []any{run}, func(scan func(...any) error) error {
		var facts ticketFacts
		if err := scan(facts.fields()...); err != nil {
			return err
		}
		status := facts.forPlanner()
		switch {
		case facts.txRow == rowLost: // it has not happened, whatever the ledger says
		case status == workflow.Done, status == workflow.DoneLate, facts.happened && facts.child == "":
			state = pastPivot
		case status == workflow.InFlight && facts.child == "" && !facts.inDoubt:
			state = max(state, pivotClaimed)
		case status == workflow.InFlight, status == workflow.InDoubt:
			state = max(state, atPivot)
		}
		return nil
	})
	return state, err
}

const sqlWaitingPivots = `SELECT step FROM run_steps WHERE run_id = $1 AND pivot = 1 AND passed || '' = 'waiting' ORDER BY step`

// mayCancelAtOnce is false if the next plan must decide on a cancellation: a pivot may have happened, or its signal came first.
// A pivot that is merely claimed is stopped by the gate.
func (tx *Tx) mayCancelAtOnce(r Run, pivot pivotState) (bool, error) {
	if pivot >= atPivot {
		return false, nil
	}
	kept, err := tx.keptNames(r.Key)
	if err != nil {
		return false, err
	}
	if len(kept) == 0 {
		return true, nil
	}
	definition, err := tx.WorkflowDefinition(r.digest)
	if err != nil {
		return false, err
	}
	waiting, err := engine.Collect(tx.sql, sqlWaitingPivots, []any{r.ID}, engine.ScanText)
	hasSignal := func(step string) bool { return slices.Contains(kept, stepNamed(definition, step).Signal) }
	return !slices.ContainsFunc(waiting, hasSignal), err
}

func precedesPivot(d workflow.Definition, step string) bool {
	return slices.ContainsFunc(d.Steps, func(s workflow.Step) bool { return s.Pivot && slices.Contains(ancestorsOf(d, s.Name), step) })
}
