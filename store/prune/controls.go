package prune

import (
	"math"

	"comanda/store/db"
	"comanda/store/outbox"
)

// The last success before each send in doubt, and before attempt $2. By attempts_unknown and attempts_done.
const sqlControls = `SELECT DISTINCT coalesce((SELECT ticket_id FROM attempts WHERE target = $1 AND (outcome = 'done' OR outcome = 'found')
		AND closed_seq = 0 AND id < doubt.id ORDER BY id DESC LIMIT 1), 0)
	FROM (SELECT id FROM ` + outbox.FromSendsInDoubt + ` AND (target || '' = $1 OR ` + outbox.IsPresumed + `) UNION ALL SELECT CAST($2 AS BIGINT)) AS doubt`

// controlsOf lists the tickets that outbox.Tx.ControlTicket needs for an effect's sends in doubt, and for its next one.
func (tx *Tx) controlsOf(effect string) ([]int64, error) {
	return db.Collect(tx.sql, sqlControls, []any{effect, int64(math.MaxInt64)}, db.ScanID)
}
