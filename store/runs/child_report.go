package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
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
