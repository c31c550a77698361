package runs

import (
	"errors"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// The functions of this file walk a tree level by level, by runs_by_parent.

const (
	ofParents             = ` FROM runs WHERE parent_id` + inList
	sqlChildren           = `SELECT id` + ofParents + ` ORDER BY id`
	sqlUnfinishedChildren = `SELECT id` + ofParents + ` AND ended_at IS NULL ORDER BY id`
)

// WithDescendants lists some runs and all below them, each after its parent.
func WithDescendants(tx *Tx, runs ...int64) ([]int64, error) { return tx.descend(sqlChildren, runs) }

func (tx *Tx) descend(children string, level []int64) (all []int64, err error) {
	for depth := 0; len(level) > 0 && depth <= workflow.MaxDepth; depth++ {
		all = append(all, level...)
		level, err = db.Collect(tx.sql, children, []any{db.IDList(level)}, db.ScanID)
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// unfinishedTree lists a run and its unfinished descendants.
func (tx *Tx) unfinishedTree(r Run) ([]int64, error) {
	if !r.isInTree {
		return []int64{r.ID}, nil
	}
	return tx.descend(sqlUnfinishedChildren, []int64{r.ID})
}

// lineage returns a run, its parent, and so on up to the root.
func (tx *Tx) lineage(id int64) (all []Run, err error) {
	for id != 0 && len(all) <= workflow.MaxDepth {
		r, err := tx.Run(id)
		if errors.Is(err, outbox.ErrNotFound) { // it was lost in a damaged file
			break
		}
		if err != nil {
			return nil, err
		}
		all = append(all, r)
		id = r.ParentID
	}
	return all, nil
}

// childStep is the step of a parent that has started a child.
type childStep struct {
	parent int64
	name   string
}

// parentOfChild is such a step with facts about its run.
type parentOfChild struct {
	childStep
	digest     string
	isStopping bool
	ticket     int64 // that has started the parent or its chain
}

const sqlStepAbove = `SELECT parent.id, s.step, parent.digest, parent.state IN ('rolling_back', 'rolled_back', 'cancelled'),
	coalesce(parent.first_id, parent.id) FROM run_steps AS s JOIN runs AS parent ON parent.id = s.run_id WHERE s.ticket_id = $1`

// stepAbove finds nothing for the ticket of a topmost run.
func (tx *Tx) stepAbove(ticket int64) (p parentOfChild, found bool, err error) {
	found, err = tx.sql.Find(sqlStepAbove, []any{ticket}, &p.parent, &p.name, &p.digest, &p.isStopping, &p.ticket)
	return p, found, err
}

// lineageByKey is for the run to which a signal with a key goes. It returns nothing if that has not started.
func (tx *Tx) lineageByKey(key string) ([]Run, error) {
	r, err := tx.runByKey(key)
	if err != nil {
		return nil, err
	}
	r, err = tx.newestRerun(r)
	if err != nil {
		return nil, err
	}
	return tx.lineage(r.ID)
}

const (
	ifForward = ` AND state || '' = 'running' AND cancelled = 0`
	ofEnding  = ` WHERE parent_id IN (SELECT id FROM runs AS r WHERE id` + inList + ` AND ` + isEnding + `)` + ifForward
	hasPivot  = `(SELECT 1 FROM run_steps WHERE run_id = runs.id AND pivot = 1 LIMIT 1) IS NOT NULL`

	sqlEndChildren      = `UPDATE runs SET ` + replan + byOperator + ofEnding
	sqlCancelChildren   = requestCancel + `, cancelled_by = '` + byParent + `', cancelled = 1, state = 'rolling_back' WHERE parent_id` + inList + ifForward + ` AND NOT ` + hasPivot
	sqlChildrenAtPivots = selectRuns + ` WHERE r.id IN (SELECT id` + ofParents + ifForward + `) ORDER BY r.id`
	sqlStoppedChildren  = `SELECT id` + ofParents + ` AND ended_at IS NULL AND (cancelled = 1 OR state || '' = 'rolling_back') ORDER BY id`
	sqlHeldPastPivots   = `SELECT id` + ofParents + ifForward + ` AND held = 1 AND ` + isPastPivot + ` ORDER BY id`
)

// stopCause is the zero value for a failure, a deadline or an order's end.
type stopCause struct {
	isOperator  bool
	ticket      int64 // of a cancellation
	previewedAt int64 // see RunAction
}

// stopDescendants passes a rollback or an end on, in the transaction that begins it. Otherwise a relay could send a child's step
// before the planner gets there. A child's pivot has its say, as against any cancellation.
//
// An operator's act also ends their hold after a restore. A child whose pivot is in doubt stays held, and asks by itself.
func (tx *Tx) stopDescendants(level []int64, cause stopCause) error {
	for depth := 0; len(level) > 0 && depth < workflow.MaxDepth; depth++ {
		parents := db.IDList(level)
		if err := tx.releaseWithoutPlace(level); err != nil {
			return err
		}
		if err := tx.sql.Do(sqlChildrenDoneBeforeCancel, parents, cause.ticket, cause.previewedAt); err != nil {
			return err
		}
		if err := tx.sql.ExecAll([]string{sqlCancelChildrenLate, sqlEndChildren, sqlCancelChildren}, parents); err != nil {
			return err
		}
		atPivots, err := db.Collect(tx.sql, sqlChildrenAtPivots, []any{parents}, scanRun)
		if err != nil {
			return err
		}
		if err := tx.sql.ForAll(len(atPivots), func(i int) error { return tx.cancelAtPivot(atPivots[i]) }); err != nil {
			return err
		}
		level, err = db.Collect(tx.sql, sqlStoppedChildren, []any{parents}, db.ScanID)
		if err != nil {
			return err
		}
		if !cause.isOperator {
			continue
		}
		pastPivots, err := db.Collect(tx.sql, sqlHeldPastPivots, []any{parents}, db.ScanID)
		if err != nil {
			return err
		}
		if err := tx.release(slices.Concat(level, pastPivots)); err != nil {
			return err
		}
	}
	return nil
}

const sqlHasChild = `SELECT 1 FROM runs WHERE parent_id = $1 LIMIT 1`

// stopChildrenOf is stopDescendants for a run that mostly has none.
func (tx *Tx) stopChildrenOf(run int64, cause stopCause) error {
	hasChild, err := tx.sql.Find(sqlHasChild, []any{run}, new(int64))
	if err != nil {
		return err
	}
	if !hasChild {
		return nil
	}
	if err := tx.sql.NeedLock(); err != nil {
		return err
	}
	return tx.stopDescendants([]int64{run}, cause)
}

func (tx *Tx) cancelAtPivot(child Run) error {
	pivot, err := tx.pivotState(child.ID)
	if err != nil {
		return err
	}
	atOnce, err := tx.mayCancelAtOnce(child, pivot)
	if err != nil {
		return err
	}
	if !atOnce {
		return tx.sql.Do(sqlRequestCancel, child.ID, byParent)
	}
	return tx.sql.Do(sqlCancelAtOnce, child.ID, byParent)
}

const (
	sqlHoldRuns = `UPDATE runs SET ` + setHeld + `, due = 1, version = version + 1 WHERE id` + inList + ` AND ended_at IS NULL AND held = 0`
	sqlAskOnce  = `UPDATE runs SET waits_for = '' WHERE id` + inList + ` AND ended_at IS NULL
	AND (SELECT parent.held FROM runs AS parent WHERE parent.id = runs.parent_id) = 1`
)

// holdTrees holds the unfinished runs of some roots after a restore. Only the topmost ones ask for an operator.
func (tx *Tx) holdTrees(roots []int64) error {
	if len(roots) == 0 {
		return nil
	}
	all, err := WithDescendants(tx, slices.Compact(slices.Sorted(slices.Values(roots)))...)
	if err != nil {
		return err
	}
	return tx.sql.ExecAll([]string{sqlHoldRuns, sqlAskOnce}, db.IDList(all))
}

const (
	sqlHeldAmong = `SELECT id FROM runs WHERE id` + inList + ` AND held = 1 ORDER BY id`
	sqlRelease   = goOn + ` WHERE id` + inList
	// A child that stays held must now ask by itself.
	sqlReplanHeldChildren = `UPDATE runs SET ` + replan + ` WHERE parent_id` + inList + ` AND held = 1`
	sqlStepsOfRuns        = `SELECT ticket_id FROM run_steps WHERE run_id` + inList + ` AND ticket_id IS NOT NULL`
)

// release ends the hold of some runs, and lets the steps that they have held back meet the gate again.
func (tx *Tx) release(runs []int64) error {
	held, err := db.Collect(tx.sql, sqlHeldAmong, []any{db.IDList(runs)}, db.ScanID)
	if err != nil {
		return err
	}
	if len(held) == 0 {
		return nil
	}
	if err := tx.sql.ExecAll([]string{sqlRelease, sqlReplanHeldChildren}, db.IDList(held)); err != nil {
		return err
	}
	return tx.releaseSteps(held)
}

func (tx *Tx) releaseSteps(runs []int64) error {
	tickets, err := StepsOf(tx, runs...)
	if err != nil {
		return err
	}
	return outbox.ReleaseSteps(tx.outbox, tickets)
}

// StepsOf lists the tickets of some runs, without those that have started them.
func StepsOf(tx *Tx, runs ...int64) ([]int64, error) {
	return db.Collect(tx.sql, sqlStepsOfRuns, []any{db.IDList(runs)}, db.ScanID)
}

// topmostHeld returns the run at which a held one's tree asks for an operator.
func (tx *Tx) topmostHeld(r Run) (Run, error) {
	ancestors, err := tx.lineage(r.ParentID)
	for _, ancestor := range ancestors {
		if !r.held || !ancestor.held {
			break
		}
		r = ancestor
	}
	return r, err
}

const sqlChildOfStep = selectRuns + ` WHERE r.id = (SELECT child_id FROM run_steps WHERE ` + isTheStep + `)`

// blockerOf returns the other run because of which a run stands still, or nil.
func (tx *Tx) blockerOf(r Run) (_ *Run, err error) {
	other := r
	switch {
	case r.held:
		other, err = tx.topmostHeld(r)
	case r.WaitsFor == workflow.WaitsChild, r.WaitsFor == workflow.WaitsChildFailed:
		other, err = tx.awaitedDescendant(r)
	case r.Queued && r.queueKey != nil:
		other, err = tx.runAhead(r)
	}
	if err != nil {
		return nil, err
	}
	if other.ID == 0 || other.ID == r.ID {
		return nil, nil
	}
	return &other, nil
}

func (tx *Tx) awaitedDescendant(r Run) (_ Run, err error) {
	for range workflow.MaxDepth {
		r, _, err = db.First(tx.sql, sqlChildOfStep, []any{r.ID, r.WaitsStep, r.WaitsItem}, scanRun)
		if err != nil {
			return r, err
		}
		if r.WaitsFor != workflow.WaitsChild {
			break
		}
	}
	return r, nil
}

// workflowsFrom names those of a run and its ancestors.
func (tx *Tx) workflowsFrom(run int64) (names []string, err error) {
	lineage, err := tx.lineage(run)
	for _, r := range lineage {
		names = append(names, r.Workflow)
	}
	return names, err
}

func (tx *Tx) releaseTree(r Run) error {
	tree, err := tx.unfinishedTree(r)
	if err != nil {
		return err
	}
	return tx.releaseSteps(tree)
}

// releaseTrees lets the held steps of some runs and of their descendants meet the gate again.
func (tx *Tx) releaseTrees(runs []int64) error {
	if len(runs) == 0 {
		return nil
	}
	trees, err := tx.descend(sqlUnfinishedChildren, runs)
	if err != nil {
		return err
	}
	return tx.releaseSteps(trees)
}
