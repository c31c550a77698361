package outbox

import (
	"cmp"
	"context"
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

// PendingTypes lists the effect types that have pending tickets. Its cost does not grow with the number of those tickets.
func (tx *Tx) PendingTypes() (kinds []string, err error) {
	err = tx.sql.AllowStale(func() (err error) {
		kinds, err = db.Collect(tx.sql, SQLPendingTypes, nil, db.ScanText)
		return err
	})
	return kinds, err
}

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

// dueIn is due within a scope.
func (tx *Tx) dueIn(s Scope, kinds []string, limit int) (ids []int64, err error) {
	if s.serves == nil {
		return tx.due(kinds, limit)
	}
	for _, kind := range kinds {
		wanted := limit - len(ids)
		if wanted <= 0 {
			break
		}
		served, err := tx.served(s, kind, 4*limit, wanted)
		if err != nil {
			return nil, err
		}
		ids = append(ids, served...)
	}
	slices.Sort(ids)
	return ids, nil
}

// served returns up to limit due tickets of a type that are in the scope. A server sends all the rows that are asked for, so
// it first looks among so many as read says, and among more only if those belong to other gateways.
func (tx *Tx) served(s Scope, kind string, read, limit int) ([]int64, error) {
	for {
		ids, more, err := tx.servedAmong(s, kind, read, limit)
		if err != nil {
			return nil, err
		}
		if len(ids) == limit || !more {
			return ids, nil
		}
		read *= 16
	}
}

// servedAmong returns up to limit tickets of the scope among so many due ones, and whether there may be more of those.
func (tx *Tx) servedAmong(s Scope, kind string, read, limit int) (ids []int64, more bool, err error) {
	err = tx.eachDue(kind, read, func(id int64, gateway string) error {
		if len(ids) == limit {
			return db.ErrEnough
		}
		read--
		if s.serves(gateway) && !tx.skips(id) {
			ids = append(ids, id)
		}
		return nil
	})
	return ids, read == 0, err
}

// By outbox_pending, tickets that have waited first. It reads past the due tickets of other gateways. SQLite would prepare
// it anew for each bare parameter of LIMIT.
const sqlDueWithRefs = `SELECT id, payload, ` + orderRefs + ` FROM outbox WHERE status = 'pending' AND effect_type = $1 AND due_at > 0 AND due_at <= $2` + andAdmitted + `
	UNION ALL SELECT id, payload, ` + orderRefs + ` FROM ` + byBackoff + InBackoffAfter + ` AND effect_type = $1
	UNION ALL SELECT id, payload, ` + orderRefs + ` FROM outbox WHERE status = 'pending' AND effect_type = $1 AND due_at = 0` + andAdmitted + ` LIMIT $4 + 0`

// eachDue calls ticket for up to limit due tickets of a type, with their refs.gateway.
func (tx *Tx) eachDue(kind string, limit int, ticket func(id int64, gateway string) error) error {
	return tx.sql.Each(tx.db.orders.Fill(sqlDueWithRefs), []any{kind, tx.now, tx.now + LongestWait.Milliseconds(), limit}, func(scan func(...any) error) error {
		var id int64
		var o Outgoing
		if err := scan(&id, &o.Payload, &o.SaleRefs); err != nil {
			return err
		}
		return ticket(id, o.Refs()["gateway"])
	})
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

// inLine is a due ticket, as inLineColumns read it.
type inLine struct {
	id       int64
	place    int64 // the sequence number since which it waits
	cameAt   int64 // when it was added, or became due
	position int64 // see queuePosition
}

func byPlace(a, b inLine) int { return cmp.Or(cmp.Compare(a.place, b.place), cmp.Compare(a.id, b.id)) }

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

// A claim of an at-least-once effect may take tickets that have no worker yet. A crash leaves them in doubt, which in that mode
// only means that they are sent.

// mayBePrefetched selects an application's small tickets that were never claimed. A retry may be of a ticket that crashes the
// process, and a step of a run or a ticket of an order must meet its gate just before its send.
const mayBePrefetched = `(attempts = 0 AND ` + isSmall + ` AND NOT ` + isStep + ` AND NOT ` + ofOrder + `)`

// prefetchFor is how many tickets a claim may take beyond its limit. The database's delivery mode decides, since during a
// deploy the process may have another.
func (r ClaimRequest) prefetchFor(delivery DeliveryMode) int {
	if delivery != AtLeastOnce || !IsOwnEffect(r.Scope.target) {
		return 0
	}
	return r.Prefetch
}

const sqlNotToPrefetch = `SELECT id FROM outbox WHERE ` + isAmong + ` AND NOT ` + mayBePrefetched + ` ORDER BY ` + db.Sorted + `id`

// cutPrefetch returns the first limit due tickets, and those after them up to the first that may not be prefetched. That one
// is then the next to get a worker.
func (tx *Tx) cutPrefetch(due []int64, limit int) ([]int64, error) {
	if len(due) <= limit {
		return due, nil
	}
	unfit, err := db.Collect(tx.sql, tx.db.orders.Fill(sqlNotToPrefetch), []any{db.IDList(due[limit:])}, db.ScanID)
	if err != nil {
		return nil, err
	}
	for i := limit; i < len(due); i++ {
		if slices.Contains(unfit, due[i]) {
			return due[:i], nil
		}
	}
	return due, nil
}

// Interrupted reports whether this process has paused the claim's target or the relay since the claim, or has found the target
// failing. A prefetched ticket must then not be sent.
func (c Claim) Interrupted() bool { return c.target != nil && c.target.halts.Load() != c.haltsBefore }

// noteHalt interrupts the standing claims of a target once this transaction is committed.
func (tx *Tx) noteHalt(target string) {
	state := tx.db.stateOf(target)
	tx.sql.OnCommit(func() { state.halts.Add(1) })
}

// noteHaltOfAll is noteHalt for every target.
func (tx *Tx) noteHaltOfAll() {
	tx.sql.OnCommit(func() {
		tx.db.mu.Lock()
		defer tx.db.mu.Unlock()
		for _, state := range tx.db.targets {
			state.halts.Add(1)
		}
	})
}

// On a server, a ticket type's floor is the id from which a claim searches for new tickets, so that it need not read past
// finished ones.
// No trigger lowers a floor for a row that is put back with its old id and seq, or with triggers off.
const (
	sqlDropWrongFloors = `SELECT /*SQLite*/ NULL /*PostgreSQL drop_wrong_floors()*/`
	floorsTrustedMS    = 10_000
)

func (d *DB) floorsInDoubt(now int64) bool {
	last := d.floorsChecked.Load()
	return d.OnServer() && max(now-last, last-now) >= floorsTrustedMS
}

// checkFloors looks below a server's floors at a process's first claim, and then from time to time.
func (tx *Tx) checkFloors() error {
	if !tx.db.floorsInDoubt(tx.now) {
		return nil
	}
	tx.sql.OnCommit(func() { tx.db.floorsChecked.Store(tx.now) })
	_, err := tx.sql.Exec(sqlDropWrongFloors)
	return err
}

const sqlRaiseFloors = `SELECT /*SQLite*/ NULL /*PostgreSQL raise_floors()*/`

// raiseFloors lets a server's claims skip finished tickets. It does so about once in 500 claimed ones.
func (tx *Tx) raiseFloors(claimed []int64) error {
	if !tx.db.OnServer() || !floorsMayLag(claimed) {
		return nil
	}
	_, err := tx.sql.Exec(sqlRaiseFloors)
	return err
}

func floorsMayLag(claimed []int64) bool {
	return slices.ContainsFunc(claimed, func(id int64) bool { return id%500 == 0 })
}

// Admit has a server give the tickets of other clients their sequence numbers now.
func Admit(ctx context.Context, d *DB) { db.Poll(ctx, d.file) }
