package outbox

import (
	"cmp"
	"slices"

	"comanda/store/db"
)

// A ticket that fails while its target takes others stands at the back of the line. It is claimed only for workers that no
// other ticket needs.

// backOfLine is how a claim treats the tickets that fail alone. The zero value treats them like any other.
type backOfLine struct {
	applies  bool
	room     int
	oneFirst bool
}

// WithRoomForFailing has a claim take at most room tickets that fail alone, and only after all others. With oneFirst, one of
// them goes before those.
func (s Scope) WithRoomForFailing(room int, oneFirst bool) Scope {
	s.back = backOfLine{applies: true, room: max(0, room), oneFirst: oneFirst}
	return s
}

// FailsAlone reports whether a ticket of the claim comes from the back of the line.
func (c Claim) FailsAlone(ticket int64) bool { return slices.Contains(c.failAlone, ticket) }

// By outbox_pending and outbox_failed. Each reads past the tickets of the other.
const (
	fromFront       = inLineColumns + `WHERE status = 'pending' AND effect_type = $1 AND fails_alone = 0` + andAdmitted
	sqlFrontNew     = fromFront + ` AND due_at = 0 AND $2 <> 0 ORDER BY id LIMIT $3`
	sqlFrontDelayed = fromFront + ` AND due_at > 0 AND due_at <= $2 ORDER BY due_at, id LIMIT $3`
	sqlBackOfLine   = inLineColumns + `/*SQLite*/ INDEXED BY outbox_failed /*PostgreSQL*/ WHERE failed_seq > 0 AND status || '' = 'pending'
	AND effect_type = $1 AND fails_alone <> 0 AND (due_at <= $2 OR due_at > $2 + ` + longestWaitText + ` AND ` + isBackoff + `) ORDER BY failed_seq LIMIT $3`
	longestWaitText = `86400000`
)

// frontFirst is dueIn for a line in which some due tickets fail alone. It returns those among its choice too.
func (tx *Tx) frontFirst(s Scope, kinds []string, limit int) (ids, failAlone []int64, err error) {
	front, err := tx.firstOfEach(s, kinds, limit, sqlFrontNew, sqlFrontDelayed)
	if err != nil {
		return nil, nil, err
	}
	back, err := tx.firstOfEach(s, kinds, limit, sqlBackOfLine)
	if err != nil {
		return nil, nil, err
	}
	slices.SortFunc(front, func(a, b inLine) int { return cmp.Or(cmp.Compare(a.position, b.position), cmp.Compare(a.id, b.id)) })
	slices.SortFunc(back, byPlace)

	fromBack := max(0, limit-len(front))
	if s.back.oneFirst {
		fromBack = max(1, fromBack)
	}
	fromBack = min(fromBack, s.back.room, len(back))
	for _, one := range back[:fromBack] {
		failAlone = append(failAlone, one.id)
	}
	for _, one := range front[:min(len(front), limit-fromBack)] {
		ids = append(ids, one.id)
	}
	ids = append(ids, failAlone...)
	slices.Sort(ids)
	return ids, failAlone, nil
}

// inLine is a due ticket, as inLineColumns read it.
type inLine struct {
	id       int64
	place    int64 // the sequence number since which it waits
	cameAt   int64 // when it was added, or became due
	position int64 // see queuePosition
}

func byPlace(a, b inLine) int { return cmp.Or(cmp.Compare(a.place, b.place), cmp.Compare(a.id, b.id)) }

// firstOfEach returns, for each query and type, its first tickets that are in the scope. A query takes the type, the time
// and a number of rows.
func (tx *Tx) firstOfEach(s Scope, kinds []string, limit int, queries ...string) (all []inLine, err error) {
	for _, kind := range kinds {
		for _, query := range queries {
			found, err := tx.firstOf(s, kind, limit, query)
			if err != nil {
				return nil, err
			}
			all = append(all, found...)
		}
	}
	return all, nil
}

// firstOf reads more rows only if the first ones are skipped, or belong to other gateways.
func (tx *Tx) firstOf(s Scope, kind string, limit int, query string) ([]inLine, error) {
	for read := limit; ; read *= 16 {
		rows, err := db.Collect(tx.sql, query, []any{kind, tx.now, read}, func(scan func(...any) error, one *inLine) error {
			return scan(&one.id, &one.place, &one.cameAt, &one.position)
		})
		if err != nil {
			return nil, err
		}
		mayBeMore := len(rows) == read
		rows, err = tx.withinScope(s, rows)
		if err != nil {
			return nil, err
		}
		if len(rows) >= limit || !mayBeMore {
			return rows[:min(len(rows), limit)], nil
		}
	}
}

const sqlRefsOf = `SELECT id, payload, ` + orderRefs + ` FROM outbox WHERE id IN (SELECT value FROM json_each($1)) ORDER BY id`

// withinScope leaves out the tickets that are skipped, and those of other gateways.
func (tx *Tx) withinScope(s Scope, rows []inLine) ([]inLine, error) {
	rows = slices.DeleteFunc(rows, func(one inLine) bool { return tx.skips(one.id) })
	if s.serves == nil || len(rows) == 0 {
		return rows, nil
	}
	var ids []int64
	for _, one := range rows {
		ids = append(ids, one.id)
	}
	served := map[int64]bool{}
	err := tx.sql.Each(tx.db.orders.Fill(sqlRefsOf), []any{db.IDList(ids)}, func(scan func(...any) error) error {
		var id int64
		var o Outgoing
		if err := scan(&id, &o.Payload, &o.SaleRefs); err != nil {
			return err
		}
		served[id] = s.serves(o.Refs()["gateway"])
		return nil
	})
	return slices.DeleteFunc(rows, func(one inLine) bool { return !served[one.id] }), err
}
