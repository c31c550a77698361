package runs

import (
	"cmp"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// StepGate is what a run says to a send of one of its tickets. The zero value lets it go.
type StepGate struct {
	Held         bool // the run waits for a person after a restore, or its tree does for a lost row or a late success
	Stopped      bool // the run no longer wants the ticket. A send in doubt may still be repeated, to learn its outcome
	NoRepeat     bool // with Stopped: not even that
	PastDeadline bool // so its next plan is likely to withdraw the ticket

	CancelIsDue bool // a cancellation of its run, its chain or an ancestor is committed, and has yet to stop the run
	// CancelAwaitsPivot is for a ticket of a pivot, or for any ticket if only a lost database may have begun the pivot. A
	// cancellation is kept until the open tickets of the pivot have ended, and would lapse with the pivot's success.
	CancelAwaitsPivot bool
	// Irreversible says that its run is cancelled or past its deadline, and that the step is required, has no undo and is no pivot.
	Irreversible bool
	CalledOff    bool // with Irreversible: by a ticket, an operator or an order, and not merely by a deadline or a failure

	PayloadIsStale bool // a refresh has changed its expression, so it may go out only to repeat a send in doubt

	LacksPlace bool // its run or an ancestor has freed its place under max-runs, and has not got one again

	// AwaitsBeside is for the undo of a child, beside which a request that can't be undone is open, or is done and no operator has
	// seen it. It allows only the repeat of a send in doubt.
	AwaitsBeside bool

	runToPlan  int64 // see Tx.ReplanForGate
	awaitedRun int64 // that has that open request
}

const (
	isEnding = `(r.cancelled = 1 AND r.state IN ('running', 'failed'))`
	// For a list of three SQLite would build a temporary table at every send.
	isStopped = `(` + isEnding + ` OR s.undo = 0 AND (r.state IN ('rolling_back', 'rolled_back') OR r.state = 'cancelled'))`
	// A pivot that has a ticket may turn out done, which stops every undo.
	isUndoAtPivot = `(s.undo = 1 AND (SELECT 1 FROM run_steps AS p WHERE p.run_id = s.run_id AND p.pivot = 1 LIMIT 1) IS NOT NULL)`
	isUndoOfChild = `(s.undo = 1 AND r.parent_id IS NOT NULL)`
	// The next plan decides on this cancellation. That of a deadline is PastDeadline.
	keepsCancel   = `(r.order_cancelled = 1 AND r.cancelled = 0 AND r.state = 'running' AND r.cancelled_by <> '` + byDeadline + `')`
	hasKeptCancel = `(s.undo = 0 AND ` + keepsCancel + `)`
	lacksPlace    = `(r.queue_place <> 0 AND r.cancelled = 0 AND r.state = 'running')`
	// deadlineAt is 0 for one that has fired, and NULL without one.
	deadlineAt   = `CASE r.cancelled_by WHEN '` + byDeadline + `' THEN 0 ELSE (SELECT t.due_at FROM run_timers AS t WHERE t.run_id = r.id AND t.step = '') END`
	sqlStepFacts = `SELECT r.held = 1 OR ` + treeHasLostRow + `, ` + undoesLostStep + `,
	` + isStopped + `, ` + isUndoAtPivot + `, CASE s.undo WHEN 0 THEN ` + deadlineAt + ` END,
	CASE WHEN s.undo = 0 AND r.deadline_above = 1 THEN r.parent_id ELSE 0 END, s.undo = 0 AND ` + outbox.AnyCancellationIsDue + `, r.id,
	s.stale_payload = 1, ` + hasKeptCancel + `, s.undo = 0 AND ` + treeKeepsDone + `, s.pivot = 1, ` + lacksPlace + `, ` + isUndoOfChild + `
	FROM run_steps AS s JOIN runs AS r ON r.id = s.run_id WHERE s.ticket_id = $1`

	// runMayHoldStep is for the rows r of runs and s of run_steps. Unless it is true, only a stale payload, a deadline or a due
	// cancellation makes AskStepGate hold the step.
	runMayHoldStep = `(r.held = 1 OR r.deadline_above = 1 OR r.queue_place <> 0 OR ` + isStopped + ` OR ` + isUndoAtPivot + ` OR ` + hasKeptCancel + `
		OR ` + treeHasLostRow + ` OR ` + undoesLostStep + ` OR ` + treeKeepsDone + ` OR ` + isUndoOfChild + `)`

	// StepIsHeld selects the rows of outbox for which AskStepGate may not return the zero value. $2 is the current time.
	StepIsHeld = `coalesce((SELECT s.stale_payload = 1 OR ` + outbox.AnyCancellationIsDue + ` OR (SELECT ` + runMayHoldStep + `
		OR ` + deadlineAt + ` <= CASE outbox.status WHEN 'processing' THEN $2 ELSE 9223372036854775807 END FROM runs AS r WHERE r.id = s.run_id)
	FROM run_steps AS s WHERE s.ticket_id = outbox.id), FALSE)`
)

// AskStepGate is called in the transaction that begins a send. It costs a ticket that is no step nothing.
func (tx *Tx) AskStepGate(t outbox.Ticket) (gate StepGate, err error) {
	if !outbox.IsStepKey(t.Key) {
		return gate, nil
	}
	var undoesLoss, undoAtPivot, anyCancelIsDue, cancelIsKept, keepsDone, isPivot, undoesChild bool
	var deadlineAt *int64
	var parent int64 // 0 unless an ancestor can hold the step
	var run int64
	facts := []any{&gate.Held, &undoesLoss, &gate.Stopped, &undoAtPivot, &deadlineAt, &parent, &anyCancelIsDue, &run,
		&gate.PayloadIsStale, &cancelIsKept, &keepsDone, &isPivot, &gate.LacksPlace, &undoesChild}
	if _, err := tx.sql.Find(sqlStepFacts, []any{t.ID, tx.sql.Now()}, facts...); err != nil {
		return gate, err
	}
	if undoesLoss {
		return StepGate{Held: gate.Held, Stopped: true, NoRepeat: true}, nil
	}
	if undoesChild && !gate.Stopped {
		if err := tx.askBeside(&gate, run); err != nil {
			return gate, err
		}
	}
	if keepsDone && !gate.Stopped {
		gate.runToPlan, err = tx.rerunWithLateSuccess(run, t.ID)
		if err != nil {
			return gate, err
		}
		gate.Held = gate.Held || gate.runToPlan != 0
	}
	if anyCancelIsDue {
		gate.CancelIsDue, err = tx.cancelIsDue(run)
		if err != nil {
			return gate, err
		}
	}
	if cancelIsKept { // once a pivot's doubt has ended, its next send may be quicker than the planner
		pivot, err := tx.pivotState(run)
		if err != nil {
			return gate, err
		}
		ownPivot, err := tx.ownPivotState(run)
		if err != nil {
			return gate, err
		}
		gate.CancelIsDue = gate.CancelIsDue || pivot < atPivot
		gate.CancelAwaitsPivot = pivot == atPivot && (isPivot || ownPivot == beforePivot)
	}
	above, err := tx.askAncestors(parent)
	if err != nil {
		return gate, err
	}
	gate.CancelIsDue = gate.CancelIsDue || above.cancels
	gate.CancelAwaitsPivot = gate.CancelAwaitsPivot || above.awaitsPivot
	gate.LacksPlace = gate.LacksPlace || above.lacksPlace
	gate.runToPlan = cmp.Or(gate.runToPlan, above.run)
	isOverdue := above.isOverdue || (deadlineAt != nil && *deadlineAt <= tx.sql.Now())
	if !gate.Stopped && !undoAtPivot && !isOverdue {
		return gate, nil
	}
	step, err := tx.stepOf(t.ID)
	if err != nil {
		return gate, err
	}
	if isOverdue && !gate.Stopped { // after downtime the lanes may be quicker than the planner
		areHeld, err := tx.timersAreHeld()
		gate.PastDeadline = !areHeld && !step.runIsPastPivot
		gate.Irreversible = gate.PastDeadline && step.isIrreversible()
		return gate, err
	}
	if undoAtPivot && step.runIsPastPivot {
		return StepGate{Held: gate.Held, Stopped: true, NoRepeat: true}, nil
	}
	if step.Optional && step.Undo == "" { // the planner abandons it if it is at-least-once
		delivery, err := tx.outbox.DeliveryOf(t)
		gate.NoRepeat = delivery == outbox.AtLeastOnce
		return gate, err
	}
	if step.isIrreversible() {
		gate.Irreversible, gate.CalledOff, err = tx.howCancelled(run)
	}
	return gate, err
}

// cancelDueWaitMS matters only if the cancellation is discarded or deleted, since its dispatch releases the steps. With a shorter
// wait, held steps would use up their effect's rate.
const cancelDueWaitMS = 60_000

// ReplanForGate makes the run due whose next plan decides on a held step, since the step's own ticket would not reach that run. It
// is a rerun that must ask about a late success, a child that must ask about a step beside it, or an ancestor that must stop or queue again.
func (tx *Tx) ReplanForGate(gate StepGate) error {
	if gate.runToPlan == 0 {
		return nil
	}
	outbox.MadeDue(tx.outbox)
	return tx.sql.Do(sqlWakeParent, gate.runToPlan)
}

// HoldStep gives up the claim of a step that its run does not let go. It stays pending until a plan withdraws it, or a
// person has its run go on. False means that the claim was lost.
func (tx *Tx) HoldStep(token string, ticket int64, gate StepGate) (bool, error) {
	if gate.CancelIsDue && !gate.Held {
		reason := outbox.NewReason("it waits until a relay has handled the cancellation of its run", outbox.CauseRunHolds, "kind", "cancellation")
		return tx.outbox.Requeue(token, ticket, outbox.Requeue{WaitMS: cancelDueWaitMS}.For(reason))
	}
	if gate.AwaitsBeside && !gate.Held && !gate.PayloadIsStale {
		return tx.holdUndo(token, ticket, gate.awaitedRun)
	}
	reason := outbox.NewReason("its run no longer wants it", outbox.CauseRunHolds, "kind", "stopped")
	switch {
	case gate.Held:
		reason = outbox.NewReason("its run needs attention: continue or cancel it", outbox.CauseRunHolds, "kind", "restored")
	case gate.PayloadIsStale && !gate.Stopped:
		reason = outbox.NewReason("it waits until its payload is rebuilt after a refresh", outbox.CauseRunHolds, "kind", "refresh")
		if err := tx.sql.Do(sqlRunIsDue, ticket); err != nil {
			return false, err
		}
	case gate.LacksPlace && !gate.Stopped:
		reason = outbox.NewReason("its run waits for a place under max-runs", outbox.CauseRunHolds, "kind", "queue")
	}
	return outbox.HoldStep(tx.outbox, token, ticket, reason)
}

// ancestorHold is why the ancestors of a child hold its new sends. The zero value lets them go.
type ancestorHold struct {
	isOverdue  bool
	cancels    bool // it has kept a cancellation for a pivot of which nothing has happened after all
	lacksPlace bool
	run        int64 // the ancestor

	awaitsPivot bool // a cancellation or a deadline has found it at a pivot that only a lost database may have reached
}

const sqlAncestorHold = `SELECT coalesce(` + deadlineAt + ` <= $2, FALSE), ` + keepsCancel + `, ` + lacksPlace + `,
	CASE deadline_above WHEN 1 THEN parent_id ELSE 0 END FROM runs AS r WHERE id = $1`

// askAncestors goes up from a child's parent. A pivot that a run on the way has reached shields the child from a deadline and from a
// cancellation.
func (tx *Tx) askAncestors(run int64) (first ancestorHold, err error) {
	var path []int64
	for run != 0 && len(path) < workflow.MaxDepth {
		path = append(path, run)
		hold := ancestorHold{run: run}
		_, err := tx.sql.Find(sqlAncestorHold, []any{run, tx.sql.Now()}, &hold.isOverdue, &hold.cancels, &hold.lacksPlace, &run)
		if err != nil {
			return ancestorHold{}, err
		}
		if hold.isOverdue || hold.cancels {
			pivots, err := db.Map(tx.sql, path, tx.pivotState)
			if err != nil {
				return ancestorHold{}, err
			}
			if slices.Max(pivots) == beforePivot {
				return hold, nil
			}
			pivots, err = db.Map(tx.sql, path, tx.ownPivotState)
			if err != nil {
				return ancestorHold{}, err
			}
			first.awaitsPivot = first.awaitsPivot || slices.Max(pivots) == beforePivot
		}
		if hold.lacksPlace && first.run == 0 {
			first.lacksPlace = true
			first.run = hold.run
		}
	}
	return first, nil
}

// The gate and a plan's transaction both ask about the cancellations of a run and of its ancestors.

// cancelIsDue is StepGate.CancelIsDue.
func (tx *Tx) cancelIsDue(run int64) (bool, error) {
	lineage, err := tx.lineage(run)
	if err != nil {
		return false, err
	}
	var ranges []keyRange
	for _, r := range lineage {
		keys, err := tx.cancellationKeys(r)
		if err != nil {
			return false, err
		}
		ranges = append(ranges, keys...)
	}
	return tx.hasOpenCancellation(ranges, tx.sql.Now())
}

func (tx *Tx) hasOpenCancellation(ranges []keyRange, dueBy int64) (bool, error) {
	found, err := db.Map(tx.sql, ranges, func(keys keyRange) (bool, error) {
		return outbox.HasOpenCancellation(tx.outbox, keys.low, keys.high, dueBy)
	})
	return slices.Contains(found, true), err
}

// A cancellation that finds its run rolling back already leaves only one of these traces.
const sqlIsCalledOff = `SELECT 1 FROM runs WHERE id = $1 AND (called_off = 1 OR (SELECT 1 FROM run_signals WHERE run_key = $2 AND name = ''
	AND (SELECT status FROM outbox WHERE id = ticket_id) = 'done' LIMIT 1) IS NOT NULL)`

// howCancelled is for a run that has stopped. isCalledOff is StepGate.CalledOff.
func (tx *Tx) howCancelled(run int64) (isCancelled, isCalledOff bool, err error) {
	lineage, err := tx.lineage(run)
	if err != nil {
		return false, false, err
	}
	for _, r := range lineage {
		hasTrace, err := tx.sql.Find(sqlIsCalledOff, []any{r.ID, r.Key}, new(int64))
		if err != nil {
			return false, false, err
		}
		isAutomatic := r.CancelledBy == byDeadline || r.CancelledBy == byParent
		if hasTrace || (r.Cancelled && !isAutomatic) {
			return true, true, nil
		}
		isCancelled = isCancelled || r.Cancelled
	}
	return isCancelled, false, nil
}

const sqlOperatorAwaitsPivot = `SELECT 1 FROM runs WHERE id = $1 AND cancelled_by = '` + keptForOperator + `' AND NOT ` + isPastPivot

// CancellationAwaits reports whether a run's cancellation is committed, and no plan has acted on it yet. For a run that has not
// started, it needs only the Key.
func (tx *Tx) CancellationAwaits(r Run) (bool, error) {
	kept, err := tx.keptNames(r.Key)
	if err != nil {
		return false, err
	}
	if slices.Contains(kept, cancellation) {
		return true, nil
	}
	isKept, err := tx.sql.Find(sqlOperatorAwaitsPivot, []any{r.ID}, new(int64))
	if err != nil {
		return false, err
	}
	if isKept {
		return true, nil
	}
	ranges, err := tx.cancellationKeys(r)
	if err != nil {
		return false, err
	}
	return tx.hasOpenCancellation(ranges, tx.sql.Now())
}
