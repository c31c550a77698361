package views

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"comanda/store/db"
	"comanda/store/db/postgres"
	"comanda/store/shop"
)

// Rows that are only ever added, newest first from $1 on, at most $2: id, seq, and whether there is something to tell of
// them.
const (
	sqlOrdersBack   = `SELECT rowid, seq, 1 FROM orders WHERE rowid < $1 ORDER BY rowid DESC LIMIT $2`
	sqlEventsBack   = `SELECT rowid, seq, outcome = 'already_decided' OR clock_untrusted <> '' FROM events WHERE rowid < $1 ORDER BY rowid DESC LIMIT $2`
	sqlActsBack     = `SELECT id, seq, 1 FROM operator_log WHERE id < $1 ORDER BY id DESC LIMIT $2`
	sqlAttemptsBack = `SELECT id, seq, 1 FROM attempts WHERE id < $1 ORDER BY id DESC LIMIT $2`
	sqlTicketsBack  = `SELECT id, seq, 0 FROM outbox WHERE id < $1 ORDER BY id DESC LIMIT $2`
)

// addedRows finds the rows that were added since.
func (f *Follower) addedRows(ctx context.Context, to int64) (all []found, err error) {
	floor, err := f.orderedFloor(ctx)
	if err != nil {
		return nil, err
	}
	for _, of := range []struct {
		text string
		tell teller
		note map[int64]struct{} // rows that may still change
	}{
		{sqlEventsBack, tellEvent, nil}, {sqlOrdersBack, tellOrder, nil}, {sqlActsBack, tellAct, nil},
		{sqlTicketsBack, nil, f.open},
	} {
		err := f.scanBack(ctx, of.text, floor, func(id, seq int64, told bool) {
			if of.note != nil {
				of.note[id] = struct{}{}
			}
			if told && seq <= to {
				all = append(all, found{seq, id, of.tell})
			}
		})
		if err != nil {
			return nil, err
		}
	}
	if err := f.watchArrivals(ctx); err != nil {
		return nil, err
	}
	attempts, err := f.addedAttempts(ctx, floor)
	for _, id := range slices.Sorted(maps.Keys(attempts)) {
		f.tries[id] = struct{}{}
		if attempts[id] <= to {
			all = append(all, found{attempts[id], id, tellBegun})
		}
	}
	return all, err
}

const sqlAttemptsSince = `SELECT id, seq FROM attempts WHERE ticket_id IN (SELECT value FROM json_each($1)) AND +seq > $2`

// addedAttempts returns the sequence numbers of the new attempts, by id. An optimistic transaction draws its id before it has the lock, so
// that may lie below those that are told. Its ticket is watched.
func (f *Follower) addedAttempts(ctx context.Context, floor int64) (map[int64]int64, error) {
	seqs := map[int64]int64{}
	err := f.scanBack(ctx, sqlAttemptsBack, floor, func(id, seq int64, _ bool) { seqs[id] = seq })
	if err != nil || !f.db.HasOptimisticTx() {
		return seqs, err
	}
	for page := range slices.Chunk(slices.Collect(maps.Keys(f.open)), followRows) {
		err := f.db.View(ctx, func(tx *Tx) error {
			return tx.sql.Each(sqlAttemptsSince, []any{db.IDList(page), f.seq}, func(scan func(...any) error) error {
				var id, seq int64
				err := scan(&id, &seq)
				seqs[id] = seq
				return err
			})
		})
		if err != nil {
			return nil, err
		}
	}
	return seqs, nil
}

const sqlArrivals = `SELECT /*SQLite*/ 0 WHERE $1 < 0 /*PostgreSQL ticket_id FROM arrivals WHERE seq = 0 UNION ALL SELECT ticket_id FROM arrivals WHERE seq > $1*/`

// watchArrivals watches the tickets of a server's other clients. One that commits late lies below those that are told.
func (f *Follower) watchArrivals(ctx context.Context) error {
	if !f.db.OnServer() {
		return nil
	}
	var now int64
	err := f.db.View(ctx, func(tx *Tx) (err error) {
		now, err = tx.sql.CommittedSeq()
		return cmp.Or(err, tx.ids(sqlArrivals, f.open, f.seq))
	})
	if err != nil || now-f.seq < postgres.ArrivalsKept {
		return err
	}
	return f.loadWatched(ctx, sqlTicketsFrom, f.open)
}

const sqlLastCommitUpTo = `SELECT /*SQLite*/ $1 /*PostgreSQL seq FROM commits WHERE seq <= $1 ORDER BY id DESC LIMIT 1*/`

// orderedFloor is the highest told number below which no row has a larger id than an untold one. Between two rows of a server's
// commits, plain work draws its ids and its numbers in any order.
func (f *Follower) orderedFloor(ctx context.Context) (floor int64, err error) {
	if !f.db.OnServer() {
		return f.seq, nil
	}
	err = f.db.View(ctx, func(tx *Tx) error {
		_, err := tx.sql.Find(sqlLastCommitUpTo, []any{f.seq}, &floor)
		return err
	})
	return floor, err
}

// scanBack passes on the untold rows, from the newest to the first at the floor. A row without a sequence number was inserted by
// another client.
func (f *Follower) scanBack(ctx context.Context, text string, floor int64, row func(id, seq int64, told bool)) error {
	id, seq := int64(math.MaxInt64), int64(0)
	for more, page := true, 32; more; page = min(4*page, followRows) { // most calls find few new rows
		n := 0
		err := f.db.View(ctx, func(tx *Tx) error {
			return tx.sql.Each(text, []any{id, page}, func(scan func(...any) error) error {
				var told bool
				if !more {
					return nil
				}
				if err := scan(&id, &seq, &told); err != nil {
					return err
				}
				n++
				if more = seq > floor || seq == 0; more && seq > f.seq {
					row(id, seq, told)
				}
				return nil
			})
		})
		if err != nil {
			return err
		}
		more = more && n == page
	}
	return nil
}

const sqlReopened = `SELECT ticket_id FROM attempts WHERE id IN (SELECT value FROM json_each($1)) AND outcome = '` + shop.FailedLater + `'`

// watchReopened watches done tickets again that a new attempt reports as failed.
func (f *Follower) watchReopened(ctx context.Context) error {
	for page := range slices.Chunk(slices.Collect(maps.Keys(f.tries)), followRows) {
		if err := f.db.View(ctx, func(tx *Tx) error { return tx.ids(sqlReopened, f.open, db.IDList(page)) }); err != nil {
			return err
		}
	}
	return nil
}

// The state of rows that are updated: id, three sequence numbers, and whether the row is final. $1 is a JSON array of ids.
const (
	sqlTicketSeqs = `SELECT id, seq, claimed_seq, CASE WHEN status IN ('pending', 'processing') THEN 0 ELSE ended_seq END, status IN ('done', 'discarded')
	FROM outbox WHERE id IN (SELECT value FROM json_each($1))`
	sqlAttemptSeqs = `SELECT id, 0, 0, CASE kind WHEN 'claim' THEN 0 ELSE ended_seq END, ended_at IS NOT NULL
	FROM attempts WHERE id IN (SELECT value FROM json_each($1))`
)

var ticketTellers, attemptTellers = [3]teller{tellBeginning, tellBeginning, tellEnd}, [3]teller{2: tellEnded}

// changedAmong returns the watched rows that changed, and the ids of those that are final.
func (f *Follower) changedAmong(ctx context.Context, to int64, text string, among map[int64]struct{}, tell [3]teller) (all []found, ended []int64, err error) {
	ids := make([]int64, 0, len(among))
	for id := range among {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	for page := range slices.Chunk(ids, followRows) {
		there := map[int64]bool{}
		err := f.db.View(ctx, func(tx *Tx) error {
			return tx.sql.Each(text, []any{db.IDList(page)}, func(scan func(...any) error) error {
				var id int64
				var at [3]int64
				var over bool
				if err := scan(&id, &at[0], &at[1], &at[2], &over); err != nil {
					return err
				}
				there[id] = true
				for i, seq := range at {
					if seq > f.seq && seq <= to {
						all = append(all, found{seq, id, tell[i]})
					}
				}
				if over && slices.Max(at[:]) <= to {
					ended = append(ended, id)
				}
				return nil
			})
		})
		if err != nil {
			return nil, nil, err
		}
		for _, id := range page {
			if !there[id] { // another client has deleted it
				ended = append(ended, id)
			}
		}
	}
	return all, ended, nil
}
