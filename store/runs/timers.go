package runs

import (
	"maps"
	"slices"
	"time"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// A timer is a step's timeout or a run's deadline. It fires under the write lock, and only if no signal for it is committed.
// Firing changes the run's version, so a plan that has not seen it is not stored.

// These stand in a timer for the name of a step.
const (
	deadline  = ""
	lookAgain = "." // it only has its run planned
	noStep    = "-" // no timer has it
	stall     = "!" // it sets workflow.Run.Stalled
)

const (
	lookAgainMS = 1000
	stallMS     = 60 * 60 * 1000
)

const (
	sqlSetDeadlines = `INSERT INTO run_timers (run_id, step, due_at, length_ms) SELECT id, '', $2 + length_ms, length_ms
	FROM (SELECT id, (SELECT deadline_ms FROM workflow_definitions WHERE digest = runs.digest) AS length_ms
		FROM runs WHERE id` + inList + ` AND queue_place = 0) AS begun WHERE length_ms > 0 ON CONFLICT DO NOTHING`
	sqlSetTimeouts = `INSERT INTO run_timers (run_id, step, due_at, length_ms)
	SELECT CAST(value ->> 0 AS BIGINT), value ->> 1, $2 + CAST(value ->> 2 AS BIGINT), CAST(value ->> 2 AS BIGINT)` + db.InRows + `
	ON CONFLICT DO NOTHING`
	sqlDropTimers   = `DELETE FROM run_timers` + ofTimers
	sqlDropTimersOf = `DELETE FROM run_timers WHERE run_id = ?key AND step <> $1`
)

// planLater must follow outbox.FollowClock.
func (tx *Tx) planLater(run int64) error {
	return tx.sql.ExecRows(sqlSetTimeouts, [][]string{{decimal(run), lookAgain, decimal(lookAgainMS)}}, tx.sql.Now())
}

// storeTimers sets the timeouts of the steps that begin to wait, and drops the timers that can't fire any more.
func (tx *Tx) storeTimers(all []PlannedRun) error {
	var timeouts [][]string
	var dropped []timer
	var stopped, awaiting []int64
	for _, r := range all {
		if r.Plan.AwaitsOutcome && !r.Run.Stalled {
			timeouts = append(timeouts, []string{decimal(r.ID), stall, decimal(stallMS)})
		}
		if r.stops() || r.Plan.State.Ended() {
			if r.Plan.AwaitsOutcome && !r.Run.Stalled {
				awaiting = append(awaiting, r.ID)
			} else {
				stopped = append(stopped, r.ID)
			}
			continue
		}
		if r.Plan.DeadlineLapses {
			dropped = append(dropped, timer{run: r.ID, step: deadline})
		}
		for _, s := range r.Plan.SignalSteps {
			switch {
			case s.Status != workflow.Waiting:
				dropped = append(dropped, timer{run: r.ID, step: s.Step})
			case s.Timeout > 0:
				timeouts = append(timeouts, []string{decimal(r.ID), s.Step, decimal(s.Timeout.Milliseconds())})
			}
		}
	}
	if err := tx.sql.DoRows(sqlDropTimersOf, db.Keys(stopped), noStep); err != nil {
		return err
	}
	if err := tx.sql.DoRows(sqlDropTimersOf, db.Keys(awaiting), stall); err != nil {
		return err
	}
	if err := tx.doForTimers(sqlDropTimers, dropped); err != nil {
		return err
	}
	if len(timeouts) == 0 {
		return nil
	}
	if err := outbox.FollowClock(tx.outbox); err != nil { // or its last step would be added to these timers too
		return err
	}
	return tx.sql.ExecRows(sqlSetTimeouts, timeouts, tx.sql.Now())
}

// A timer that began after the old clock's present ($2) was set by an earlier boot, whose clock this step only catches up with.
const sqlShiftTimers = `UPDATE run_timers SET due_at = due_at + $1 WHERE due_at - length_ms <= $2`

// ClockSet lets the timers keep their lengths when the wall clock is set by so many milliseconds.
func ClockSet(tx *Tx, step int64) error {
	return tx.sql.Do(sqlShiftTimers, step, tx.sql.Now()-step+outbox.ClockStep.Milliseconds())
}

// timersAreHeld is true after a restore, since the signal that would have won may have been lost.
func (tx *Tx) timersAreHeld() (bool, error) {
	var isPaused bool
	var epoch outbox.Epoch
	err := tx.sql.Together(
		func() (err error) { isPaused, err = tx.outbox.Paused(); return err },
		func() (err error) { epoch, err = tx.outbox.Epoch(); return err })
	return isPaused || epoch.Open(), err
}

const sqlNextTimer = `SELECT due_at FROM run_timers ORDER BY due_at LIMIT 1`

// TimerOutlook tells whether a timeout or a deadline is due, or else when the next one is.
func (tx *Tx) TimerOutlook() (o outbox.Outlook, err error) {
	var due int64
	found, err := tx.sql.Find(sqlNextTimer, nil, &due)
	if err != nil {
		return o, err
	}
	if !found {
		return o, nil
	}
	areHeld, err := tx.timersAreHeld()
	if err != nil {
		return o, err
	}
	if areHeld {
		return o, nil
	}
	ms, err := outbox.Until(tx.outbox, due)
	return outbox.Outlook{Due: ms <= 0, NextIn: time.Duration(max(0, min(ms, outbox.LongestWait.Milliseconds()))) * time.Millisecond}, err
}

type timer struct {
	run  int64
	step string
}

// ofTimers selects the rows of some runs and steps. doForTimers gives it its arguments.
const ofTimers = ` WHERE run_id` + inList + ` AND run_id || ':' || step IN (SELECT value FROM json_each($2, '$'))`

func (tx *Tx) doForTimers(statement string, timers []timer, more ...any) error {
	if len(timers) == 0 {
		return nil
	}
	var names []string
	for _, t := range timers {
		names = append(names, decimal(t.run)+":"+t.step)
	}
	return tx.sql.Do(statement, append([]any{db.IDList(runsOf(timers)), db.TextList(names)}, more...)...)
}

func runsOf(timers []timer) (ids []int64) {
	for _, t := range timers {
		ids = append(ids, t.run)
	}
	return ids
}

// A run's second timer waits for the plan that follows its first, so the earlier one decides after downtime too.
const sqlDueTimers = `SELECT run_id, step FROM run_timers WHERE due_at <= $1
	AND (SELECT 1 FROM runs WHERE id = run_id AND due + 0 = 1 AND (cancelled_by = '` + byDeadline + `'
		OR (SELECT 1 FROM run_steps AS s WHERE s.run_id = runs.id AND passed = '` + string(workflow.TimedOut) + `' LIMIT 1) = 1)) IS NULL ORDER BY due_at LIMIT $2`

// FireTimersDueBy fires up to limit timeouts and deadlines that were due by a time in Unix milliseconds, and returns how many
// are no longer due. It leaves those of runs with a signal that has yet to be dispatched, and those of their ancestors.
func (tx *Tx) FireTimersDueBy(limit int, dueBy int64) (handled int, err error) {
	if err := outbox.FollowClock(tx.outbox); err != nil {
		return 0, err
	}
	areHeld, err := tx.timersAreHeld()
	if err != nil {
		return 0, err
	}
	signalled, isWhole, err := outbox.RunsWithDueSignals(tx.outbox)
	if err != nil {
		return 0, err
	}
	if areHeld || !isWhole {
		return 0, nil
	}
	lineages, err := db.Map(tx.sql, slices.Sorted(maps.Keys(signalled)), tx.lineageByKey)
	if err != nil {
		return 0, err
	}
	spared := slices.Concat(lineages...)
	args := []any{min(dueBy, tx.sql.Now()), limit + len(spared)}
	due, err := db.Collect(tx.sql, sqlDueTimers, args, func(scan func(...any) error, t *timer) error {
		return scan(&t.run, &t.step)
	})
	if err != nil {
		return 0, err
	}
	var chosen []timer
	for _, t := range due {
		isSecond := slices.ContainsFunc(chosen, func(first timer) bool { return first.run == t.run })
		isSpared := slices.ContainsFunc(spared, func(r Run) bool { return r.ID == t.run })
		if !isSpared && !isSecond {
			chosen = append(chosen, t)
		}
	}
	if len(chosen) == 0 {
		return 0, nil
	}
	return len(chosen), tx.fire(chosen)
}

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
