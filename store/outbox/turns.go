package outbox

import (
	"slices"

	"comanda/store/db"
)

// A ticket may come after others: a row of turns holds it back until that other one is done or discarded. The schema's
// triggers keep those rows, so it does not matter by which way, or by which program, a ticket is added or ends. They give a
// ticket that is held back a due time that never comes, so claims neither look at turns nor read past it.

const (
	heldDue     = 1 << 62
	heldDueText = `4611686018427387904`

	// IsUnfinished selects the tickets that hold their successors back.
	IsUnfinished = `status <> 'done' AND status <> 'discarded'`
	// NotHeldBack selects the tickets whose turn it is.
	NotHeldBack = `due_at <> ` + heldDueText
	// HeldBack selects the tickets that NotHeldBack leaves out.
	HeldBack = `due_at = ` + heldDueText
	// BeforeHeldBack is NotHeldBack as the end of a range in outbox_pending.
	BeforeHeldBack = `due_at < ` + heldDueText

	// andAdmitted leaves out the tickets that have arrived on a server and are not in their lines yet. A ticket without a
	// number and without an arrival was inserted with the triggers off.
	andAdmitted = ` /*SQLite*/ /*PostgreSQL AND (seq <> 0 OR NOT EXISTS (SELECT 1 FROM arrivals WHERE seq = 0))*/`
)

// ownDue is the due time that the ticket has once its turn has come.
func (t Ticket) ownDue() int64 {
	switch {
	case t.DueAt != heldDue:
		return t.DueAt
	case t.NotBefore > t.CreatedAt:
		return t.NotBefore
	}
	return 0
}

const sqlAddTurn = `INSERT INTO turns (ticket_id, after_id) SELECT id, $2 FROM outbox WHERE idempotency_key = $1 ON CONFLICT DO NOTHING`

// ComesAfter has the new ticket with a key wait until some unfinished ones are done or discarded.
func ComesAfter(tx *Tx, key string, earlier []int64) error {
	for _, id := range earlier {
		if _, err := tx.sql.Exec(sqlAddTurn, key, id); err != nil {
			return err
		}
	}
	return nil
}

const (
	sqlKeepPlace = `UPDATE outbox SET left_place = (SELECT place FROM lines WHERE ticket_id = $1) WHERE id = $1 AND EXISTS (SELECT 1 FROM lines WHERE ticket_id = $1)`
	sqlTakePlace = `INSERT INTO lines (aggregate_id, place, ticket_id) SELECT aggregate_id, left_place, id FROM outbox WHERE id = $1 AND left_place > 0 ON CONFLICT DO NOTHING`
	// The tickets before and behind one in its line.
	sqlNeighbours = `SELECT coalesce((SELECT ticket_id FROM lines WHERE aggregate_id = l.aggregate_id AND place < l.place ORDER BY place DESC LIMIT 1), 0),
	coalesce((SELECT ticket_id FROM lines WHERE aggregate_id = l.aggregate_id AND place > l.place ORDER BY place LIMIT 1), 0) FROM lines AS l WHERE ticket_id = $1`
	sqlPutTurn  = `INSERT INTO turns (ticket_id, after_id) VALUES ($1, $2) ON CONFLICT DO NOTHING`
	sqlDropTurn = `DELETE FROM turns WHERE ticket_id = $1 AND after_id = $2`
)

// KeepPlace notes where a ticket stands in its line, before an act ends it that can be undone.
func KeepPlace(tx *Tx, id int64) error { return tx.sql.Do(sqlKeepPlace, id) }

// Rejoin puts a ticket that is unfinished again back in its place. No other has taken that, since a new ticket of the
// aggregate rules an undo out.
func Rejoin(tx *Tx, id int64) error {
	var before, behind int64
	if err := tx.sql.Do(sqlTakePlace, id); err != nil {
		return err
	}
	if _, err := tx.sql.Find(sqlNeighbours, []any{id}, &before, &behind); err != nil {
		return err
	}
	if err := PutTurn(tx, id, before); err != nil {
		return err
	}
	if err := PutTurn(tx, behind, id); err != nil {
		return err
	}
	return tx.sql.Do(sqlDropTurn, behind, before)
}

// PutTurn has one unfinished ticket wait for another; 0 stands for none. If it is being sent, it waits before its next try.
func PutTurn(tx *Tx, id, after int64) error {
	if id == 0 || after == 0 {
		return nil
	}
	return tx.sql.Do(sqlPutTurn, id, after)
}

// endOfOvertaker is a due time for a row of outbox: 0, or the end of a lease from $3 on, if a ticket of its aggregate was
// being sent when a Rejoin held it back.
const endOfOvertaker = `coalesce((SELECT $3 + max(lease_ms) FROM outbox AS later WHERE status = 'processing'
	AND +aggregate_id = outbox.aggregate_id AND NOT ` + NotHeldBack + `), 0)`

const (
	sqlOrderType   = `INSERT INTO ordered_types (effect_type) VALUES ($1) ON CONFLICT DO NOTHING`
	sqlUnorderType = `DELETE FROM ordered_types WHERE effect_type = $1`
)

// setOrdered records which of the effects are Ordered. Tickets that stand in a line stay there.
func (tx *Tx) setOrdered(effects []TargetAddress, who string) error {
	newlyOrdered := false
	for _, e := range effects {
		text, code := sqlUnorderType, LogTargetUnordered
		if e.Ordered {
			text, code = sqlOrderType, LogTargetOrdered
		}
		n, err := tx.sql.Exec(text, e.Name)
		if err != nil {
			return err
		}
		if n == 0 {
			continue
		}
		newlyOrdered = newlyOrdered || e.Ordered
		if err := LogAs(tx, who, code, e.Name, ""); err != nil {
			return err
		}
	}
	if !newlyOrdered {
		return nil
	}
	return tx.lineUpBacklog()
}

// A ticket that others come after already is left out, since it could come to wait for one of them.
const (
	sqlOutOfLine = `SELECT id FROM outbox WHERE id IN (SELECT id FROM outbox WHERE status = 'pending' UNION ALL SELECT id FROM outbox WHERE status = 'processing'
		UNION ALL SELECT id FROM outbox WHERE status = 'dead' UNION ALL SELECT id FROM outbox WHERE status = 'review')
	AND seq <> 0 AND +effect_type IN (SELECT effect_type FROM ordered_types) AND NOT EXISTS (SELECT 1 FROM lines WHERE ticket_id = outbox.id)
	AND NOT EXISTS (SELECT 1 FROM turns WHERE after_id = outbox.id) ORDER BY seq, id`
	// It returns the error by which a server refuses this one ticket, or the empty text.
	sqlJoinLine = `/*SQLite*/ INSERT INTO lines (aggregate_id, place, ticket_id)
	SELECT aggregate_id, (SELECT coalesce(max(place), 0) + 1 FROM lines WHERE aggregate_id = outbox.aggregate_id), id FROM outbox WHERE id = $1 RETURNING ''
	/*PostgreSQL SELECT try_line($1)*/`
	sqlParkUnadmitted = `SELECT /*SQLite*/ $1, $2, $3 /*PostgreSQL park_unadmitted($1, $2, $3)*/`
)

// lineUpBacklog puts the tickets in line that were added before their effect was ordered.
func (tx *Tx) lineUpBacklog() error {
	ids, err := db.Collect(tx.sql, sqlOutOfLine, nil, db.ScanID)
	if err != nil {
		return err
	}
	for _, id := range ids {
		if err := tx.joinLineOrPark(id); err != nil {
			return err
		}
	}
	return nil
}

// joinLineOrPark sends a pending ticket that its line refuses to review, as its admission would have.
func (tx *Tx) joinLineOrPark(id int64) error {
	var refusal string
	if _, err := tx.sql.Find(sqlJoinLine, []any{id}, &refusal); err != nil {
		return err
	}
	if refusal == "" {
		return nil
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlParkUnadmitted, id, seq, refusal); err != nil {
		return err
	}
	return tx.hooks.Changed(id)
}

// turn says that a ticket waits for another.
type turn struct {
	ticket, after int64
	isPending     bool // the waiting ticket
	afterIsInLine bool
}

// All turns of the tickets that wait for one of $1, by turns_after and the primary keys.
const sqlTurnsBehind = `SELECT ticket_id, after_id, EXISTS (SELECT 1 FROM outbox WHERE id = turns.ticket_id AND status || '' = 'pending'),
	EXISTS (SELECT 1 FROM lines WHERE lines.ticket_id = turns.after_id) FROM turns
	WHERE ticket_id IN (SELECT behind.ticket_id FROM turns AS behind WHERE behind.after_id IN (SELECT value FROM json_each($1)))
	ORDER BY ticket_id, after_id`

// By the primary key.
const sqlTurnsOf = `SELECT ticket_id, after_id, FALSE, EXISTS (SELECT 1 FROM lines WHERE lines.ticket_id = turns.after_id) FROM turns
	WHERE ticket_id IN (SELECT value FROM json_each($1)) ORDER BY ticket_id, after_id`

func scanTurn(scan func(...any) error, t *turn) error {
	return scan(&t.ticket, &t.after, &t.isPending, &t.afterIsInLine)
}

// ReleasedBy lists the other pending tickets that would wait for none once these are discarded or done, oldest first. It
// foretells the triggers lines_leave and turns_release.
func (tx *Tx) ReleasedBy(ids []int64) ([]int64, error) {
	list := []any{db.IDList(ids)}
	behind, err := db.Collect(tx.sql, sqlTurnsBehind, list, scanTurn)
	if err != nil {
		return nil, err
	}
	if len(behind) == 0 {
		return nil, nil
	}
	own, err := db.Collect(tx.sql, sqlTurnsOf, list, scanTurn)
	if err != nil {
		return nil, err
	}
	e := ending{ends: map[int64]bool{}, turnsOf: map[int64][]turn{}, free: map[int64]bool{}}
	for _, id := range ids {
		e.ends[id] = true
	}
	for _, t := range slices.Concat(behind, own) {
		e.turnsOf[t.ticket] = append(e.turnsOf[t.ticket], t)
	}
	var released []int64
	for _, t := range behind {
		if t.isPending && !e.ends[t.ticket] && e.isFree(t.ticket) {
			released = append(released, t.ticket)
		}
	}
	return slices.Compact(released), nil
}

// ending is some tickets that are about to end, and the turns around them.
type ending struct {
	ends    map[int64]bool
	turnsOf map[int64][]turn
	free    map[int64]bool // the answers of isFree so far
}

// isFree reports whether a ticket has no turn left afterwards. A ticket that leaves the middle of a line hands its own
// turns on to the next.
func (e ending) isFree(id int64) bool {
	free, known := e.free[id]
	if known {
		return free
	}
	e.free[id] = false // also ends a cycle that another client has written
	for _, t := range e.turnsOf[id] {
		if !e.ends[t.after] {
			return false
		}
		if t.afterIsInLine && !e.isFree(t.after) {
			return false
		}
	}
	e.free[id] = true
	return true
}
