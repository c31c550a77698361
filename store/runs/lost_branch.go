package runs

import (
	"math"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// A timer may have fired in the lost database, and sent a run down another branch. No key guards against that: an escrow that has
// refunded its buyer there would pay its seller here. So such a run's tree is held, and runs.may_have_branched keeps an act on all
// restored runs from continuing it. The mark stays after the hold, and spares the later children and runs of its chain the question.

const (
	mayBranch           = `state = 'running' AND cancelled + 0 = 0 AND continued = 0 AND may_have_branched = 0`
	sqlDigestsToExamine = `SELECT DISTINCT digest FROM runs WHERE ` + mayBranch

	// $1 is a definition and $2 a timer. A timer that is not set yet was due at $3 at the earliest. The gap has ended at $4.
	rootsOfDefinition = `SELECT coalesce(root_id, id) FROM runs WHERE ` + mayBranch + ` AND digest = $1`
	timerDueAt        = `(SELECT due_at FROM run_timers WHERE run_id = runs.id AND step = $2)`

	sqlDeadlineFell = rootsOfDefinition + ` AND NOT ` + isPastPivot + ` AND coalesce(` + timerDueAt + `, $3) <= $4`
	// A timeout of the length $6 can't begin while one of the earlier steps $5 sleeps.
	sqlTimeoutFell = rootsOfDefinition + ` AND coalesce((SELECT passed FROM run_steps WHERE run_id = runs.id AND step = $2 AND undo = 0 AND item = 0),
		'` + string(workflow.Waiting) + `') = '` + string(workflow.Waiting) + `'
	AND coalesce(` + timerDueAt + `, max($3, $6 + coalesce((SELECT max(outbox.not_before) FROM ` + withTickets + `
		WHERE s.run_id = runs.id AND s.step || '' IN (SELECT value FROM json_each($5, '$')) AND outbox.status || '' = 'pending'), 0))) <= $4`
)

// gapEnd is the latest time at which the lost database can have fired a timer. A clock that is behind the backup proves nothing.
func gapEnd(epoch outbox.Epoch) int64 {
	if epoch.BeganAt < epoch.KnownAt {
		return math.MaxInt64
	}
	return epoch.BeganAt
}

// HoldBranchedRuns holds the runs with a timeout or a deadline that may have fallen into the latest epoch's gap.
func HoldBranchedRuns(tx *Tx) error {
	epoch, err := tx.outbox.Epoch()
	if err != nil {
		return err
	}
	digests, err := db.Collect(tx.sql, sqlDigestsToExamine, nil, db.ScanText)
	if err != nil {
		return err
	}
	var roots []int64
	for _, digest := range digests {
		some, err := tx.rootsWithTimersInGap(digest, epoch)
		if err != nil {
			return err
		}
		roots = append(roots, some...)
	}
	return tx.holdAsBranched(roots)
}

func (tx *Tx) rootsWithTimersInGap(digest string, epoch outbox.Epoch) (roots []int64, err error) {
	definition, err := tx.WorkflowDefinition(digest)
	if err != nil {
		return nil, err
	}
	if definition.DeadlineMayBranch() {
		args := []any{digest, deadline, epoch.KnownAt + definition.DeadlineIn().Milliseconds(), gapEnd(epoch)}
		roots, err = db.Collect(tx.sql, sqlDeadlineFell, args, db.ScanID)
		if err != nil {
			return nil, err
		}
	}
	for step, timeout := range definition.BranchingTimeouts() {
		length := timeout.Milliseconds()
		args := []any{digest, step, epoch.KnownAt + length, gapEnd(epoch), db.TextList(definition.Ancestors(step)), length}
		some, err := db.Collect(tx.sql, sqlTimeoutFell, args, db.ScanID)
		if err != nil {
			return nil, err
		}
		roots = append(roots, some...)
	}
	return roots, nil
}

const sqlUnaskedRuns = selectRuns + ` WHERE r.id` + inList + ` AND r.may_have_branched = 0`

// holdNewBranchedRuns takes runs that the lost database may have started too, and holds those with a timed signal. After the catch-up
// it leaves out those whose timers outlast the gap.
func (tx *Tx) holdNewBranchedRuns(ids []int64) error {
	epoch, err := tx.outbox.Epoch()
	if err != nil {
		return err
	}
	runs, err := db.Collect(tx.sql, sqlUnaskedRuns, []any{db.IDList(ids)}, scanRun)
	if err != nil {
		return err
	}
	mayHaveFired := func(length int64) bool { return epoch.Open() || epoch.KnownAt+length <= gapEnd(epoch) }
	var roots []int64
	for _, r := range runs {
		lengths, err := tx.signalTimers(r)
		if err != nil {
			return err
		}
		isStopped := r.Cancelled || r.State != workflow.Running
		if !isStopped && slices.ContainsFunc(lengths, mayHaveFired) {
			roots = append(roots, r.root)
		}
	}
	return tx.holdAsBranched(roots)
}

// signalTimers lists the lengths of the timers that compete with a run's signals, in milliseconds. An ancestor's deadline is one.
func (tx *Tx) signalTimers(r Run) (lengths []int64, err error) {
	definition, err := tx.WorkflowDefinition(r.digest)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(definition.Steps, func(s workflow.Step) bool { return s.Signal != "" }) {
		return nil, nil
	}
	for _, timeout := range definition.BranchingTimeouts() {
		lengths = append(lengths, timeout.Milliseconds())
	}
	ancestors, err := tx.lineage(r.ParentID)
	if err != nil {
		return nil, err
	}
	for _, run := range append(ancestors, r) {
		definition, err := tx.WorkflowDefinition(run.digest)
		if err != nil {
			return nil, err
		}
		if definition.DeadlineMayBranch() {
			lengths = append(lengths, definition.DeadlineIn().Milliseconds())
		}
	}
	return lengths, nil
}

const sqlMarkBranched = `UPDATE runs SET may_have_branched = 1 WHERE id` + inList + ` AND ended_at IS NULL`

func (tx *Tx) holdAsBranched(roots []int64) error {
	if len(roots) == 0 {
		return nil
	}
	roots = slices.Compact(slices.Sorted(slices.Values(roots)))
	all, err := WithDescendants(tx, roots...)
	if err != nil {
		return err
	}
	err = tx.sql.Do(sqlMarkBranched, db.IDList(all))
	if err != nil {
		return err
	}
	return tx.holdTrees(roots)
}
