package outbox

import (
	"cmp"
	"slices"

	"comanda/store/db"
)

// SQLPendingTypes lists the effect types that have pending tickets, by stepping from one to the next in outbox_pending.
// PostgreSQL's view queue_heads begins at each type's row in queue_floors. For an EXISTS it would hash all waiting tickets.
const SQLPendingTypes = `/*SQLite*/ WITH RECURSIVE kinds(kind) AS (
	SELECT min(effect_type) FROM outbox WHERE status = 'pending'
	UNION ALL
	SELECT (SELECT min(effect_type) FROM outbox WHERE status = 'pending' AND effect_type > kind) FROM kinds WHERE kind IS NOT NULL
) SELECT kind FROM kinds WHERE kind IS NOT NULL
/*PostgreSQL SELECT kind FROM queue_heads WHERE head IS NOT NULL
	OR (SELECT due_at FROM outbox WHERE status = 'pending' AND effect_type = kind AND due_at > 0 ORDER BY due_at LIMIT 1) > 0 ORDER BY kind*/`

// The oldest new tickets of a type: they lie in id order at due_at = 0 in outbox_pending.
const (
	fromAnyNew = `FROM outbox WHERE status = 'pending' AND effect_type = $1 AND due_at = 0
	/*SQLite*/ /*PostgreSQL AND id >= coalesce((SELECT floor FROM queue_floors WHERE effect_type = $1), -9223372036854775808)*/`
	fromNew = fromAnyNew + andAdmitted
	sqlNew  = `SELECT id ` + fromNew + ` ORDER BY id LIMIT $2`
)

// The tickets whose due time has passed longest ago, and backoffs that end more than LongestWait ahead, as for scanQueued.
const sqlDelayed = `SELECT id, ` + queuePosition + ` FROM (SELECT id FROM outbox WHERE status = 'pending' AND effect_type = $1 AND due_at > 0 AND due_at <= $2` + andAdmitted + `
		ORDER BY due_at, id LIMIT $4) AS passed
	UNION ALL SELECT id, id FROM (SELECT id FROM ` + byBackoff + InBackoffAfter + ` AND effect_type = $1 LIMIT $4) AS far`

// queuePosition orders the due tickets. It is a ticket's id, but an element of a wide step joins the back of the queue when it
// enters its window. That is how runs take turns at an effect.
const queuePosition = `coalesce((SELECT behind_id + 1 FROM step_windows WHERE ticket_id = id), id)`

// queued is a due ticket with its queuePosition.
type queued struct{ id, position int64 }

func scanQueued(scan func(...any) error, q *queued) error { return scan(&q.id, &q.position) }

// PendingTypes lists the effect types that have pending tickets. Its cost does not grow with the number of those tickets.
func (tx *Tx) PendingTypes() (kinds []string, err error) {
	err = tx.sql.Glance(func() (err error) {
		kinds, err = db.Collect(tx.sql, SQLPendingTypes, nil, db.ScanText)
		return err
	})
	return kinds, err
}

// due returns the ids of the first due tickets in the queue, at most limit. It reads no ticket's row, so a bad one can't make
// it fail.
func (tx *Tx) due(kinds []string, limit int) ([]int64, error) {
	var all []queued
	read := limit + tx.db.skipped.len()
	for _, kind := range kinds {
		fresh, err := db.Collect(tx.sql, sqlNew, []any{kind, read}, db.ScanID)
		if err != nil {
			return nil, err
		}
		delayed, err := db.Collect(tx.sql, sqlDelayed, []any{kind, tx.now, tx.now + LongestWait.Milliseconds(), read}, scanQueued)
		if err != nil {
			return nil, err
		}
		for _, id := range fresh {
			all = append(all, queued{id: id, position: id})
		}
		all = append(all, delayed...)
	}
	slices.SortFunc(all, func(a, b queued) int { return cmp.Or(cmp.Compare(a.position, b.position), cmp.Compare(a.id, b.id)) })
	var ids []int64
	for _, q := range all {
		ids = append(ids, q.id)
	}
	ids = slices.Compact(tx.unskipped(ids)) // a wrong index may hold a ticket twice
	return ids[:min(len(ids), limit)], nil
}

// claimBytes bounds the payloads of a claim, so that a backlog of large ones can't exhaust the memory. A payload is large if it
// exceeds an equal share of these bytes. Only the large ones are added up, so an ordinary claim reads no sizes. The others can't
// exceed claimBytes either, which makes twice as much in all.
const claimBytes = 2 << 20

// Those of some tickets that must be claimed alone, or last, or not at all, and those with more than $3 bytes. Neither database
// reads a payload for its octet_length.
const sqlSuspects = `SELECT id, crashes >= $2, fails_alone <> 0, ` + IsImpossible + `,
	CASE WHEN octet_length(payload) > $3 THEN octet_length(payload) ELSE 0 END FROM outbox WHERE id IN (SELECT value FROM json_each($1))
	AND (crashes >= $2 OR fails_alone <> 0 OR ` + IsImpossible + ` OR octet_length(payload) > $3)`

// together returns the first ids that may share a claim, and whether any of the given ones fails alone. A ticket with
// aloneAfter crashes is claimed alone, large payloads share claimBytes, and an impossible row is an error.
func (tx *Tx) together(ids []int64) (first []int64, someFailAlone bool, err error) {
	if len(ids) == 0 {
		return nil, false, nil
	}
	n := len(ids)
	share := claimBytes / len(ids)
	largeBytes := map[int64]int64{}
	err = tx.forTickets(ids, "", func(some []int64) error {
		return tx.sql.Each(sqlSuspects, []any{db.IDList(some), aloneAfter, share}, func(scan func(...any) error) error {
			var id, bytes int64
			var crashes, failsAlone, impossible bool
			if err := scan(&id, &crashes, &failsAlone, &impossible, &bytes); err != nil {
				return err
			}
			if impossible {
				return errImpossible
			}
			largeBytes[id] = bytes
			someFailAlone = someFailAlone || failsAlone
			if crashes { // the claim ends before this ticket, or has it alone if it is the first
				n = min(n, max(1, slices.Index(ids, id)))
			}
			return nil
		})
	})
	return withinClaimBytes(ids[:n], largeBytes), someFailAlone, err
}

// withinClaimBytes ends a claim before the first ticket that does not fit, so that none is overtaken. It always keeps one ticket,
// or a payload above claimBytes would block its queue.
func withinClaimBytes(ids []int64, largeBytes map[int64]int64) []int64 {
	var sum int64
	for i, id := range ids {
		sum += largeBytes[id]
		if sum > claimBytes {
			return ids[:max(1, i)]
		}
	}
	return ids
}
