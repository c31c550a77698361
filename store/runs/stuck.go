package runs

import (
	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// StuckRoot returns the topmost run of a tree that waits for an operator, has not passed its pivot, and that an act on this run could
// set going. Such a tree can still be cancelled, so an act by filter checks it for a later run. Otherwise it returns 0.
//
// A run that is queued under max-runs counts as waiting, since stuck runs may hold every place ahead of it.
func (tx *Tx) StuckRoot(run Run) (int64, error) {
	isBehindLimit := run.Queued && run.IsLimited
	return tx.stuckRoot(run, run.WaitsFor != "" || isBehindLimit)
}

const sqlRunOfForwardStep = selectRuns + ` WHERE r.id = (SELECT run_id FROM run_steps WHERE ticket_id = $1 AND undo = 0)`

// StuckRootOfStep is StuckRoot for the retry of a ticket. It is 0 for an undo, and for a ticket that is no step.
func (tx *Tx) StuckRootOfStep(t outbox.Ticket) (int64, error) {
	if !outbox.IsStepKey(t.Key) {
		return 0, nil
	}
	run, isForwardStep, err := db.First(tx.sql, sqlRunOfForwardStep, []any{t.ID}, scanRun)
	if err != nil {
		return 0, err
	}
	if !isForwardStep {
		return 0, nil
	}
	// An act clears waits_for until the next plan, so the ticket's own state counts too. That includes a ticket whose lookups are
	// spent, since its next lookup may lead to a send.
	ticketWaits := t.Status == outbox.StatusDead || t.Status == outbox.StatusReview
	return tx.stuckRoot(run, ticketWaits || run.WaitsFor != "")
}

func (tx *Tx) stuckRoot(run Run, waits bool) (int64, error) {
	goesForward := func(r Run) bool { return r.State == workflow.Running && !r.Cancelled }
	if !goesForward(run) {
		return 0, nil
	}
	ancestors, err := tx.lineage(run.ParentID)
	if err != nil {
		return 0, err
	}
	root := run
	if len(ancestors) > 0 {
		root = ancestors[len(ancestors)-1]
	}
	treeWaits := waits || root.WaitsFor != ""
	if !treeWaits || !goesForward(root) {
		return 0, nil
	}
	pivot, err := tx.pivotState(root.ID)
	if err != nil {
		return 0, err
	}
	if pivot == pastPivot {
		return 0, nil
	}
	return root.ID, nil
}
