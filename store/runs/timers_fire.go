package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
)

// It also names the steps alone, so that the index leads past the thousands of rows that a wide step may have.
const sqlTimeOut = `UPDATE run_steps SET passed = '` + string(workflow.TimedOut) + `'` + ofTimers + `
	AND step IN (SELECT value FROM json_each($3, '$')) AND undo = 0 AND item = 0 AND passed || '' = '` + string(workflow.Waiting) + `'`

// A run whose awaited pivot has turned out done still has its timer.
const sqlStall = makeDue + `, stalled = 1 WHERE id` + inList + ` AND (cancelled = 1 OR NOT ` + isPastPivot + `)`

// fire takes at most one timer of each run.
func (tx *Tx) fire(timers []timer) error {
	runs, err := db.Collect(tx.sql, sqlRuns, []any{db.IDList(runsOf(timers))}, scanRun)
	if err != nil {
		return err
	}
	byID := map[int64]Run{}
	for _, r := range runs {
		byID[r.ID] = r
	}
	answered, err := tx.answeredSteps(runs)
	if err != nil {
		return err
	}
	hasLost, err := db.Map(tx.sql, timers, func(t timer) (bool, error) { return tx.losesToSignal(t, byID[t.run], answered[t.run]) })
	if err != nil {
		return err
	}

	var lost, fired, timedOut []timer
	var stalled, overdue []int64
	var steps []string
	for i, t := range timers {
		if hasLost[i] {
			lost = append(lost, t)
			continue
		}
		fired = append(fired, t)
		r := byID[t.run]
		switch {
		case r.ID == 0: // another program has deleted its ticket
		case t.step == stall:
			stalled = append(stalled, t.run)
		case r.State != workflow.Running || r.Cancelled:
		case t.step == deadline:
			overdue = append(overdue, t.run)
		default:
			timedOut = append(timedOut, t)
			steps = append(steps, t.step)
		}
	}
	return tx.sql.Together(
		func() error { return tx.restartTimers(lost) },
		func() error { return tx.doForTimers(sqlDropTimers, fired) },
		func() error { return tx.doForAll(sqlStall, stalled) },
		func() error { return tx.doForAll(sqlPassDeadlines, overdue) },
		func() error { return tx.doForTimers(sqlTimeOut, timedOut, db.TextList(slices.Compact(steps))) },
		func() error { return tx.doForAll(sqlMakeDueAll, runsOf(timedOut)) })
}

const sqlWithKeptSignals = selectRuns + ` WHERE r.id` + inList + `
	AND (SELECT 1 FROM run_signals WHERE run_key = o.idempotency_key AND kept = 1 LIMIT 1) = 1`

// losesToSignal takes the run's own answeredSteps. A deadline loses to those of the run's descendants too.
func (tx *Tx) losesToSignal(t timer, r Run, answered []string) (bool, error) {
	if t.step != deadline {
		return slices.Contains(answered, t.step), nil
	}
	if !r.isInTree {
		return len(answered) > 0, nil
	}
	tree, err := tx.unfinishedTree(r)
	if err != nil {
		return false, err
	}
	signalled, err := db.Collect(tx.sql, sqlWithKeptSignals, []any{db.IDList(tree)}, scanRun)
	if err != nil {
		return false, err
	}
	answeredInTree, err := tx.answeredSteps(signalled)
	return len(answeredInTree) > 0, err
}

// A held run may keep its signal for days, so even the shortest timer rests for a second.
const sqlRestartTimers = `UPDATE run_timers SET due_at = $3 + max(length_ms, 1000), length_ms = max(length_ms, 1000)` + ofTimers + `
	AND due_at + 0 <= $3`

// restartTimers begins those again that are due, since a signal has beaten them. A deadline would otherwise take the signal's
// victory back at once, and refund a buyer who has paid during downtime.
func (tx *Tx) restartTimers(timers []timer) error {
	return tx.doForTimers(sqlRestartTimers, timers, tx.sql.Now())
}
