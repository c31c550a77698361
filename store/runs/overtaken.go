package runs

import (
	"math"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// A run that on-end has started, such as a refund, does work that no later run takes over.
const followsAnEnd = `outbox.idempotency_key LIKE '` + form.EndPrefix + `:%'`

// Their second argument is that of hasLaterTicket.
const (
	isOvertaken = `r.state || '' = 'running' AND r.cancelled = 0 AND ` + mayOverlap + ` AND NOT ` + followsAnEnd + `
	AND (` + hasLaterTicket + ` OR ` + hasLaterPrunedRun + `)`
	sqlRunHasLaterRun = `SELECT 1 FROM runs AS r JOIN outbox ON outbox.id = r.id WHERE r.id = $1 AND ` + isOvertaken
)

// OvertakenRun returns the topmost run of a step if that goes forward although its aggregate has a later run of the workflow. Its
// customer may have tried again. Otherwise it returns 0.
func (tx *Tx) OvertakenRun(step outbox.Ticket) (int64, error) {
	if !outbox.IsStepKey(step.Key) {
		return 0, nil
	}
	run, _, err := db.First(tx.sql, sqlRunOfOne, []any{step.ID}, scanRun)
	if err != nil {
		return 0, err
	}
	return tx.OvertakenRoot(run)
}

// OvertakenRoot is OvertakenRun for any run of a tree.
func (tx *Tx) OvertakenRoot(run Run) (int64, error) {
	ancestors, err := tx.lineage(run.ParentID)
	if err != nil {
		return 0, err
	}
	if len(ancestors) > 0 {
		run = ancestors[len(ancestors)-1]
	}
	isOvertaken, err := tx.sql.Find(sqlRunHasLaterRun, []any{run.ID, int64(math.MaxInt64)}, new(int64))
	if !isOvertaken {
		return 0, err
	}
	return run.ID, err
}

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
