package runs

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// An operator, a ticket, a deadline or the end of an order may cancel a run. tree.go passes that on to the run's descendants.

func (tx *Tx) refusalOfConfirmation(r Run, a RunAction) (string, error) {
	refusal, err := tx.refusalOfCancel(r, a.NotSent)
	if err != nil {
		return "", err
	}
	if refusal != "" || a.DoneSteps == nil {
		return refusal, nil
	}
	hasMoreDone, err := tx.hasMoreDone(r, a.DoneSteps)
	if hasMoreDone {
		return MoreDone, err
	}
	return "", err
}

// refusalOfCancel keeps a request that is merely repeated from answering a question of the rollback.
func (tx *Tx) refusalOfCancel(r Run, notSent string) (string, error) {
	doubted := r.doubtedStep()
	switch {
	case notSent != "" && notSent != doubted:
		return "other_step", nil
	case r.WaitsFor == workflow.WaitsLostRow:
		return tx.refusalOfLoss(r, notSent)
	case notSent != "":
		return "", nil
	case doubted != "":
		return "maybe_sent", nil
	case r.awaitsDecision():
		return "asks", nil
	case r.State == workflow.RollingBack && r.held:
		return "", nil
	case r.State == workflow.RollingBack:
		return tx.refusalOfCallOff(r)
	case r.Cancelled:
		return "ending", nil
	}
	pivot, err := tx.ownPivotState(r.ID)
	if err != nil {
		return "", err
	}
	if pivot == atPivot {
		return "pivot_open", nil
	}
	return "", nil
}

const sqlStepsToRepeat = `SELECT outbox.id FROM ` + withTickets + ` WHERE s.run_id` + inList + ` AND s.undo = 0
	AND outbox.status || '' IN ('pending', 'processing') AND ` + outbox.StepIsInDoubt + ` ORDER BY outbox.id`

// refusalOfCallOff lets an operator cancel a run that a failure or a deadline has stopped, if its rollback would otherwise repeat
// a step that it can't take back.
func (tx *Tx) refusalOfCallOff(r Run) (string, error) {
	_, isCalledOff, err := tx.howCancelled(r.ID)
	if err != nil {
		return "", err
	}
	if isCalledOff {
		return "rolling_back", nil
	}
	tree, err := tx.unfinishedTree(r)
	if err != nil {
		return "", err
	}
	tickets, err := db.Collect(tx.sql, sqlStepsToRepeat, []any{db.IDList(tree)}, db.ScanID)
	if err != nil {
		return "", err
	}
	steps, err := db.Map(tx.sql, tickets, tx.stepOf)
	if !slices.ContainsFunc(steps, ticketStep.isIrreversible) {
		return "rolling_back", err
	}
	return "", err
}

// doubtedStep returns the step whose tickets a rollback can't make, or "". A rollback makes those only of a step that a lost
// database may have sent. A step that has lost its row is in doubt too.
func (r Run) doubtedStep() string {
	if r.WaitsFor == workflow.WaitsLostRow {
		return r.WaitsStep
	}
	lacksTickets := r.WaitsFor.IsOfExpression() || r.WaitsFor == workflow.WaitsNoEffect || r.WaitsFor == workflow.WaitsKeyTaken
	cannotPlanStep := lacksTickets && !r.WaitsUndo
	isStopping := r.State == workflow.RollingBack || r.Cancelled
	if !isStopping || !cannotPlanStep {
		return ""
	}
	return r.WaitsStep
}

const (
	goOn       = `UPDATE runs SET due = 1, version = version + 1, continued = max(continued, held), held = 0, plan_crashes = 0, waits_for = ''`
	byOperator = `, cancelled = 1, order_cancelled = 0, cancelled_by = ''`

	sqlCallOff    = goOn + `, called_off = 1 WHERE id = $1`
	sqlNotSent    = goOn + `, unplanned_in_doubt = 0 WHERE id = $1`
	sqlCancel     = goOn + byOperator + `, state = 'rolling_back' WHERE id = $1`
	sqlEnd        = goOn + byOperator + `, state = 'running' WHERE id = $1`
	sqlKeepCancel = goOn + `, order_cancelled = 1, cancelled_by = '` + keptForOperator + `' WHERE id = $1`
)

func (tx *Tx) cancel(r Run, a RunAction) error {
	if r.WaitsFor == workflow.WaitsLostRow {
		return tx.cancelWithoutStep(r)
	}
	if a.NotSent != "" {
		return tx.goOn(r, sqlNotSent)
	}
	cause := stopCause{isOperator: true, previewedAt: a.PreviewedAt}
	hasSeenNothing := a.DoneSteps == nil && a.PreviewedAt == 0
	if hasSeenNothing && r.State == workflow.Running {
		cause.previewedAt = longAgo
	}
	pivot, err := tx.pivotState(r.ID)
	if err != nil {
		return err
	}
	if r.State == workflow.Running && pivot == atPivot { // refusalOfCancel has found no doubt but a restore's
		return tx.keepCancel(r, cause)
	}
	return tx.cancelAsItStands(r, cause)
}

// keepCancel has an operator's cancellation await the outcome of a pivot, as that of a ticket does. It ends the hold of the run and
// its descendants, so that the pivot is looked up. The gate sends nothing meanwhile.
func (tx *Tx) keepCancel(r Run, cause stopCause) error {
	if err := tx.markDoneBeforeCancel(r.ID, cause); err != nil {
		return err
	}
	if err := tx.goOn(r, sqlKeepCancel); err != nil {
		return err
	}
	tree, err := tx.unfinishedTree(r)
	if err != nil {
		return err
	}
	return tx.release(tree)
}

func (tx *Tx) cancelAsItStands(r Run, cause stopCause) error {
	if r.State == workflow.RollingBack { // it keeps its cause
		if err := tx.cancelDuringRollback(r.ID, cause); err != nil {
			return err
		}
		return tx.stop(r, sqlCallOff, cause)
	}
	pivot, err := tx.pivotState(r.ID)
	if err != nil {
		return err
	}
	if pivot == pastPivot {
		return tx.stop(r, sqlEnd, cause)
	}
	return tx.stop(r, sqlCancel, cause)
}

// stop is goOn for an act that also stops the run's descendants.
func (tx *Tx) stop(r Run, statement string, cause stopCause) error {
	if err := tx.markDoneBeforeCancel(r.ID, cause); err != nil {
		return err
	}
	if err := tx.goOn(r, statement); err != nil {
		return err
	}
	if !r.isInTree {
		return nil
	}
	return tx.stopDescendants([]int64{r.ID}, cause)
}

// The values of runs.cancelled_by.
const (
	byOrder     = ""
	byTicket    = "ticket"
	byDeadline  = "deadline"
	byParent    = "parent"
	byExclusive = "exclusive"

	// An operator's cancellation awaits the outcome of the run's pivot. Or it was by a filter, has found the run past its pivot,
	// and is kept for the next run of its chain. No cancelled run has this value.
	keptForOperator = "filter"
)

// None of these acknowledges a step or ends the hold after a restore, since no operator has looked at the run.
const (
	requestCancel    = `UPDATE runs SET ` + replan + `, order_cancelled = 1`
	ifGoingForward   = ` WHERE id = $1 AND state || '' = 'running' AND cancelled = 0`
	sqlRequestCancel = requestCancel + `, cancelled_by = $2` + ifGoingForward
	sqlCancelAtOnce  = requestCancel + `, cancelled_by = $2, cancelled = 1, state = 'rolling_back'` + ifGoingForward
	// A deadline is left to the next plan, since all steps may have ended.
	sqlPassDeadlines = requestCancel + `, cancelled_by = '` + byDeadline + `' WHERE id` + inList + ifForward + ` AND order_cancelled = 0`

	// MayBeCancelled selects the rows of runs that CancelWithOrder takes.
	MayBeCancelled = `runs.state || '' = 'running' AND runs.cancelled = 0 AND (runs.order_cancelled = 0 OR runs.cancelled_by = '` + byDeadline + `')`
)

// CancelWithOrder cancels a run whose order has ended.
func CancelWithOrder(tx *Tx, run int64) error {
	pivot, err := tx.pivotState(run)
	if err != nil {
		return err
	}
	return tx.requestCancel(run, pivot == beforePivot, byOrder, stopCause{})
}

// requestCancel is for a sender that can't be asked to try again. So at a pivot in flight or in doubt the planner keeps the
// request until the outcome is known. A run past its pivot goes on, and hands the request to its next run.
func (tx *Tx) requestCancel(run int64, atOnce bool, by string, cause stopCause) error {
	outbox.MadeDue(tx.outbox)
	if !atOnce {
		return tx.sql.Do(sqlRequestCancel, run, by)
	}
	if err := tx.markDoneBeforeCancel(run, cause); err != nil {
		return err
	}
	if err := tx.sql.Do(sqlCancelAtOnce, run, by); err != nil {
		return err
	}
	return tx.stopChildrenOf(run, cause)
}

const (
	sqlAnyPastPivot = `SELECT 1 FROM runs WHERE id` + inList + ` AND state || '' = 'running' AND cancelled = 0 AND ` + isPastPivot + ` LIMIT 1`
	sqlEndChain     = requestCancel + `, cancelled_by = '` + keptForOperator + `' WHERE id = $1 AND ` + MayBeCancelled + ` AND ` + isPastPivot
)

// isSpared reports whether a cancellation by filter lets a run finish, since that is past its pivot. The descendants of such a run
// are spared too, since it can't finish without them, unless the filter names their own workflow.
func (tx *Tx) isSpared(r Run, a RunAction) (bool, error) {
	if !r.GoesForward() {
		return false, nil
	}
	ancestors, err := tx.lineage(r.ParentID)
	if err != nil {
		return false, err
	}
	ids := []int64{r.ID}
	for _, ancestor := range ancestors {
		if !a.ByWorkflow {
			ids = append(ids, ancestor.ID)
		}
	}
	return tx.sql.Find(sqlAnyPastPivot, []any{db.IDList(ids)}, new(int64))
}

// endChain has the next run start cancelled, if r is past its own pivot. It reports whether that changes anything.
func (tx *Tx) endChain(r Run, who string) (bool, error) {
	definition, err := tx.WorkflowDefinition(r.digest)
	if err != nil {
		return false, err
	}
	if definition.Again == "" {
		return false, nil
	}
	ended, err := tx.sql.Exec(sqlEndChain, r.ID)
	if err != nil {
		return false, err
	}
	if ended == 0 {
		return false, nil
	}
	outbox.MadeDue(tx.outbox)
	return true, outbox.LogAs(tx.outbox, who, outbox.LogRunCancelled, "run "+decimal(r.ID), "it finishes, and its chain ends")
}

// A run goes on between the preview of its cancellation and the confirmation. So the confirmation lists the steps that the preview
// has shown as done, and only those are taken as seen.

const sqlDoneSteps = `SELECT CASE WHEN s.run_id = $2 THEN '' ELSE (SELECT workflow FROM runs WHERE id = s.run_id) || '/' END || s.step, count(*)
	FROM run_steps AS s WHERE s.run_id` + inList + ` AND s.undo = 0 AND (s.child || '' IN ('left_steps', 'failed') OR ` + isDoneStep + `) GROUP BY 1
	UNION ALL SELECT workflow || '/+again', CAST(sum(iteration - 1) AS BIGINT) FROM runs WHERE id` + inList + ` AND id <> $2 AND iteration > 1 GROUP BY 1
	ORDER BY 1`

type doneStep struct {
	name    string
	tickets int
}

// String leaves out a count of 1.
func (s doneStep) String() string {
	if s.tickets == 1 {
		return s.name
	}
	return fmt.Sprintf("%s:%d", s.name, s.tickets)
}

func (tx *Tx) doneSteps(r Run) ([]doneStep, error) {
	tree, err := tx.unfinishedTree(r)
	if err != nil {
		return nil, err
	}
	return db.Collect(tx.sql, sqlDoneSteps, []any{db.IDList(tree), r.ID}, func(scan func(...any) error, s *doneStep) error {
		return scan(&s.name, &s.tickets)
	})
}

// DoneSteps lists the done steps of a run for RunAction.DoneSteps, and never returns nil for them. An entry is like "charge", or
// "pack:3" for three elements. The step of an unfinished descendant has its workflow in front, as in "fulfil/pack",
// and "bill/+again:2" stands for two ended runs of its chain.
func (tx *Tx) DoneSteps(r Run) ([]string, error) {
	steps, err := tx.doneSteps(r)
	list := []string{}
	for _, s := range steps {
		list = append(list, s.String())
	}
	return list, err
}

// hasMoreDone reports whether a run has got further than a list of DoneSteps says.
func (tx *Tx) hasMoreDone(r Run, list []string) (bool, error) {
	shown := map[string]int{}
	for _, entry := range list {
		name, count, hasCount := strings.Cut(strings.TrimSpace(entry), ":")
		if !hasCount {
			count = "1"
		}
		tickets, err := strconv.Atoi(count)
		if err != nil || tickets < 1 {
			return false, db.Refuse(`a done step is written like "charge", or like "pack:3" for three elements, and not like %.60q`, entry)
		}
		shown[name] = tickets
	}
	steps, err := tx.doneSteps(r)
	for _, s := range steps {
		if s.tickets > shown[s.name] {
			return true, err
		}
	}
	return false, err
}
