package views

import (
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

// Finished counts the tickets that no longer wait, by effect type and state. Pruned tickets do not count.
func (tx *Tx) Finished() ([]Depth, error) {
	return engine.Collect(tx.sql, sqlDepthRest, nil, func(scan func(...any) error, d *Depth) error {
		return scan(&d.EffectType, &d.Status, &d.N)
	})
}

// End is the moment at which a ticket was done or has failed.
type End struct {
	At     int64 // Unix milliseconds; for a ticket in review, when it was added
	Failed bool  // it is dead or in review
}

// By outbox_effect_type. With an equality PostgreSQL may walk the primary key instead, past the tickets of all other types.
const sqlNewestOfType = `SELECT status, coalesce(processed_at, created_at) FROM outbox
	WHERE ` + hasType + ` AND effect_type BETWEEN $1 AND $1 ORDER BY effect_type DESC, id DESC LIMIT $2`

// fewTickets are read first, so that an effect that has been quiet costs little however long its past is.
const fewTickets = 50

// EndsSince lists the ends since a time among the newest tickets of a type. It reads at most so many tickets, and isCut
// says that older ones may have ended since then too.
func (tx *Tx) EndsSince(effectType string, since int64, most int) (ends []End, isCut bool, err error) {
	ends, isCut, err = tx.endsOfNewest(effectType, since, min(fewTickets, most))
	if err != nil {
		return nil, false, err
	}
	if !isCut || most <= fewTickets {
		return ends, isCut, nil
	}
	return tx.endsOfNewest(effectType, since, most)
}

func (tx *Tx) endsOfNewest(effectType string, since int64, limit int) (ends []End, isCut bool, err error) {
	var read int
	var at int64
	err = tx.sql.Each(sqlNewestOfType, []any{effectType, limit}, func(scan func(...any) error) error {
		var status string
		if err := scan(&status, &at); err != nil {
			return err
		}
		read++
		failed := status == outbox.StatusDead || status == outbox.StatusReview
		if at >= since && (failed || status == outbox.StatusDone) {
			ends = append(ends, End{at, failed})
		}
		return nil
	})
	return ends, read == limit && at >= since, err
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
	return engine.Collect(tx.sql, sqlTicketsBeginning, []any{text, text + lastCharacter, limit}, outbox.ScanBrief)
}
