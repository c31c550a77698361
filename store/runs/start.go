package runs

import (
	"slices"

	"comanda/store/db"
	"comanda/store/outbox"
)

const (
	isExclusive = `(SELECT exclusive FROM workflow_definitions WHERE digest = (SELECT digest FROM workflows WHERE name = $3)) <> ''`
	isLimited   = `(SELECT max_runs FROM workflows WHERE name = $3) > 0`
)

// It names the claim's token, so a relay that has lost its lease starts nothing.
const sqlStartRuns = `INSERT INTO runs (id, workflow, digest, started_at, exclusive_to, is_limited, queue_place)
	SELECT id, $3, (SELECT digest FROM workflows WHERE name = $3), $4,
	CASE WHEN ` + isExclusive + ` THEN aggregate_id END, CASE WHEN ` + isLimited + ` THEN 1 ELSE 0 END,
	CASE WHEN ` + isLimited + ` THEN ` + afterEarlierStarts + ` + row_number() OVER (ORDER BY ` + commitOrder + `)
		WHEN ` + isExclusive + ` THEN ` + commitOrder + ` ELSE 0 END FROM outbox
	WHERE id` + inList + ` AND status || '' = 'processing' AND claim_token = $2 ON CONFLICT DO NOTHING RETURNING id`

// StartRuns starts a run for each claimed ticket of a workflow, and makes the ticket done. It returns how many have started.
func (tx *Tx) StartRuns(token, name string, tickets []outbox.Ticket) (started int, err error) {
	tickets, err = tx.parkDiffering(token, tickets)
	if err != nil {
		return 0, err
	}
	tickets, children, err := tx.admitChildren(token, tickets)
	if err != nil {
		return 0, err
	}
	ids, err := tx.insertRuns(token, name, tickets)
	if err != nil {
		return 0, err
	}
	if len(ids) == 0 {
		return 0, nil
	}
	if err := tx.adopt(children); err != nil {
		return 0, err
	}
	tickets = slices.DeleteFunc(slices.Clone(tickets), func(t outbox.Ticket) bool { return !slices.Contains(ids, t.ID) })
	err = tx.takeOverKept(tickets)
	if err != nil {
		return 0, err
	}
	if err := tx.doubtNewRuns(ids); err != nil {
		return 0, err
	}
	if err := tx.holdDiffering(ids); err != nil {
		return 0, err
	}
	if err := tx.sql.Do(sqlSetDeadlines, db.IDList(ids), tx.sql.Now()); err != nil {
		return 0, err
	}
	outbox.RunsStarted(tx.outbox, tickets)
	_, err = tx.outbox.RememberAll(tickets, name, "remote")
	return len(ids), err
}

// insertRuns returns the ids of the new runs.
func (tx *Tx) insertRuns(token, name string, tickets []outbox.Ticket) ([]int64, error) {
	var claimed []int64
	var expected [][]any
	for _, t := range tickets {
		claimed = append(claimed, t.ID)
		expected = append(expected, []any{t.ID})
	}
	tx.sql.Expect(len(expected), expected...)
	return db.Collect(tx.sql, sqlStartRuns, []any{db.IDList(claimed), token, name, tx.sql.Now()}, db.ScanID)
}

const sqlStartUnqueued = `INSERT INTO runs (id, workflow, digest, started_at) VALUES {?int, $1, $2, $3}`

// startOrdinary is StartRuns for tickets that a transition's guard has passed. like is one of their runs.
func (tx *Tx) startOrdinary(token string, like DueRun, tickets []outbox.Ticket) (err error) {
	var ids []int64
	for _, t := range tickets {
		ids = append(ids, t.ID)
	}
	if like.queueKey != nil || like.isLimited {
		_, err = tx.insertRuns(token, like.workflow, tickets)
	} else {
		err = tx.sql.DoRows(sqlStartUnqueued, db.Keys(ids), like.workflow, like.Digest, tx.sql.Now())
	}
	if err != nil {
		return err
	}
	if like.hasDeadline {
		if err := tx.sql.Do(sqlSetDeadlines, db.IDList(ids), tx.sql.Now()); err != nil {
			return err
		}
	}
	_, err = tx.outbox.RememberAll(tickets, like.workflow, "remote")
	return err
}
