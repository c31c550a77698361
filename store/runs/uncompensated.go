package runs

import (
	"comanda/schema/workflow"
	"comanda/store/db"
)

// A run that ends with steps left done may wait as workflow.WaitsUncompensated. The planner decides that by run_steps.known, which
// marks the outcomes that are no news: a step was done before its run was cancelled, or an operator has seen it.

const (
	markKnown = `UPDATE run_steps AS s SET known = 1 WHERE undo = 0 AND known = 0`

	// A cancellation by the ticket $2 counts from its commit, or from its not_before. PostgreSQL numbers that ticket a little
	// later, so there the time counts too.
	endedAfterTicket = `coalesce((SELECT outbox.processed_at >= c.not_before
		AND (outbox.ended_seq > c.seq /*SQLite*/ /*PostgreSQL OR outbox.processed_at > c.created_at*/) FROM outbox AS c WHERE c.id = $2), FALSE)`
	// A child's ticket is done from the child's start.
	stepEndedAt       = `coalesce((SELECT ended_at FROM runs WHERE id = s.child_id), (SELECT processed_at FROM outbox WHERE id = s.ticket_id))`
	endedAfterPreview = `coalesce(` + stepEndedAt + ` > nullif(CAST($3 AS BIGINT), 0), FALSE)`
	// An unfinished child is cancelled too, and then answers for its own steps.
	markDoneBefore = markKnown + ` AND pivot = 0 AND (s.child || '' IN ('running', 'waiting')
		OR (SELECT ` + hasHappened + ` AND NOT ` + endedAfterTicket + ` AND NOT ` + endedAfterPreview + `
			FROM outbox WHERE outbox.id = s.ticket_id))`

	ifUncancelled               = ` AND ended_at IS NULL AND cancelled = 0 AND cancelled_late = 0`
	sqlDoneBeforeCancel         = markDoneBefore + ` AND run_id = (SELECT id FROM runs WHERE id = $1` + ifUncancelled + `)`
	sqlChildrenDoneBeforeCancel = markDoneBefore + ` AND run_id IN (SELECT id` + ofParents + ifUncancelled + `)`

	cancelLate            = `UPDATE runs SET cancelled_late = 1, due = 1, version = version + 1 WHERE state || '' = 'rolling_back'` + ifUncancelled
	sqlCancelLate         = cancelLate + ` AND id = $1`
	sqlCancelChildrenLate = cancelLate + ` AND parent_id` + inList
)

// markDoneBeforeCancel must precede the statement that stops the run. It does nothing to a run that was cancelled earlier.
func (tx *Tx) markDoneBeforeCancel(run int64, cause stopCause) error {
	return tx.sql.Do(sqlDoneBeforeCancel, run, cause.ticket, cause.previewedAt)
}

// cancelDuringRollback leaves the run its cause. Only a step that turns out done from now on is reported.
func (tx *Tx) cancelDuringRollback(run int64, cause stopCause) error {
	if err := tx.markDoneBeforeCancel(run, cause); err != nil {
		return err
	}
	return tx.sql.Do(sqlCancelLate, run)
}

// coversLateSteps is that field of workflow.Parent, for the child that a ticket has started.
func (tx *Tx) coversLateSteps(ticket int64, definitions definitionCache) (bool, error) {
	// A cancelled run without an undo either completes or counts as failed, so its own parent compensates it or asks.
	isPassedUp := true
	for level := range workflow.MaxDepth {
		above, isStep, err := tx.stepAbove(ticket)
		if err != nil {
			return false, err
		}
		if !isStep {
			break
		}
		step, err := definitions.step(tx, above.digest, above.name)
		if err != nil {
			return false, err
		}
		isCompensated := level > 0 && isPassedUp && above.isStopping && step.Undo != ""
		if isCompensated || definitions[above.digest].PrecedesPivot(above.name) {
			return true, nil
		}
		isPassedUp = isPassedUp && above.isStopping && !step.Optional && !definitions[above.digest].HasUndo()
		ticket = above.ticket
	}
	return false, nil
}

const (
	isDoneStep = `(SELECT ` + hasHappened + ` FROM outbox WHERE outbox.id = coalesce(s.ticket_id, s.kept_ticket))`
	// Only a run that goes forward after a rollback needs its failures marked. In any other, one may still turn out done.
	sqlFailuresSeen = markKnown + ` AND run_id = $1 AND (passed || '' IN ('timed_out', 'discarded') OR child_decision = 'discarded'
		OR (SELECT status = 'discarded' FROM outbox WHERE outbox.id = s.ticket_id))`
	sqlDoneSeen        = markKnown + ` AND run_id` + inList + ` AND ` + isDoneStep
	sqlFailedChildSeen = markKnown + ` AND run_id = $1 AND (step = $2 AND item = $3 OR pivot = 1 AND ` + isDoneStep + `)`

	sqlUncompensatedChildren = `SELECT child_id FROM run_steps WHERE run_id = $1 AND step = $2 AND undo = 0
	AND (SELECT waits_for FROM runs WHERE id = child_id) = '` + string(workflow.WaitsUncompensated) + `' ORDER BY item`
)

const sqlAlertForChild = `UPDATE runs SET version = version + 1, waits_for = '` + string(workflow.WaitsUncompensated) + `', waits_item = 0,
	waits_step = (SELECT min(s.step) FROM run_steps AS s WHERE s.run_id = runs.id AND s.pivot = 1 AND ` + isDoneStep + `)
	WHERE id = (SELECT child_id FROM run_steps WHERE ` + isTheStep + `) AND state || '' = 'failed' AND waits_for = ''
		AND (SELECT 1 FROM run_steps AS s WHERE s.run_id = runs.id AND s.pivot = 1 AND ` + isDoneStep + ` LIMIT 1) IS NOT NULL`

// A kept step has no ticket. A success whose ticket has not ended has no time yet, and may have come after the preview.
const sqlAcknowledgePreviewed = sqlAcknowledge + ` AND (s.ticket_id IS NULL OR ` + stepEndedAt + ` <= CAST($2 AS BIGINT))`

// markInBulk is markSeen for an act on several runs. The preview of a cancellation has named the steps that were done by then. A child
// that has failed past its pivot has left the question to its parent, and must ask by itself if that was answered in bulk.
func (tx *Tx) markInBulk(r Run, a RunAction) error {
	if a.Do == RunCancel && a.PreviewedAt != 0 && r.GoesForward() {
		tree, err := tx.unfinishedTree(r)
		if err != nil {
			return err
		}
		return tx.sql.Do(sqlAcknowledgePreviewed, db.IDList(tree), a.PreviewedAt)
	}
	if a.Do != RunContinue || r.WaitsFor != workflow.WaitsChildFailed {
		return nil
	}
	return tx.sql.Do(sqlAlertForChild, r.ID, r.WaitsStep, r.WaitsItem)
}

// markSeen precedes an operator's act on a single run. It marks the steps that the run's question or the act's preview has named.
func (tx *Tx) markSeen(r Run, a RunAction) error {
	isAnswer := a.Do == RunContinue || a.Do == RunEnd
	switch {
	case a.DoneSteps != nil && r.GoesForward():
		tree, err := tx.unfinishedTree(r)
		if err != nil {
			return err
		}
		return tx.sql.ExecAll([]string{sqlDoneSeen, sqlAcknowledge}, db.IDList(tree))
	case isAnswer && r.WaitsFor == workflow.WaitsChildFailed:
		return tx.sql.Do(sqlFailedChildSeen, r.ID, r.WaitsStep, r.WaitsItem)
	case isAnswer && r.awaitsDecision():
		return tx.markDecided(r, a.Do)
	}
	return nil
}

// markDecided is markSeen for the question about a step that can't be undone. That covers the step's children too.
func (tx *Tx) markDecided(r Run, do string) error {
	if do == RunContinue && r.WaitsFor == workflow.WaitsLatePivot {
		if err := tx.sql.Do(sqlFailuresSeen, r.ID); err != nil {
			return err
		}
	}
	children, err := db.Collect(tx.sql, sqlUncompensatedChildren, []any{r.ID, r.WaitsStep}, db.ScanID)
	if err != nil {
		return err
	}
	if err := tx.dismiss(children...); err != nil {
		return err
	}
	return tx.sql.Do(sqlDoneSeen, db.IDList([]int64{r.ID}))
}

// The run does not become due, since a failed or completed one is never planned again.
const sqlDismiss = `UPDATE runs SET waits_for = '', dismissed = 1, version = version + 1 WHERE id` + inList

func (tx *Tx) dismiss(runs ...int64) error {
	return tx.sql.ExecAll([]string{sqlDoneSeen, sqlLostChildSeen, sqlDismiss}, db.IDList(runs))
}

// StaysDone names the steps that the run has left done and not compensated. It is empty while the run goes on, and if the run has
// completed and needs no operator.
func (s RunStory) StaysDone() []string {
	isSuccess := s.State == workflow.Completed && s.WaitsFor == ""
	if !s.State.Ended() || isSuccess {
		return nil
	}
	var tickets []workflow.Ticket
	for _, row := range s.Steps {
		tickets = append(tickets, workflow.Ticket{Ref: row.Ref, Status: row.Status, Child: row.Child})
	}
	return s.Definition.StaysDone(tickets)
}
