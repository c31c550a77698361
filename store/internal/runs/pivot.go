package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/internal/engine"
)

// A send does not change a run's version, so a plan or a page may not know that a pivot is in flight. Each transaction that
// begins a rollback therefore reads the pivots itself, under the same lock as the gate.

// pivotState is how far a run's pivots have got. Of several tickets, the highest state counts.
type pivotState int

const (
	beforePivot pivotState = iota // nothing of a pivot can have happened, or the workflow has none
	atPivot                       // something of one may have happened
	pastPivot                     // a ticket is done
)

// Both go by run_steps_pivots.
const (
	sqlPivots = selectProgress + ` AND s.pivot = 1 ORDER BY s.ticket_id`
	// isPastPivot is pastPivot for a row of runs.
	isPastPivot = `(SELECT 1 FROM ` + withTickets + ` WHERE s.run_id = runs.id AND s.pivot = 1 AND ` + hasHappened + ` LIMIT 1) IS NOT NULL`
)

// stepProgress is how far one ticket of a run has got.
type stepProgress struct {
	ticketFacts
	step    string
	childID int64
}

const selectProgress = `SELECT s.step, coalesce(s.child_id, 0), ` + factColumns + ` FROM ` + withTickets + ` WHERE s.run_id = $1`

func scanProgress(scan func(...any) error, t *stepProgress) error {
	return scan(append([]any{&t.step, &t.childID}, t.fields()...)...)
}

func (t stepProgress) isDone() bool {
	status := t.forPlanner()
	isInLedger := t.happened && t.child == "" && t.txRow != rowLost
	return status == workflow.Done || status == workflow.DoneLate || isInLedger
}

func (tx *Tx) pivotState(run int64) (pivotState, error) {
	tickets, err := engine.Collect(tx.sql, sqlPivots, []any{run}, scanProgress)
	if err != nil {
		return beforePivot, err
	}
	if slices.ContainsFunc(tickets, stepProgress.isDone) {
		return pastPivot, nil
	}
	isReached, err := tx.anyMayHaveActed(tickets)
	if isReached {
		return atPivot, err
	}
	return beforePivot, err
}

// anyMayHaveActed takes tickets that are not done. One that a relay has merely claimed has not acted, since the gate can still
// stop it.
func (tx *Tx) anyMayHaveActed(tickets []stepProgress) (mayHaveActed bool, err error) {
	for _, t := range tickets {
		switch t.child {
		case "":
			mayHaveActed = t.inDoubt && slices.Contains([]workflow.Status{workflow.InFlight, workflow.InDoubt}, t.forPlanner())
		case workflow.ChildRuns, workflow.ChildWaits:
			mayHaveActed, err = tx.childMayHaveActed(t.childID)
		case workflow.ChildFailed:
			if t.forPlanner() == workflow.InDoubt {
				mayHaveActed, err = tx.childMayHaveActed(t.childID)
			}
		}
		if err != nil {
			return false, err
		}
		if mayHaveActed {
			return true, nil
		}
	}
	return false, nil
}

const (
	sqlHasUnknownPast = `SELECT 1 FROM runs WHERE id = $1 AND (iteration > 1 OR unplanned_in_doubt = 1)`
	sqlForwardSteps   = selectProgress + ` AND s.undo = 0`
)

// childMayHaveActed is false for a child that has only slept, read, waited or been rejected so far.
func (tx *Tx) childMayHaveActed(id int64) (bool, error) {
	hasUnknownPast, err := tx.sql.Find(sqlHasUnknownPast, []any{id}, new(int64))
	if err != nil {
		return false, err
	}
	if hasUnknownPast {
		return true, nil
	}
	child, err := tx.Run(id)
	if err != nil {
		return false, err
	}
	definition, err := tx.WorkflowDefinition(child.digest)
	if err != nil {
		return false, err
	}
	signalled, err := tx.answeredSteps([]Run{child})
	if err != nil {
		return false, err
	}
	tickets, err := engine.Collect(tx.sql, sqlForwardSteps, []any{id}, scanProgress)
	if err != nil {
		return false, err
	}
	hasActed := func(t stepProgress) bool {
		isDone := t.isDone() || t.child == workflow.ChildLeftSteps || slices.Contains(signalled[id], t.step)
		return isDone && stepNamed(definition, t.step).Acts()
	}
	if slices.ContainsFunc(tickets, hasActed) {
		return true, nil
	}
	return tx.anyMayHaveActed(tickets)
}

const sqlWaitingPivots = `SELECT step FROM run_steps WHERE run_id = $1 AND pivot = 1 AND passed || '' = 'waiting' ORDER BY step`

// mayCancelAtOnce is false if the next plan must decide on a cancellation: a pivot may have happened, or its signal came first.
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
