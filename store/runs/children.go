package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

const sqlParents = `SELECT s.ticket_id, s.step, s.child, s.child_decision <> '', parent.digest, parent.held = 1,
	parent.state IN ('rolling_back', 'rolled_back', 'cancelled'), parent.failed_step <> '' AND parent.cancelled = 0,
	coalesce((SELECT parallel FROM step_windows AS w WHERE w.ticket_id = s.ticket_id), 0)
	FROM run_steps AS s JOIN runs AS parent ON parent.id = s.run_id WHERE s.ticket_id` + inList

// readParents sets workflow.Run.Parent.
func (tx *Tx) readParents(all []DueRun) error {
	children := map[int64]*DueRun{}
	var tickets []int64
	for i, d := range all {
		if d.parent != 0 {
			children[d.first] = &all[i]
			tickets = append(tickets, d.first)
		}
	}
	if len(tickets) == 0 {
		return nil
	}
	type row struct {
		workflow.Parent
		ticket                int64
		step, outcome, digest string
		slots                 int
	}
	rows, err := db.Collect(tx.sql, sqlParents, []any{db.IDList(tickets)}, func(scan func(...any) error, r *row) error {
		return scan(&r.ticket, &r.step, &r.outcome, &r.HasDecided, &r.digest, &r.IsHeld, &r.IsStopping, &r.HasFailed, &r.slots)
	})
	if err != nil {
		return err
	}
	definitions := definitionCache{}
	for _, r := range rows {
		r.Step, err = definitions.step(tx, r.digest, r.step)
		if err != nil {
			return err
		}
		run := children[r.ticket].Run
		if run.Cancelled || run.CancelledLate {
			r.CoversLateSteps, err = tx.coversLateSteps(r.ticket, definitions)
			if err != nil {
				return err
			}
		}
		children[r.ticket].Run.Parent = &r.Parent
		children[r.ticket].reported = workflow.Outcome(r.outcome)
		children[r.ticket].slots = r.slots
	}
	return nil
}

const (
	// A child that was resumed and has then failed needs a new decision.
	sqlReport = `UPDATE run_steps SET child = $2, result = coalesce(result, nullif($3, '')),
	child_decision = CASE WHEN $2 = 'failed' AND child_decision = 'discarded' THEN '' ELSE child_decision END WHERE ticket_id = $1`

	sqlWakeParent = makeDue + ` WHERE id = $1 AND state <> 'completed' AND state <> 'failed'`
	// As in the trigger outbox_step_changed, a success can't alter the plan while another element is under way.
	sqlWakeAfterLast = sqlWakeParent + ` AND (SELECT 1 FROM run_steps WHERE run_id = $1 AND step = $2 AND child = 'running' LIMIT 1) IS NULL
	AND (SELECT 1 FROM outbox WHERE status || '' = 'pending'
		AND id = (SELECT ticket_id FROM run_steps WHERE run_id = $1 AND step = $2 AND undo = 0 ORDER BY item DESC LIMIT 1)) IS NULL`
)

// reportToParents writes the outcomes that have changed into the parents' steps.
func (tx *Tx) reportToParents(all []PlannedRun) error {
	var reports, wakes, wakesAfterLast [][]any
	addOnce := func(rows *[][]any, row ...any) {
		if !slices.ContainsFunc(*rows, func(other []any) bool { return slices.Equal(other, row) }) {
			*rows = append(*rows, row)
		}
	}
	for _, r := range all {
		if r.Plan.Outcome == r.reported {
			if r.parent != 0 && r.Plan.Wait.Cause.FreesPlace() { // its last open ticket may have ended, so that an ancestor is idle
				addOnce(&wakes, r.parent)
			}
			continue
		}
		step := r.Run.Parent.Step
		reports = append(reports, []any{r.first, string(r.Plan.Outcome), r.Plan.Result})
		isSuccess := r.reported == workflow.ChildRuns && r.Plan.Outcome == workflow.ChildCompleted
		if isSuccess && step.FailWhen == "" && !step.Pivot {
			addOnce(&wakesAfterLast, r.parent, step.Name)
		} else {
			addOnce(&wakes, r.parent)
		}
		if err := tx.giveUpSlot(r); err != nil {
			return err
		}
	}
	if err := tx.sql.ExecEach(sqlReport, reports); err != nil {
		return err
	}
	if err := tx.sql.ExecEach(sqlWakeParent, wakes); err != nil {
		return err
	}
	return tx.sql.ExecEach(sqlWakeAfterLast, wakesAfterLast)
}

// longAgo is a time that has passed by any clock.
const longAgo = 1

const sqlLeaveWindow = `DELETE FROM step_windows WHERE ticket_id = $1`

// giveUpSlot lets the next child of a step with parallel start once this one has ended.
func (tx *Tx) giveUpSlot(r PlannedRun) error {
	if !r.endsChain() || r.slots == 0 {
		return nil
	}
	if err := tx.sql.Do(sqlLeaveWindow, r.first); err != nil {
		return err
	}
	return tx.sql.Do(sqlFillWindow, r.parent, r.Run.Parent.Step.Name, false, r.slots, r.slots, longAgo)
}

const (
	// isUndecidedChild selects the rows of run_steps whose children have ended without completing.
	isUndecidedChild = `(child IN ('failed', 'rolled_back', 'left_steps') AND child_decision = '')`
	sqlDecideOnChild = `UPDATE run_steps SET child_decision = $4 WHERE ` + isTheStep + ` AND ` + isUndecidedChild
)

// decideOnChild has such a child count as Discarded or as Done.
func (tx *Tx) decideOnChild(run int64, ref workflow.Ref, as workflow.Status) error {
	return tx.sql.Do(sqlDecideOnChild, run, ref.Step, ref.Item, string(as))
}

// AwaitsDecision reports whether the step's child has ended without completing, so that an operator may supply its result.
func (s RunStep) AwaitsDecision() bool {
	return s.Child != "" && s.Child != workflow.ChildWaits && (s.Status == workflow.InDoubt || s.Status == workflow.Refused)
}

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
