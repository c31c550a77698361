package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// readDescendants gives the parents among some due runs what their children's outcomes leave out. A parent that merely goes forward
// needs none of it.
func (tx *Tx) readDescendants(all []DueRun) error {
	var parents []*DueRun
	for i, d := range all {
		if d.hasChildren() || d.keptFrom != 0 {
			parents = append(parents, &all[i])
		}
	}
	return tx.sql.ForAll(len(parents), func(i int) error { return tx.readBelow(parents[i]) })
}

func (tx *Tx) readBelow(d *DueRun) (err error) {
	hasWaitingChild := slices.ContainsFunc(d.Run.Tickets, func(t workflow.Ticket) bool { return t.Child == workflow.ChildWaits })
	if d.isLimited && hasWaitingChild {
		d.Run.ChildrenAreIdle, err = tx.childrenAreIdle(d.ID)
		if err != nil {
			return err
		}
	}
	if d.Run.RollingBack {
		return tx.readForRollback(d)
	}
	if !d.Run.CancelRequested {
		return nil
	}
	pivot, err := tx.pivotState(d.ID)
	d.Run.PivotIsUnreached = pivot == beforePivot
	return err
}

// A run that was rolled back is left out, since an operator has answered for the pivots below it. The child of a kept step belongs to
// the earlier run.
const (
	standsDone = `runs.state || '' IN ('running', 'completed', 'failed')`

	sqlStepsWithDonePivots = `WITH RECURSIVE below(ticket, run) AS (
	SELECT coalesce(first_id, id), id FROM runs
		WHERE parent_id IN (SELECT coalesce(kept_from, run_id) FROM run_steps WHERE run_id = $1) AND ` + standsDone + `
	UNION ALL SELECT below.ticket, runs.id FROM below JOIN runs ON runs.parent_id = below.run WHERE ` + standsDone + `
) SELECT step, item FROM run_steps WHERE run_id = $1 AND undo = 0
	AND coalesce(ticket_id, kept_ticket) IN (SELECT ticket FROM below WHERE (SELECT ` + isPastPivot + ` FROM runs WHERE id = below.run))`

	isRolledBack = `runs.state || '' IN ('rolled_back', 'cancelled')`

	sqlStepsUndoneUnasked = `WITH RECURSIVE below(ticket, run) AS (
	SELECT coalesce(first_id, id), id FROM runs WHERE parent_id = $1 AND ` + isRolledBack + `
	UNION ALL SELECT below.ticket, runs.id FROM below JOIN runs ON runs.parent_id = below.run WHERE ` + isRolledBack + `
) SELECT step, item FROM run_steps WHERE run_id = $1 AND undo = 0 AND ticket_id IN (SELECT ticket FROM below
	WHERE (SELECT 1 FROM run_steps AS u WHERE u.run_id = below.run AND u.undo + 0 = 1 AND (SELECT s.acknowledged FROM run_steps AS s
		WHERE s.run_id = u.run_id AND s.step = u.step AND s.undo = 0 AND s.item = u.item) = 0 LIMIT 1) IS NOT NULL)`
)

// readForRollback tells a parent what its children have done.
func (tx *Tx) readForRollback(d *DueRun) error {
	hasDonePivot, err := tx.refsBy(sqlStepsWithDonePivots, d.ID)
	if err != nil {
		return err
	}
	undidUnasked, err := tx.refsBy(sqlStepsUndoneUnasked, d.ID)
	if err != nil {
		return err
	}
	for i, t := range d.Run.Tickets {
		d.Run.Tickets[i].HasDonePivot = hasDonePivot[t.Ref]
		d.Run.Tickets[i].ChildUndidUnasked = undidUnasked[t.Ref]
	}
	parent, err := tx.readEnded(d.ID)
	if err != nil {
		return err
	}
	d.Run.Repeatable, err = tx.repeatableSteps(parent)
	return err
}

func (tx *Tx) refsBy(query string, run int64) (map[workflow.Ref]bool, error) {
	refs := map[workflow.Ref]bool{}
	err := tx.sql.Each(query, []any{run}, func(scan func(...any) error) error {
		var ref workflow.Ref
		err := scan(&ref.Step, &ref.Item)
		refs[ref] = true
		return err
	})
	return refs, err
}

const (
	hasOpenTicket = `(SELECT 1 FROM ` + withTickets + ` WHERE s.run_id = runs.id AND s.child || '' = ''
	AND (outbox.status || '' IN ('pending', 'processing') OR outbox.status || '' = 'review' AND ` + outbox.StepIsInDoubt + `) LIMIT 1) IS NOT NULL`
	// A descendant with a queue of its own counts as busy. It could hold that queue while it waits for its ancestor's place, and the
	// run in that place could wait for that queue.
	sqlCausesOfIdleRuns = `SELECT CASE WHEN exclusive_to IS NOT NULL OR is_limited = 1 OR ` + hasOpenTicket + ` THEN '' ELSE waits_for END FROM runs WHERE id` + inList
)

// childrenAreIdle is that field of workflow.Run.
func (tx *Tx) childrenAreIdle(parent int64) (bool, error) {
	tree, err := tx.descend(sqlUnfinishedChildren, []int64{parent})
	if err != nil {
		return false, err
	}
	causes, err := db.Collect(tx.sql, sqlCausesOfIdleRuns, []any{db.IDList(tree[1:])}, db.ScanText)
	isBusy := func(cause string) bool { return !workflow.WaitCause(cause).FreesPlace() }
	return !slices.ContainsFunc(causes, isBusy), err
}
