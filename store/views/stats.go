package views

import (
	"context"

	"comanda/store/db"
	"comanda/store/outbox"
)

// Counts are the numbers of tickets by state.
type Counts struct {
	Pending    int64 `json:"pending"`
	Processing int64 `json:"processing"`
	Done       int64 `json:"done"`
	Dead       int64 `json:"dead"`
	Review     int64 `json:"review"`
	Discarded  int64 `json:"discarded"`
	Scheduled  int64 `json:"-"` // of the pending ones, those whose time has not come
}

// Waiting is the number of tickets that are not at their end, need no person, and are not scheduled for later.
func (c Counts) Waiting() int64 { return c.Pending + c.Processing - c.Scheduled }

// Stats is the state of the file at one moment.
type Stats struct {
	Outbox           Counts
	OldestPendingMS  int64  // see Tx.OldestPending
	AtTarget         int64  // see Tx.CountAtTarget
	DuplicateEffects int64  // effect keys that stand more than once in the world: must be 0
	DatabaseBytes    int64  // pages times page size, without the WAL
	WALBytes         int64  // size of the -wal file
	Paused           bool   // the relays are paused
	LastPassMSAgo    *int64 // since any relay's last pass; nil when there was none
	Targets          []outbox.Target
	At               int64 // Unix milliseconds
}

// Open tickets are counted in their partial indexes. Finished ones are counted in ticket_counts when they finish.
const (
	sqlCountsOpen = `SELECT 'pending', count(*) FROM outbox WHERE status = 'pending'
	UNION ALL SELECT 'processing', count(*) FROM outbox WHERE status = 'processing'`
	sqlCountsRest = `SELECT status, sum(n) FROM ` + outbox.TicketCounts + ` GROUP BY status`
)

// The same for one effect type. Claimed tickets are few, and the plus has SQLite go through them.
const (
	sqlTypeOpen = `SELECT 'pending', count(*) FROM outbox WHERE status = 'pending' AND effect_type = $1
	UNION ALL SELECT 'processing', count(*) FROM outbox WHERE status = 'processing' AND +effect_type = $1`
	sqlTypeRest = `SELECT status, n FROM ` + outbox.TicketCounts + ` WHERE effect_type = $1`
)

// An order has few tickets, by outbox_order_id.
const sqlOrderCounts = `SELECT status, count(*) FROM outbox WHERE aggregate_id = $1 AND ($2 = '' OR effect_type = $2) GROUP BY status`

const sqlCountScheduled = `SELECT count(*) FROM outbox WHERE status = 'pending' AND ` + outbox.ScheduledAfter + `$1
	AND ($2 = '' OR effect_type = $2) AND ($3 = '' OR aggregate_id = $3)`

// Counts returns the number of tickets in each state.
func (tx *Tx) Counts() (Counts, error) { return tx.TicketCounts(outbox.TicketFilter{}) }

// TicketCounts counts the tickets of the filter's order and effect type by state. It ignores the filter's other fields.
func (tx *Tx) TicketCounts(f outbox.TicketFilter) (c Counts, err error) {
	switch {
	case f.AggregateID != "":
		err = tx.count(&c, []string{sqlOrderCounts}, f.AggregateID, f.EffectType)
	case f.EffectType != "":
		err = tx.count(&c, []string{sqlTypeOpen, sqlTypeRest}, f.EffectType)
	default:
		err = tx.count(&c, []string{sqlCountsOpen, sqlCountsRest})
	}
	if err == nil && c.Pending > 0 {
		_, err = tx.sql.Find(sqlCountScheduled, []any{tx.Now(), f.EffectType, f.AggregateID}, &c.Scheduled)
	}
	return c, err
}

// count reads the numbers of some answers' states.
func (tx *Tx) count(c *Counts, texts []string, args ...any) error {
	into := map[string]*int64{outbox.StatusPending: &c.Pending, outbox.StatusProcessing: &c.Processing, outbox.StatusDone: &c.Done,
		outbox.StatusDead: &c.Dead, outbox.StatusReview: &c.Review, outbox.StatusDiscarded: &c.Discarded}
	row := func(scan func(...any) error) error {
		var status string
		var n int64
		if err := scan(&status, &n); err != nil {
			return err
		}
		if count := into[status]; count != nil { // an impossible row may name any state
			*count = n
		}
		return nil
	}
	return tx.sql.ForAll(len(texts), func(i int) error { return tx.sql.Each(texts[i], args, row) })
}

// Since when the first new ticket of each type has waited, and the others that are not scheduled for later. Only the
// rows of those others are read.
const (
	isBacklog        = `status = 'pending' AND ` + outbox.NotAccepted + ` AND ` + outbox.NotHeldBack
	sqlOldestPending = `SELECT effect_type, max(created_at, not_before) FROM outbox
		WHERE id IN (SELECT min(+id) FROM outbox WHERE due_at = 0 AND ` + isBacklog + ` GROUP BY effect_type)
	UNION ALL SELECT effect_type, min(max(created_at, not_before)) FROM outbox
		WHERE due_at > 0 AND NOT (` + outbox.ScheduledAfter + `$1) AND ` + isBacklog + ` AND ` + outbox.NotKept + ` GROUP BY effect_type`
)

// OldestPending is how long the oldest pending ticket has waited since it was added or its time came, in milliseconds; 0
// when there is none. One that a target has accepted does not count, nor a report to a centre, nor one that waits for another.
func (tx *Tx) OldestPending() (oldest int64, err error) {
	ages, err := tx.oldestOfTypes()
	delete(ages, outbox.Centre)
	for _, age := range ages {
		oldest = max(oldest, age)
	}
	return oldest, err
}

func (tx *Tx) oldestOfTypes() (map[string]int64, error) {
	ages := map[string]int64{}
	return ages, tx.sql.Each(sqlOldestPending, []any{tx.Now()}, func(scan func(...any) error) error {
		var kind string
		var since int64
		err := scan(&kind, &since)
		ages[kind] = max(ages[kind], tx.Now()-since)
		return err
	})
}

// The measuring instrument: the keys that are noted as standing there more than once, and do.
const sqlDuplicateEffects = `SELECT count(*) FROM effects_doubled AS d
	WHERE (SELECT count(*) FROM (SELECT 1 FROM external_effects_log WHERE effect_key = d.effect_key LIMIT 2) AS two) = 2`

// SQLSize is the size of the database in bytes. It leaves out a locked table, such as an application's, and so waits for none.
const SQLSize = `SELECT /*SQLite*/ c.page_count * s.page_size FROM pragma_page_count AS c, pragma_page_size AS s
	/*PostgreSQL coalesce(sum(pg_total_relation_size(oid)), 0) FROM pg_class
	WHERE relkind = 'r' AND relnamespace = (SELECT relnamespace FROM pg_class WHERE oid = 'outbox'::regclass)
	AND oid <> ALL (ARRAY(SELECT relation FROM pg_locks WHERE locktype = 'relation' AND mode = 'AccessExclusiveLock'))*/`

// Stats reads the state of the file, and of the named targets, in one transaction.
func (d *DB) Stats(ctx context.Context, targets ...string) (Stats, error) {
	var s Stats
	err := d.View(ctx, func(tx *Tx) (err error) {
		s.At = tx.Now()
		return tx.Together(db.Into(&s.Outbox, tx.Counts), db.Into(&s.AtTarget, tx.CountAtTarget), db.Into(&s.OldestPendingMS, tx.OldestPending),
			func() (err error) { s.Targets, err = tx.AllTargets(targets); return err },
			func() error { _, err := tx.sql.Find(sqlDuplicateEffects, nil, &s.DuplicateEffects); return err },
			func() error { _, err := tx.sql.Find(SQLSize, nil, &s.DatabaseBytes); return err },
			func() error { return tx.relayStats(&s) })
	})
	s.WALBytes = d.WALBytes()
	return s, err
}

func (tx *Tx) relayStats(s *Stats) (err error) {
	if s.Paused, err = tx.Paused(); err != nil {
		return err
	}
	relays, err := tx.Relays()
	var last int64
	for _, r := range relays {
		last = max(last, r.LastPassAt)
	}
	if last > 0 {
		ago := max(0, tx.Now()-last)
		s.LastPassMSAgo = &ago
	}
	return err
}
