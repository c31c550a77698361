package views

import (
	"math"

	"comanda/store/db"
	"comanda/store/outbox"
)

// Finished counts the tickets that no longer wait, by effect type and state. Pruned tickets do not count.
func (tx *Tx) Finished() ([]Depth, error) {
	return db.Collect(tx.sql, sqlDepthRest, nil, func(scan func(...any) error, d *Depth) error {
		return scan(&d.EffectType, &d.Status, &d.N)
	})
}

// End is the moment at which a ticket was done or has failed.
type End struct {
	At     int64 // Unix milliseconds; for a ticket in review, when it was added
	Failed bool  // it is dead or in review
}

const (
	// By outbox_effect_type. With an equality PostgreSQL may walk the primary key instead, past the tickets of all other types.
	sqlNewestOfType = `SELECT id, status, coalesce(processed_at, created_at) FROM outbox WHERE ` + hasType + `
	AND /*SQLite*/ effect_type = $1 AND id < $2 /*PostgreSQL effect_type >= $1 AND (effect_type, id) < ($1, $2)*/
	ORDER BY effect_type DESC, id DESC LIMIT $3`
	// By outbox_pending.
	sqlNextOfType = `SELECT id FROM outbox WHERE status = 'pending' AND effect_type = $1 ORDER BY due_at, id LIMIT 1`
)

// fewTickets are read first, so that an effect that has been quiet costs little however long its past is.
const fewTickets = 50

// stretch is what some tickets of one type, which follow each other, have shown.
type stretch struct {
	ends        []End
	isCut       bool // older tickets may have ended in the time that was asked for
	oldest      int64
	oldestWaits bool
}

// EndsSince lists the ends since a time among so many of a type's newest tickets. If a backlog reaches past those, it reads
// as many again from the ticket that is next in line, since no index finds done tickets by their time. isCut says that
// other tickets may have ended since then too.
func (tx *Tx) EndsSince(effectType string, since int64, most int) (ends []End, isCut bool, err error) {
	newest, err := tx.stretchBefore(effectType, math.MaxInt64, since, min(fewTickets, most))
	if err != nil {
		return nil, false, err
	}
	if newest.isCut && most > fewTickets {
		newest, err = tx.stretchBefore(effectType, math.MaxInt64, since, most)
		if err != nil {
			return nil, false, err
		}
	}
	if !newest.isCut || !newest.oldestWaits {
		return newest.ends, newest.isCut, nil
	}
	next := newest.oldest
	if _, err := tx.sql.Find(sqlNextOfType, []any{effectType}, &next); err != nil {
		return nil, false, err
	}
	older, err := tx.stretchBefore(effectType, min(next, newest.oldest), since, most)
	return append(newest.ends, older.ends...), true, err
}

func (tx *Tx) stretchBefore(effectType string, id, since int64, limit int) (s stretch, err error) {
	var read int
	var at int64
	err = tx.sql.Each(sqlNewestOfType, []any{effectType, id, limit}, func(scan func(...any) error) error {
		var status string
		if err := scan(&s.oldest, &status, &at); err != nil {
			return err
		}
		read++
		s.oldestWaits = status == outbox.StatusPending || status == outbox.StatusProcessing
		failed := status == outbox.StatusDead || status == outbox.StatusReview
		if at >= since && (failed || status == outbox.StatusDone) {
			s.ends = append(s.ends, End{at, failed})
		}
		return nil
	})
	s.isCut = read == limit && (at >= since || s.oldestWaits)
	return s, err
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
