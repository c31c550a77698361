package outbox

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"comanda/store/db"
)

// The upkeep of an open database: its periodic tasks, the probe of its health, the check of its indexes, and the reads in
// slices that long checks use.

// MaintenanceTask is one piece of a database's maintenance. Do returns its outcome in a few words.
type MaintenanceTask struct {
	Name string
	Do   func(ctx context.Context) (outcome string, err error)
}

// MaintenanceTasks empty a file's -wal and update the planner's statistics. A server does both by itself, and only has its table
// of commits trimmed.
func (d *DB) MaintenanceTasks() []MaintenanceTask {
	if d.OnServer() {
		return []MaintenanceTask{{"trim commits", func(ctx context.Context) (string, error) { return "done", d.TrimCommits(ctx) }}}
	}
	return []MaintenanceTask{
		{"checkpoint", func(ctx context.Context) (string, error) {
			done, err := d.Checkpoint(ctx)
			if done.Litestream && errors.Is(err, db.ErrBusy) {
				return "left to Litestream", nil
			}
			return fmt.Sprintf("wal %d KiB, now %d KiB", done.Before>>10, done.After>>10), err
		}},
		{"optimize", func(ctx context.Context) (string, error) {
			if d.Tight() {
				return "left out: the disk is nearly full", nil
			}
			return "done", d.Optimize(ctx)
		}},
	}
}

// TrimCommits is the nightly care of a server.
func (d *DB) TrimCommits(ctx context.Context) error { return d.server().TrimCommits(ctx) }

// NoAnswer is the error of a Probe that ran out of time. Its text says what it waited for.
type NoAnswer string

func (n NoAnswer) Error() string { return string(n) }

// Probe returns why the database can't be used, or nil. It reads, and after a failed commit it tries a small one: an idle
// process would never learn otherwise that the disk works again. It may hang with the disk.
func (d *DB) Probe(within time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	if err := d.View(ctx, func(*Tx) error { return nil }); err != nil {
		return d.explainProbe(err, within)
	}
	if d.LastCommit() != nil {
		if err := d.Update(ctx, (*Tx).Touch); err != nil {
			return d.explainProbe(err, within)
		}
	}
	if d.OnServer() {
		return d.LatelyFull()
	}
	return nil
}

// explainProbe makes a NoAnswer of a probe's error if its time ran out.
func (d *DB) explainProbe(err error, within time.Duration) error {
	if db.FromServer(err) {
		return err
	}
	late := errors.Is(err, context.DeadlineExceeded)
	serverIsSilent := d.OnServer() && errors.Is(err, db.ErrTooLong)
	if late || serverIsSilent {
		return NoAnswer(d.Writer().TimedOut(within).String())
	}
	return err
}

// ticketIndex is a partial index through which claims, or a person's lists, find tickets.
type ticketIndex struct {
	name    string
	stale   string // counts the entries that no row bears out
	missing string // counts the rows of a range of ids that have no entry
}

// The parts of those queries: i is an entry of the index, t a row of the table. An unqualified column is the innermost's.
const (
	inPending    = `outbox AS i /*SQLite*/ INDEXED BY outbox_pending /*PostgreSQL*/ WHERE status = 'pending'`
	inProcessing = `outbox AS i /*SQLite*/ INDEXED BY outbox_processing /*PostgreSQL*/ WHERE status = 'processing'`
	inAside      = `outbox AS i /*SQLite*/ INDEXED BY outbox_aside /*PostgreSQL*/ WHERE true` + AndAside

	samePending    = ` AND i.id = t.id AND i.effect_type = t.effect_type AND i.due_at = t.due_at)`
	sameProcessing = ` AND i.id = t.id AND i.claim_token IS NOT DISTINCT FROM t.claim_token)`
	sameAside      = ` AND i.id = t.id AND i.status = t.status AND i.effect_type = t.effect_type)`

	lacksRow   = ` AND NOT EXISTS (SELECT 1 FROM outbox AS t /*SQLite*/ NOT INDEXED /*PostgreSQL*/ WHERE `
	lacksEntry = ` AND NOT EXISTS (SELECT 1 FROM `
	inRange    = `outbox AS t /*SQLite*/ NOT INDEXED /*PostgreSQL*/ WHERE id > $1 AND id <= $2`
)

var ticketIndexes = []ticketIndex{
	{"outbox_pending",
		`SELECT count(*) FROM ` + inPending + lacksRow + `status = 'pending'` + samePending,
		`SELECT count(*) FROM ` + inRange + ` AND status = 'pending'` + lacksEntry + inPending + samePending},
	{"outbox_processing",
		`SELECT count(*) FROM ` + inProcessing + lacksRow + `status = 'processing'` + sameProcessing,
		`SELECT count(*) FROM ` + inRange + ` AND status = 'processing'` + lacksEntry + inProcessing + sameProcessing},
	{"outbox_aside",
		`SELECT count(*) FROM ` + inAside + lacksRow + `true` + sameAside,
		`SELECT count(*) FROM ` + inRange + AndAside + lacksEntry + inAside + sameAside},
}

// The ids that were given out, less the tickets that are done or stand in one of the indexes. Work on tickets leaves this
// number as it is. It changes when an index loses a ticket, and harmlessly when an id is skipped or a row deleted.
const sqlUnaccounted = `SELECT (SELECT coalesce(max(id), 0) FROM outbox) - (SELECT coalesce(sum(n), 0) FROM ` + TicketCounts + ` WHERE status = 'done')
	- (SELECT count(*) FROM ` + inPending + `) - (SELECT count(*) FROM ` + inProcessing + `) - (SELECT count(*) FROM ` + inAside + `)`

// IndexCheck compares the tickets in the outbox with those that a claim can see. It is for one goroutine.
type IndexCheck struct {
	DB       *DB
	harmless int64 // the answer of sqlUnaccounted when the table was last found to agree with the indexes
}

// WrongIndexes names the indexes that disagree with the table, or can't be compared with it for a bad page. It reads
// the tickets that are not done, and the whole table only if these don't add up.
func (c *IndexCheck) WrongIndexes(ctx context.Context) (names []string, err error) {
	if c.DB.OnServer() { // a query can't name its index there
		return nil, nil
	}
	unaccounted, err := ReadNumber(ctx, c.DB, sqlUnaccounted)
	addsUp := unaccounted == c.harmless
	if db.IsDamage(err) {
		addsUp = false
	} else if err != nil {
		return nil, fmt.Errorf("count the tickets: %w", err)
	}
	for _, index := range ticketIndexes {
		// One index's stale entries may make up for those that another lacks, so after a finding the sum proves nothing.
		readTable := !addsUp || len(names) > 0
		wrong, err := c.DB.countWrong(ctx, index, readTable)
		if db.IsDamage(err) {
			names = append(names, index.name)
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("compare %s with the tickets: %w", index.name, err)
		}
		if wrong > 0 {
			names = append(names, index.name)
		}
	}
	if len(names) == 0 {
		c.harmless = unaccounted
	}
	return names, nil
}

// countWrong counts the stale entries of an index. If there are none and readTable is set, it counts missing ones.
func (d *DB) countWrong(ctx context.Context, index ticketIndex, readTable bool) (int64, error) {
	stale, err := ReadNumber(ctx, d, index.stale)
	if err != nil {
		return 0, err
	}
	if stale > 0 || !readTable {
		return stale, nil
	}
	return d.missingIn(ctx, index)
}

// missingIn reads the table in slices, up to the first one with tickets that the index lacks, and counts these.
func (d *DB) missingIn(ctx context.Context, index ticketIndex) (missing int64, err error) {
	from := int64(math.MinInt64)
	for {
		last, err := d.inSlice(ctx, SQLTicketSlice, from, SliceRows, func(tx *Tx, last int64) error {
			_, err := tx.sql.Find(index.missing, []any{from, last}, &missing)
			return err
		})
		if err != nil {
			return 0, err
		}
		if last == nil || missing > 0 {
			return missing, nil
		}
		from = *last
	}
}

// Rebuild makes the named indexes anew, and notes each in the operator log. Other writes wait for one index at a time.
func (c *IndexCheck) Rebuild(ctx context.Context, names []string) error {
	if err := c.DB.pagesAreSound(ctx); err != nil {
		return err
	}
	for _, name := range names {
		if err := Reindex(ctx, c.DB, name); err != nil {
			return err
		}
	}
	return nil
}

// Reindex makes an index anew, and notes that in the operator log.
func Reindex(ctx context.Context, database *DB, name string) error {
	err := database.Update(ctx, func(tx *Tx) error {
		if _, err := tx.sql.Exec(`REINDEX ` + db.Quote(name)); err != nil {
			return err
		}
		return LogSaying(tx, "relay", "index rebuilt", name, "it disagreed with its table", Says("index_disagreed"))
	})
	if err != nil {
		return fmt.Errorf("rebuild %s: %w", name, err)
	}
	for _, s := range database.SkippedTickets() { // the index may have caused their failures
		database.skipped.forget(s.Ticket)
	}
	now := time.Now()
	database.rebuilt.Store(&now)
	database.signal()
	return nil
}

// RebuiltWithin reports whether this process has rebuilt an index in the last span.
func (d *DB) RebuiltWithin(span time.Duration) bool {
	at := d.rebuilt.Load()
	return at != nil && time.Since(*at) < span
}

// pagesAreSound returns an error if the trees of the outbox are damaged. REINDEX frees every page that the old index
// points to, which in a damaged tree may hold another table's rows. Unused bytes or pages do no such harm.
func (d *DB) pagesAreSound(ctx context.Context) error {
	a, err := d.QueryWhole(ctx, `PRAGMA quick_check(outbox)`)
	if err != nil {
		return fmt.Errorf("check the pages: %w", err)
	}
	var found db.Findings
	for _, row := range a.Rows {
		found.Add(fmt.Sprint(row[0]))
	}
	if len(found.Pages) > 0 {
		return fmt.Errorf("a page is damaged: %s", found.Pages[0])
	}
	return nil
}

// The impossible rows among the tickets that are not done.
const sqlImpossibleOpen = `SELECT id FROM ` + inPending + ` AND ` + IsImpossible + `
	UNION ALL SELECT id FROM ` + inProcessing + ` AND ` + IsImpossible + `
	UNION ALL SELECT id FROM ` + inAside + ` AND ` + IsImpossible + ` LIMIT 1000`

// ParkImpossible sends the tickets with impossible rows to review, and returns their ids.
func (c *IndexCheck) ParkImpossible(ctx context.Context) (parked []int64, err error) {
	a, err := c.DB.QueryWhole(ctx, sqlImpossibleOpen)
	if err != nil {
		return nil, fmt.Errorf("search for impossible tickets: %w", err)
	}
	var ids []int64
	for _, row := range a.Rows {
		ids = append(ids, row[0].(int64))
	}
	for _, id := range c.DB.skipped.without(ids, time.Now()) {
		// No ticket has a new token, so a row that was mended meanwhile is left alone.
		outcome, err := c.DB.HandleWriteFailure(ctx, WriteFailure{id, NewToken(), errImpossible}, RetryPolicy{})
		if err != nil {
			return parked, err
		}
		if outcome == OutcomeReview {
			parked = append(parked, id)
		}
	}
	return parked, nil
}

const sqlStillOpen = `SELECT 1 FROM outbox WHERE id = $1 AND (status = 'pending' OR status = 'processing' OR ` + IsImpossible + `)`

// ForgetEnded takes tickets off the list of skipped ones that have ended, or have not failed again since their pause.
func (c *IndexCheck) ForgetEnded(ctx context.Context) {
	for _, s := range c.DB.SkippedTickets() {
		ended := c.DB.hasEnded(ctx, s.Ticket)
		recovered := time.Since(s.until) > time.Minute
		if ended || recovered {
			c.DB.skipped.forget(s.Ticket)
		}
	}
}

// hasEnded reports whether a ticket is known to need no relay any more.
func (d *DB) hasEnded(ctx context.Context, ticket int64) bool {
	open, err := d.Query(ctx, sqlStillOpen, ticket)
	if err != nil {
		return false
	}
	return len(open.Rows) == 0
}

// BySlice reads a table in slices of rowids, each in a read of its own, and hands take the texts that a query finds in
// it, even none. The query has the slice's bounds as $1 and $2, and then args.
func BySlice(ctx context.Context, database *DB, slice, query string, args []any, take func([]string) error) error {
	const rows = 200
	from := int64(math.MinInt64)
	for {
		var found []string
		last, err := database.inSlice(ctx, slice, from, rows, func(tx *Tx, last int64) (err error) {
			found, err = db.Collect(tx.sql, query, append([]any{from, last}, args...), db.ScanText)
			return err
		})
		if err != nil {
			return err
		}
		if last == nil {
			return nil
		}
		if err := take(found); err != nil {
			return err
		}
		from = *last
	}
}

// inSlice finds the last id of the slice of so many rows after from, and calls read on the same snapshot. At the table's end
// it returns nil and does not call read. It also returns ctx's error, since View heeds ctx only while it waits for a connection.
func (d *DB) inSlice(ctx context.Context, slice string, from int64, rows int, read func(tx *Tx, last int64) error) (last *int64, err error) {
	err = d.View(ctx, func(tx *Tx) error {
		if _, err := tx.sql.Find(slice, []any{from, rows}, &last); err != nil {
			return errors.Join(err, ctx.Err())
		}
		if last == nil {
			return ctx.Err()
		}
		err := read(tx, *last)
		return errors.Join(err, ctx.Err())
	})
	return last, err
}

// ReadNumber reads one integer without a time limit, since a backlog may be long.
func ReadNumber(ctx context.Context, db *DB, text string) (int64, error) {
	a, err := db.QueryWhole(ctx, text)
	if err != nil {
		return 0, err
	}
	n, _ := a.Rows[0][0].(int64)
	return n, nil
}

// SliceRows is how many rows one read covers. An endless read would keep the -wal from being reused.
const SliceRows = 5000

// SQLTicketSlice finds the end of the slice of $2 tickets after the id $1.
const SQLTicketSlice = `SELECT max(n) FROM (SELECT id AS n FROM outbox WHERE id > $1 ORDER BY id LIMIT $2) AS slice`
