package outbox

import (
	"slices"

	"comanda/store/db"
)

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
