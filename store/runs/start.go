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
	var claimed []int64
	var expected [][]any
	for _, t := range tickets {
		claimed = append(claimed, t.ID)
		expected = append(expected, []any{t.ID})
	}
	tx.sql.Expect(len(expected), expected...)
	ids, err := db.Collect(tx.sql, sqlStartRuns, []any{db.IDList(claimed), token, name, tx.sql.Now()}, db.ScanID)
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
