package views

import (
	"comanda/store/db"
	"comanda/store/outbox"
)

// Finished counts the tickets that no longer wait, by effect type and state. Pruned tickets do not count.
func (tx *Tx) Finished() ([]Depth, error) {
	return db.Collect(tx.sql, sqlDepthRest, nil, func(scan func(...any) error, d *Depth) error {
		return scan(&d.EffectType, &d.Status, &d.N)
	})
}

// By outbox_order_id and the index of the keys.
const sqlTicketsBeginning = `SELECT ` + outbox.LightColumns + ` FROM outbox WHERE id /*SQLite*/ IN /*PostgreSQL = ANY (ARRAY*/ (
	SELECT id FROM (SELECT id FROM outbox WHERE aggregate_id >= $1 AND aggregate_id < $2 ORDER BY aggregate_id LIMIT $3) AS of_aggregates
	UNION ALL SELECT id FROM (SELECT id FROM outbox WHERE idempotency_key >= $1 AND idempotency_key < $2 ORDER BY idempotency_key LIMIT $3) AS of_keys)
	/*SQLite*/ /*PostgreSQL )*/ ORDER BY id DESC`

// TicketsBeginning lists tickets whose aggregate or idempotency key begins with a text, newest first: up to limit for each
// of the two. Their long texts are shortened.
func (tx *Tx) TicketsBeginning(text string, limit int) ([]outbox.Ticket, error) {
	const lastCharacter = "\U0010FFFF"
	return db.Collect(tx.sql, sqlTicketsBeginning, []any{text, text + lastCharacter, limit}, outbox.ScanBrief)
}
