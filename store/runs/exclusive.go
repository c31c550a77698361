package runs

import (
	"comanda/schema/workflow"
	"comanda/store/db"
)

// This file has what only the queues of exclusive workflows do: they keep to the commit order, and may drop runs.

const sqlMakeExclusive = `UPDATE runs SET version = version + 1, is_limited = 0,
	exclusive_to = (SELECT aggregate_id FROM outbox WHERE outbox.id = runs.id),
	queue_place = CASE queue_place WHEN 0 THEN 0 ELSE (SELECT ` + commitOrder + ` FROM outbox WHERE outbox.id = runs.id) END
	WHERE ` + isUnfinished + ` AND workflow = $1 AND (exclusive_to IS NULL OR is_limited = 1)`

// makeExclusive lets the runs from before a workflow was exclusive hold their aggregates too.
func (tx *Tx) makeExclusive(d workflow.Definition) error {
	if d.Exclusive == "" {
		return nil
	}
	return tx.sql.Do(sqlMakeExclusive, d.Name)
}

// Claims go by id. So on SQLite an earlier ticket can only be at the head of the backlog, or with another relay.
const sqlEarliestUnstarted = `SELECT aggregate_id, min(` + commitOrder + `) FROM (
	SELECT * FROM (SELECT id, seq, aggregate_id FROM outbox WHERE status = 'pending' AND effect_type = $2 AND due_at = 0
		/*SQLite*/ AND id < (SELECT max(id) FROM runs WHERE state = 'running' AND workflow = $2) /*PostgreSQL AND seq <> 0*/) AS due
	UNION ALL SELECT id, seq, aggregate_id FROM outbox WHERE status = 'processing' AND effect_type || '' = $2) AS outbox
	WHERE aggregate_id || '' IN (SELECT value FROM json_each($1, '$')) GROUP BY aggregate_id`

// earliestUnstarted returns the place of each exclusive queue's first ticket that is about to start a run.
func (tx *Tx) earliestUnstarted(queues []queue) (map[queue]int64, error) {
	aggregates := map[string][]string{}
	for _, q := range queues {
		if !q.isLimited {
			aggregates[q.workflow] = append(aggregates[q.workflow], q.key)
		}
	}
	places := map[queue]int64{}
	for name, list := range aggregates {
		err := tx.sql.Each(sqlEarliestUnstarted, []any{db.TextList(list), name}, func(scan func(...any) error) error {
			q := queue{workflow: name}
			var place int64
			err := scan(&q.key, &place)
			places[q] = place
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return places, nil
}

// By outbox_order_id.
const sqlNewerIsScheduled = `SELECT 1 FROM outbox WHERE (SELECT own.not_before FROM outbox AS own WHERE own.id = $3) > 0
	AND aggregate_id = $1 AND id > $3 AND effect_type || '' = $2 AND status || '' IN ('pending', 'processing') AND not_before > 0 LIMIT 1`

// By comanda_runs_begun.
const sqlNewerHasBegun = `SELECT 1 FROM outbox WHERE ` + commitOrder + ` > $3 AND id = (SELECT id FROM runs
	WHERE exclusive_to = $1 AND workflow = $2 AND queue_place + 0 = 0 AND first_id IS NULL ORDER BY id DESC LIMIT 1)`

// SupersedesOpenTicket selects the rows of runs that must not be pruned, since an older ticket would then start its run after all.
const SupersedesOpenTicket = `CASE WHEN exclusive_to IS NOT NULL AND queue_place = 0 AND first_id IS NULL AND ` + itsMode + ` = 'latest'
	AND runs.id = (SELECT max(b.id) FROM runs AS b
		WHERE b.exclusive_to = runs.exclusive_to AND b.workflow = runs.workflow AND b.queue_place + 0 = 0 AND b.first_id IS NULL)
	THEN (SELECT 1 FROM outbox AS older WHERE older.aggregate_id = runs.exclusive_to AND older.id + 0 < runs.id
		AND older.effect_type || '' = runs.workflow AND older.status || '' NOT IN ('done', 'discarded') LIMIT 1) IS NOT NULL ELSE FALSE END`

// dropSuperseded keeps the last run of a queue, unless a newer one has overtaken it. One that was scheduled also yields to a newer
// scheduled ticket, which debounces.
func (tx *Tx) dropSuperseded(q queue, last queuedRun) error {
	yields, err := tx.sql.Find(sqlNewerIsScheduled, []any{q.key, q.workflow, last.id}, new(int64))
	if err != nil {
		return err
	}
	isOvertaken, err := tx.sql.Find(sqlNewerHasBegun, []any{q.key, q.workflow, last.place}, new(int64))
	if err != nil {
		return err
	}
	if yields || isOvertaken {
		return tx.drop(q, last.mode, last.place)
	}
	return tx.drop(q, last.mode, last.place-1)
}

const (
	toDrop = ` WHERE id IN (SELECT id` + ofQueue + isQueued + ` AND queue_place <= $5 AND ` + itsMode + ` = $4
	AND NOT (` + isPastPivot + ` OR ` + hasTickets + `))`
	sqlDrop = `UPDATE runs SET due = 1, version = version + 1, held = 0, waits_for = '', state = 'rolling_back', cancelled = 1, order_cancelled = 1,
	cancelled_by = '` + byExclusive + `'` + toDrop + ` AND doubted_seq = 0`
	sqlHoldInsteadOfDrop = `UPDATE runs SET ` + setHeld + `, version = version + 1` + toDrop + ` AND held = 0 AND continued = 0`
)

// drop cancels the queued runs with a mode, up to a place. A lost database may have dropped a run in doubt, or carried half of it
// out. So an operator decides on that one. A rerun that has kept its pivot can't be rolled back, so it keeps its place. So does a
// run that has begun under max-runs.
func (tx *Tx) drop(q queue, mode string, upTo int64) error {
	return tx.sql.ExecAll([]string{sqlDrop, sqlHoldInsteadOfDrop}, q.args(mode, upTo)...)
}
