package backup

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math"
	"strings"

	"comanda/schema"
	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Verified is the result of Verify.
type Verified struct {
	Lost        int64  // events, decisions or tickets that were answered for and are not there
	Contradicts int64  // rows that contradict others
	Damage      string // the broken pages that SQLite's quick_check found, or ""
	Rebuilt     int    // indexes that CheckFile made anew

	unclear    string // a finding that is damage unless new indexes end it
	miscounted bool   // an index has more or fewer entries than its table
}

const sqlTables = `SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage > 0 AND name NOT LIKE 'sqlite_stat%' ORDER BY name`

// The checks of acknowledged rows, in slices by rowid. A slice is a number of rows, however far apart their ids lie.
const (
	SQLEventSlice  = `SELECT max(n) FROM (SELECT rowid AS n FROM events WHERE rowid > $1 ORDER BY rowid LIMIT $2) AS slice`
	SQLOrderSlice  = `SELECT max(n) FROM (SELECT rowid AS n FROM orders WHERE rowid > $1 ORDER BY rowid LIMIT $2) AS slice`
	sqlEffectSlice = `SELECT max(n) FROM (SELECT id AS n FROM external_effects_log WHERE id > $1 ORDER BY id LIMIT $2) AS slice`

	sqlUndecided = `SELECT count(*) FROM events AS e WHERE e.rowid > $1 AND e.rowid <= $2 AND NOT EXISTS (SELECT 1 FROM orders AS o WHERE o.order_id = e.order_id)`
	// The outer unpaid stands in for the column, which the backup before an upgrade may lack.
	sqlUnticketed = `SELECT (SELECT count(*) FROM orders AS o WHERE o.rowid > $1 AND o.rowid <= $2 AND (` + LacksTickets + `)) FROM (SELECT 0 AS unpaid) AS older`
	sqlUncaused   = `SELECT count(*) FROM orders AS o WHERE o.rowid > $1 AND o.rowid <= $2 AND NOT EXISTS (SELECT 1 FROM events AS e WHERE e.event_id = o.event_id)`
	sqlUnledgered = `SELECT count(*) FROM outbox AS t WHERE t.id > $1 AND t.id <= $2 AND t.status = 'done' AND NOT EXISTS (SELECT 1 FROM ledger AS l WHERE l.effect_key = t.idempotency_key)`
	sqlTwice      = `SELECT count(*) FROM external_effects_log AS e WHERE e.id > $1 AND e.id <= $2 AND EXISTS (SELECT 1 FROM external_effects_log AS f WHERE f.effect_key = e.effect_key AND f.id < e.id)`
	// The ledger has no rowid: slices by key. The newest key of the slice, and how many of it the world does not know.
	sqlUnacted = `SELECT max(effect_key), count(*) FILTER (WHERE unacted) FROM (SELECT l.effect_key, l.how = 'local' AND NOT EXISTS
		(SELECT 1 FROM external_effects_log AS e WHERE e.effect_key = l.effect_key) AS unacted FROM ledger AS l WHERE l.effect_key > $1 ORDER BY l.effect_key LIMIT $2) AS slice`
)

const (
	// IsSaleOfEvent finds the row j of the till's journal that an event e of the till stands for. By till_journal_number.
	IsSaleOfEvent = `j.kind = 'sale' AND j.series = substr(e.order_id, 6, 5) AND j.n = CAST(substr(e.order_id, 12) AS BIGINT)`
	// LacksSale is true of an event e of the till that the journal does not have.
	LacksSale = `CASE WHEN e.source = '` + book.Till + `' THEN NOT EXISTS (SELECT 1 FROM till_journal AS j WHERE ` + IsSaleOfEvent + `) ELSE FALSE END`

	sqlJournalSlice = `SELECT max(n) FROM (SELECT seq AS n FROM till_journal WHERE seq > $1 ORDER BY seq LIMIT $2) AS slice`
	sqlUnjournaled  = `SELECT count(*) FROM events AS e WHERE e.rowid > $1 AND e.rowid <= $2 AND ` + LacksSale
	sqlUnordered    = `SELECT count(*) FROM till_journal AS j WHERE j.seq > $1 AND j.seq <= $2 AND j.kind || '' = 'sale'
	AND NOT EXISTS (SELECT 1 FROM orders AS o WHERE o.order_id = j.order_id) AND NOT EXISTS (SELECT 1 FROM events AS e WHERE e.event_id = j.order_id)`
	sqlHasSeries = `SELECT EXISTS (SELECT 1 FROM till_series)`
)

// An order o that has effects and no ticket without being pruned, or lacks one that its decision asks for: a refund, or one for each SKU of its
// lines. They are counted by the order's id; only where they are too few is each looked for by its key, as a ticket
// that was there before under another id, or in the ledger. Lines that can't be read ask for nothing.
const (
	LacksTickets = `NOT EXISTS (SELECT 1 FROM outbox AS t WHERE t.aggregate_id = o.order_id) AND NOT ` + isPruned + `
		AND EXISTS (SELECT 1 FROM ledger AS e WHERE +e.order_id = o.order_id AND (e.effect_key = ` + refundKey + `
			OR e.effect_key BETWEEN '` + outbox.LedgerInventory + `:' || ` + orderInKey + ` || ':' AND '` + outbox.LedgerInventory + `:' || ` + orderInKey + ` || ';'))
		OR CASE o.decision
		WHEN 'refund' THEN unpaid = 0 AND NOT EXISTS (SELECT 1 FROM outbox AS t WHERE t.aggregate_id = o.order_id AND t.effect_type = '` + outbox.TicketIssueRefund + `') AND ` + noRefundKey + `
		ELSE (SELECT count(*) FROM outbox AS t WHERE t.aggregate_id = o.order_id AND t.effect_type = '` + outbox.TicketInventorySync + `') < (SELECT count(DISTINCT ` + lineSKU + `) FROM ` + orderLines + `)
		AND EXISTS (SELECT 1 FROM ` + orderLines + ` WHERE ` + noLineKey + `) END`
	// Told by the empty body, since the backup before an upgrade is checked too, and may have no pruned_orders.
	isPruned    = `EXISTS (SELECT 1 FROM events AS e WHERE e.event_id = o.event_id AND length(e.body) = 0)`
	orderLines  = `json_each(CASE WHEN json_valid(o.line_items) THEN o.line_items ELSE '[]' END, '$') AS l`
	lineSKU     = `CASE l.type WHEN 'object' THEN json_extract(l.value, '$.sku') END`
	orderInKey  = `replace(replace(o.order_id, '%', '%25'), ':', '%3A')`
	refundKey   = `'` + outbox.LedgerRefund + `:' || ` + orderInKey
	lineKey     = `'` + outbox.LedgerInventory + `:' || ` + orderInKey + ` || ':' || replace(replace(` + lineSKU + `, '%', '%25'), ':', '%3A')`
	noRefundKey = `NOT EXISTS (SELECT 1 FROM outbox AS t WHERE t.idempotency_key = ` + refundKey + `) AND NOT EXISTS (SELECT 1 FROM ledger AS e WHERE e.effect_key = ` + refundKey + `)`
	noLineKey   = lineSKU + ` IS NOT NULL AND NOT EXISTS (SELECT 1 FROM outbox AS t WHERE t.idempotency_key = ` + lineKey + `) AND NOT EXISTS (SELECT 1 FROM ledger AS e WHERE e.effect_key = ` + lineKey + `)`
)

// Verify checks the whole file: SQLite's quick_check, whether every event that was accepted has its decision and every
// decision its event and all its tickets, and whether outbox, ledger and effects agree. It may take minutes, on a
// connection of its own and in slices, so it holds up no order; ctx ends it at any moment.
func (d *DB) Verify(ctx context.Context) (v Verified, err error) {
	c, done, err := d.OwnReader(ctx)
	if db.IsDamage(err) {
		return Verified{Damage: db.Unreadable}, nil
	}
	if err != nil {
		return v, fmt.Errorf("look through the file: %w", err)
	}
	defer func() { err = errors.Join(err, done()) }()
	if d.OnServer() { // its pages are its own care
		err = compareTables(ctx, c, &v)
		return v, err
	}
	found, err := quickCheck(ctx, c)
	v.Damage, v.unclear, v.miscounted = firstFindings(found.Pages), firstFindings(found.Gaps), len(found.Indexes) > 0
	if err != nil || v.Damage != "" {
		return v, err
	}
	if err = compareTables(ctx, c, &v); db.IsDamage(err) {
		v.unclear, err = db.Unreadable, nil
	}
	return v, err
}

func firstFindings(all []string) string { return strings.Join(all[:min(len(all), 3)], "; ") }

// quickCheck goes through the file table by table, each with its indexes in a read of its own. The check of
// sqlite_schema covers the free pages.
func quickCheck(ctx context.Context, c *sql.Conn) (found db.Findings, err error) {
	tables, err := db.Texts(ctx, c, sqlTables)
	for _, table := range append(tables, "sqlite_schema") {
		if err == nil && len(found.Pages) == 0 {
			err = found.Check(ctx, c, `PRAGMA quick_check(`+db.Quote(table)+`)`)
		}
	}
	if db.IsDamage(err) {
		return db.Findings{Pages: []string{db.Unreadable}}, nil
	}
	if err != nil {
		return found, fmt.Errorf("check the pages: %w", err)
	}
	return found, nil
}

func compareTables(ctx context.Context, c *sql.Conn, v *Verified) error {
	type comparison struct {
		table, slice, text string
		into               *int64
	}
	checks := []comparison{
		{"events", SQLEventSlice, sqlUndecided, &v.Lost}, {"orders", SQLOrderSlice, sqlUnticketed, &v.Lost}, {"orders", SQLOrderSlice, sqlUncaused, &v.Lost},
		{"outbox", outbox.SQLTicketSlice, sqlUnledgered, &v.Contradicts}, {"external_effects_log", sqlEffectSlice, sqlTwice, &v.Contradicts},
	}
	var sells bool
	_ = c.QueryRowContext(ctx, sqlHasSeries).Scan(&sells)
	if sells { // the backup before an upgrade may lack the table
		checks = append(checks, comparison{"events", SQLEventSlice, sqlUnjournaled, &v.Lost}, comparison{"till_journal", sqlJournalSlice, sqlUnordered, &v.Lost})
	}
	for _, check := range checks {
		if err := inSlices(ctx, c, check.slice, check.text, check.into); err != nil {
			return fmt.Errorf("look through %s: %w", check.table, err)
		}
	}
	for after := ""; ; {
		var last sql.NullString
		var n int64
		if err := c.QueryRowContext(ctx, sqlUnacted, after, outbox.SliceRows).Scan(&last, &n); err != nil {
			return fmt.Errorf("look through the ledger: %w", err)
		}
		v.Contradicts += n
		if !last.Valid {
			return nil
		}
		after = last.String
	}
}

// inSlices adds up a query's count over each slice of a table; slice says where the next one ends.
func inSlices(ctx context.Context, c *sql.Conn, slice, text string, sum *int64) error {
	for from := int64(math.MinInt64); ; {
		var last sql.NullInt64
		if err := c.QueryRowContext(ctx, slice, from, outbox.SliceRows).Scan(&last); err != nil || !last.Valid {
			return err
		}
		var n int64
		if err := c.QueryRowContext(ctx, text, from, last.Int64).Scan(&n); err != nil {
			return err
		}
		*sum += n
		from = last.Int64
	}
}

// KnowsSchema reports whether this program can open a file of a schema.
func KnowsSchema(version int) bool {
	steps, err := schema.Steps()
	return err == nil && version <= len(steps)
}
