package runs

import (
	"time"

	"comanda/store/outbox/form"
)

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
