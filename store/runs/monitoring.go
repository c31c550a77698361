package runs

import (
	"time"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox/form"
)

// RunCount is how many runs of a workflow are in a state.
type RunCount struct {
	Workflow string         `json:"workflow"`
	State    workflow.State `json:"state"`
	N        int64          `json:"n"`
}

const sqlRunCounts = `SELECT workflow, state, n FROM /*SQLite*/ run_counts /*PostgreSQL comanda_run_counts*/ WHERE n > 0 ORDER BY workflow, state`

// RunCounts counts the runs that are not pruned. Its cost does not grow with their number.
func (tx *Tx) RunCounts() ([]RunCount, error) {
	return db.Collect(tx.sql, sqlRunCounts, nil, func(scan func(...any) error, c *RunCount) error {
		return scan(&c.Workflow, (*string)(&c.State), &c.N)
	})
}

// WaitingRuns is how many runs of a workflow need a person for one cause.
type WaitingRuns struct {
	Workflow string             `json:"workflow"`
	Cause    workflow.WaitCause `json:"waits_for"`
	N        int64              `json:"n"`
}

// By runs_waiting.
const sqlCountWaiting = `SELECT workflow || '', waits_for, count(*) FROM runs WHERE waits_for <> '' AND ` + hasOwnCause + ` GROUP BY 1, 2 ORDER BY 1, 2`

// CountWaitingRuns counts the runs that need a person.
func (tx *Tx) CountWaitingRuns() ([]WaitingRuns, error) {
	return db.Collect(tx.sql, sqlCountWaiting, nil, func(scan func(...any) error, w *WaitingRuns) error {
		return scan(&w.Workflow, (*string)(&w.Cause), &w.N)
	})
}

// WaitingSteps counts a workflow's steps that wait for a signal.
type WaitingSteps struct {
	N       int64
	Overdue int64 // their timeouts have passed and not fired, as after a restore
}

// By run_steps_waiting and run_timers_due.
const sqlCountWaitingSteps = `SELECT (SELECT workflow FROM runs WHERE id = run_id), count(*) FILTER (WHERE overdue = 0), count(*) FILTER (WHERE overdue = 1)
	FROM (SELECT run_id, 0 AS overdue FROM run_steps WHERE passed = '` + string(workflow.Waiting) + `'
		UNION ALL SELECT run_id, 1 FROM run_timers WHERE due_at < $1 AND step NOT IN ('', '` + lookAgain + `', '` + stall + `')) AS steps GROUP BY 1`

// CountWaitingSteps counts by workflow.
func (tx *Tx) CountWaitingSteps() (map[string]WaitingSteps, error) {
	counts := map[string]WaitingSteps{}
	err := tx.sql.Each(sqlCountWaitingSteps, []any{tx.sql.Now()}, func(scan func(...any) error) error {
		var name string
		var steps WaitingSteps
		err := scan(&name, &steps.N, &steps.Overdue)
		counts[name] = steps
		return err
	})
	return counts, err
}

// signalGrace is how long a signal may precede its run before it is overdue. An application may add the two in either order.
const signalGrace = 5 * time.Minute

// SignalsWithoutRun counts the kept signals whose key names neither a run nor a start ticket.
type SignalsWithoutRun struct {
	N       int64
	Overdue int64 // those of N that have been due for five minutes
}

// By outbox_pending, since run_signals also has rows for runs that have ended. A start ticket that is discarded starts no run.
const sqlSignalsWithoutRun = `SELECT count(*), count(*) FILTER (WHERE max(created_at, not_before) <= $1)
	FROM outbox AS signal
	WHERE status = 'pending' AND effect_type = '` + form.TicketSignal + `' AND (
		SELECT kept = 1 AND (
			SELECT 1 FROM outbox AS start
			WHERE start.idempotency_key = run_key AND start.status || '' <> 'discarded'
				AND (SELECT 1 FROM workflows WHERE name = start.effect_type) IS NOT NULL
		) IS NULL
		FROM run_signals WHERE ticket_id = signal.id
	)`

// CountSignalsWithoutRun finds the signals that no run will take, as after a deploy that misspells their keys.
// Its cost grows with the pending signals alone.
func (tx *Tx) CountSignalsWithoutRun() (SignalsWithoutRun, error) {
	var signals SignalsWithoutRun
	_, err := tx.sql.Find(sqlSignalsWithoutRun, []any{tx.sql.Now() - signalGrace.Milliseconds()}, &signals.N, &signals.Overdue)
	return signals, err
}

// By runs_by_state. The lowest id will not do, since a scheduled run starts after runs with higher ones.
const sqlOldestUnfinished = `SELECT workflow || '', min(started_at + 0) FROM runs WHERE ` + isUnfinished + ` GROUP BY 1`

// OldestRunAges has the age of the oldest unfinished run of each workflow that has one. Its cost grows with the unfinished
// runs alone.
func (tx *Tx) OldestRunAges() (map[string]time.Duration, error) {
	ages := map[string]time.Duration{}
	err := tx.sql.Each(sqlOldestUnfinished, nil, func(scan func(...any) error) error {
		var name string
		var startedAt int64
		if err := scan(&name, &startedAt); err != nil {
			return err
		}
		ages[name] = time.Duration(max(0, tx.sql.Now()-startedAt)) * time.Millisecond
		return nil
	})
	return ages, err
}

// QueuedRuns are the runs of one workflow that wait for their turn, under exclusive or max-runs.
type QueuedRuns struct {
	N         int64
	OldestID  int64 // the one that has started first
	OldestAge time.Duration
}

// By runs_by_state. A run without a value waits for an operator, and not for its turn.
const (
	waitsForTurn  = `state = 'running' AND queue_place + 0 > 0 AND exclusive_to || '' IS NOT NULL`
	sqlQueuedRuns = `SELECT name, n, since,
	(SELECT min(id + 0) FROM runs WHERE ` + waitsForTurn + ` AND workflow = name AND started_at + 0 = since)
	FROM (SELECT workflow || '' AS name, count(*) AS n, min(started_at + 0) AS since
		FROM runs WHERE ` + waitsForTurn + ` GROUP BY 1) AS queues`
)

// CountQueuedRuns counts by workflow. Its cost grows with the unfinished runs alone.
func (tx *Tx) CountQueuedRuns() (map[string]QueuedRuns, error) {
	all := map[string]QueuedRuns{}
	err := tx.sql.Each(sqlQueuedRuns, nil, func(scan func(...any) error) error {
		var name string
		var queued QueuedRuns
		var startedAt int64
		err := scan(&name, &queued.N, &startedAt, &queued.OldestID)
		queued.OldestAge = time.Duration(max(0, tx.sql.Now()-startedAt)) * time.Millisecond
		all[name] = queued
		return err
	})
	return all, err
}

// Only the beginning of an output is read, since a list shows no more.
const sqlOutputs = `SELECT id, substr(output, 1, 2000) FROM runs WHERE id` + inList + ` AND output IS NOT NULL AND output <> ''`

// OutputBeginnings reads the first 2,000 characters of the outputs of some runs, by id.
func (tx *Tx) OutputBeginnings(ids []int64) (map[int64]string, error) {
	outputs := map[int64]string{}
	err := tx.sql.Each(sqlOutputs, []any{db.IDList(ids)}, func(scan func(...any) error) error {
		var id int64
		var output string
		err := scan(&id, &output)
		outputs[id] = output
		return err
	})
	return outputs, err
}

// hasOldDefinition is for a row r of runs. A workflow that was removed has no newer one, and an upgrade alone makes none.
const hasOldDefinition = `coalesce((SELECT w.digest <> r.digest AND w.digest <> (SELECT d.settings_digest FROM workflow_definitions AS d
	WHERE d.digest = r.digest) FROM workflows AS w WHERE w.name = r.workflow AND w.removed = 0), FALSE)`

// By runs_by_state.
const sqlOldDefinitions = `SELECT workflow, CAST(sum(n) AS BIGINT) FROM (SELECT workflow || '' AS workflow, digest, count(*) AS n FROM runs WHERE ` + isUnfinished + ` GROUP BY 1, 2) AS r
	WHERE ` + hasOldDefinition + ` GROUP BY workflow`

// CountOldDefinitions counts the runs with Run.OldDefinition by workflow. Its cost grows with the unfinished runs alone.
func (tx *Tx) CountOldDefinitions() (map[string]int64, error) {
	counts := map[string]int64{}
	err := tx.sql.Each(sqlOldDefinitions, nil, func(scan func(...any) error) error {
		var name string
		var n int64
		err := scan(&name, &n)
		counts[name] = n
		return err
	})
	return counts, err
}
