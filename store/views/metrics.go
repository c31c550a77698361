package views

import (
	"context"
	"path/filepath"
	"time"

	"comanda/store/db"
	"comanda/store/db/postgres"
	"comanda/store/outbox"
)

// Depth is how many tickets of one effect type are in one state.
type Depth struct {
	EffectType, Status string
	N                  int64
}

// Scheduled is the Status of a Depth of pending tickets whose time has not come.
const Scheduled = "scheduled"

// Metrics are the figures of a file and its machine at one moment. Their cost does not grow with the file: finished
// tickets are counted already, and open ones stand in partial indexes.
type Metrics struct {
	Depths        []Depth          // only those above 0; PendingAtTarget and Scheduled count tickets that pending and processing count too
	OldestPending map[string]int64 // by effect type: see Tx.OldestPending
	Paused        bool             // the relays are paused
	PassAges      []int64          // since each relay's last pass, as Relays tells it, in milliseconds
	Targets       []outbox.Target  // see AllTargets
	TicketsEver   int64            // put on the rail since the file was made
	EffectsEver   int64            // of the lab's world
	AttemptsEver  int64
	DatabaseBytes int64 // pages times page size, without the WAL
	WALBytes      int64
	ClockBehindMS int64 // see ClockBehind
	Space         db.Space
	At            int64          // Unix milliseconds
	Server        *ServerMetrics // nil for a file; otherwise WALBytes and Space are unknown

	// CatchUpLeft has, while a restore or a failover awaits its catch-up, the time for which each own effect's new tickets
	// still go out by themselves.
	CatchUpLeft map[string]time.Duration
}

// ServerMetrics are the figures of a PostgreSQL server.
type ServerMetrics struct {
	Processes      int64 // with a heartbeat
	Standbys       int64 // connected
	Synchronous    bool  // commits wait for a standby
	OldestSnapshot int64 // its age in transactions
	LostOrders     int64 // in a failover, until the loss is accepted
}

// Open tickets by effect type, in their partial indexes. The plus keeps SQLite from grouping the
// few claimed tickets along the index of all tickets.
const (
	sqlDepthPending = `SELECT effect_type, count(*), count(*) FILTER (WHERE ` + outbox.ScheduledAfter + `$1)
	FROM outbox WHERE status = 'pending' GROUP BY effect_type`
	sqlDepthProcessing = `SELECT +effect_type, 'processing', count(*) FROM outbox WHERE status = 'processing' GROUP BY +effect_type`
	sqlDepthRest       = `SELECT effect_type, status, n FROM ` + outbox.TicketCounts
)

// sqlEver reads the largest id that each table ever had. On PostgreSQL tickets are counted instead, since each repeated
// key uses an id up there.
const sqlEver = `SELECT /*SQLite*/ coalesce(max(CASE name WHEN 'outbox' THEN seq END), 0), coalesce(max(CASE name WHEN 'external_effects_log' THEN seq END), 0),
	coalesce(max(CASE name WHEN 'attempts' THEN seq END), 0) FROM sqlite_sequence
	/*PostgreSQL tickets_gone + (SELECT coalesce(sum(n), 0) FROM comanda_ticket_counts) + (SELECT sum(count) FROM (` + sqlCountsOpen + `) AS open),
	coalesce(pg_sequence_last_value('external_effects_log_id_seq'), 0), coalesce(pg_sequence_last_value('attempts_id_seq'), 0) FROM server_state*/`

// Metrics reads the file in one transaction, and asks the disk, which may keep the caller waiting, how much room it has.
func (d *DB) Metrics(ctx context.Context, targets ...string) (metrics Metrics, err error) {
	err = d.View(ctx, func(tx *Tx) (err error) {
		if metrics, err = tx.metrics(targets); err == nil && d.OnServer() {
			s := &ServerMetrics{}
			metrics.Server = s
			_, err = tx.sql.Find(postgres.SQLGauges, nil, &s.Processes, &s.Standbys, &s.Synchronous, &s.OldestSnapshot, &s.LostOrders)
		}
		return err
	})
	if err != nil {
		return Metrics{}, err
	}
	if d.OnServer() { // SQL can't tell the room on its disk
		return metrics, nil
	}
	metrics.WALBytes = d.WALBytes()
	metrics.Space, err = d.Options().Space(filepath.Dir(d.Path()))
	return metrics, err
}

func (tx *Tx) metrics(targets []string) (d Metrics, err error) {
	var behind time.Duration
	var relays []outbox.Relay
	err = tx.Together(db.Into(&behind, tx.shop.ClockBehind), db.Into(&d.Paused, tx.Paused), db.Into(&relays, tx.Relays),
		db.Into(&d.OldestPending, tx.oldestOfTypes), db.Into(&d.CatchUpLeft, tx.catchUpLeft),
		func() (err error) { d.Targets, err = tx.AllTargets(targets); return err },
		func() error { return tx.depths(&d) },
		func() error {
			_, err := tx.sql.Find(sqlEver, nil, &d.TicketsEver, &d.EffectsEver, &d.AttemptsEver)
			return err
		},
		func() error { _, err := tx.sql.Find(SQLSize, nil, &d.DatabaseBytes); return err })
	d.At, d.ClockBehindMS = tx.Now(), behind.Milliseconds()
	for _, r := range relays {
		d.PassAges = append(d.PassAges, max(0, tx.Now()-r.LastPassAt))
	}
	return d, err
}

func (tx *Tx) depths(d *Metrics) (err error) {
	err = tx.sql.Each(sqlDepthPending, []any{tx.Now()}, func(scan func(...any) error) error {
		all, later := Depth{Status: outbox.StatusPending}, Depth{Status: Scheduled}
		err := scan(&all.EffectType, &all.N, &later.N)
		d.Depths, later.EffectType = append(d.Depths, all), all.EffectType
		if later.N > 0 {
			d.Depths = append(d.Depths, later)
		}
		return err
	})
	if err != nil {
		return err
	}
	for _, text := range []string{sqlDepthProcessing, outbox.SQLDepthAtTarget, sqlDepthRest} {
		some, err := db.Collect(tx.sql, text, nil, func(scan func(...any) error, one *Depth) error {
			return scan(&one.EffectType, &one.Status, &one.N)
		})
		if err != nil {
			return err
		}
		d.Depths = append(d.Depths, some...)
	}
	return nil
}
