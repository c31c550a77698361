package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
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

	hasOwnDoubt bool // a send of this database has an unknown outcome
}

const hasOwnDoubt = `(SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND ` + outbox.IsUnknown + ` AND NOT ` + outbox.IsPresumed + ` LIMIT 1) IS NOT NULL`

const selectProgress = `SELECT s.step, coalesce(s.child_id, 0), ` + hasOwnDoubt + `, ` + factColumns + ` FROM ` + withTickets + ` WHERE s.run_id = $1`

func scanProgress(scan func(...any) error, t *stepProgress) error {
	return scan(append([]any{&t.step, &t.childID, &t.hasOwnDoubt}, t.fields()...)...)
}

func (t stepProgress) isDone() bool {
	status := t.forPlanner()
	isInLedger := t.happened && t.child == "" && t.txRow != rowLost
	return status == workflow.Done || status == workflow.DoneLate || isInLedger
}

func (t stepProgress) isOpen() bool {
	return slices.Contains([]workflow.Status{workflow.Unsent, workflow.InFlight, workflow.InDoubt, workflow.Parked}, t.forPlanner())
}

// doubts says which sends with an unknown outcome count.
type doubts int

const (
	allDoubts doubts = iota
	ownDoubts        // not those that a lost database may have made
)

func (tx *Tx) pivotState(run int64) (pivotState, error) { return tx.pivotStateBy(run, allDoubts) }

// ownPivotState is how far the pivots have got if no lost database has sent anything.
func (tx *Tx) ownPivotState(run int64) (pivotState, error) { return tx.pivotStateBy(run, ownDoubts) }

func (tx *Tx) pivotStateBy(run int64, counted doubts) (pivotState, error) {
	tickets, err := db.Collect(tx.sql, sqlPivots, []any{run}, scanProgress)
	if err != nil {
		return beforePivot, err
	}
	if slices.ContainsFunc(tickets, stepProgress.isDone) {
		return pastPivot, nil
	}
	isReached, err := tx.anyMayHaveActed(tickets, counted)
	if isReached {
		return atPivot, err
	}
	return beforePivot, err
}

// anyMayHaveActed takes tickets that are not done. One that a relay has merely claimed has not acted, since the gate can still
// stop it.
func (tx *Tx) anyMayHaveActed(tickets []stepProgress, counted doubts) (mayHaveActed bool, err error) {
	for _, t := range tickets {
		switch t.child {
		case "":
			isInDoubt := t.inDoubt && (counted == allDoubts || t.hasOwnDoubt)
			mayHaveActed = isInDoubt && slices.Contains([]workflow.Status{workflow.InFlight, workflow.InDoubt}, t.forPlanner())
		case workflow.ChildRuns, workflow.ChildWaits:
			mayHaveActed, err = tx.childMayHaveActed(t.childID, counted)
		case workflow.ChildFailed:
			if t.forPlanner() == workflow.InDoubt {
				mayHaveActed, err = tx.childMayHaveActed(t.childID, counted)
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
	sqlForwardSteps     = selectProgress + ` AND s.undo = 0`
	sqlUnplannedInDoubt = `SELECT 1 FROM runs WHERE id = $1 AND unplanned_in_doubt = 1`
)

// childMayHaveActed is false for a child that has only slept, read, waited or been rejected so far.
func (tx *Tx) childMayHaveActed(id int64, counted doubts) (bool, error) {
	child, err := tx.Run(id)
	if err != nil {
		return false, err
	}
	if child.Iteration > 1 {
		return true, nil
	}
	definition, err := tx.WorkflowDefinition(child.digest)
	if err != nil {
		return false, err
	}
	signalled, err := tx.answeredSteps([]Run{child})
	if err != nil {
		return false, err
	}
	tickets, err := db.Collect(tx.sql, sqlForwardSteps, []any{id}, scanProgress)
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
	// A lost database can have got past an open ticket only if that one is in doubt.
	if counted == allDoubts && !slices.ContainsFunc(tickets, stepProgress.isOpen) {
		return tx.sql.Find(sqlUnplannedInDoubt, []any{id}, new(int64))
	}
	return tx.anyMayHaveActed(tickets, counted)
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
	waiting, err := db.Collect(tx.sql, sqlWaitingPivots, []any{r.ID}, db.ScanText)
	hasSignal := func(step string) bool { return slices.Contains(kept, stepNamed(definition, step).Signal) }
	return !slices.ContainsFunc(waiting, hasSignal), err
}
