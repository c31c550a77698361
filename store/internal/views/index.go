package views

import (
	"context"
	"slices"

	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
	"comanda/store/internal/shop"
)

// The order index holds the search terms and totals of the orders up to a cursor. Its backlog is the orders after the
// cursor, and the stale ones, which have changed since. Readers add the backlog themselves (TestIndexAgreesWithRecount).
const (
	// IndexSet is how many orders one transaction indexes.
	IndexSet = 128
	setBytes = 32 << 10 // of line_items, which end a set early

	// The most that a reader adds, of new and of stale orders each.
	mostUnindexed  = 1500
	unindexedBytes = 1 << 20
)

// IndexBacklog is the work that the order index has before it.
type IndexBacklog struct {
	Newest int64 // the number of the newest order
	cursor int64
	stale  []int64
}

// Orders is the size of the backlog. Stale orders are counted only up to a limit.
func (b IndexBacklog) Orders() int64 { return max(0, b.Newest-b.cursor) + int64(len(b.stale)) }

const (
	sqlIndexCursor = `SELECT ` + shop.LastIndexed + `, coalesce((SELECT max(rowid) FROM orders), 0)`
	sqlStaleOrders = `SELECT DISTINCT w.number FROM index_open AS w LEFT JOIN outbox AS t ON t.id = w.ticket_id
	WHERE ` + unlessPending + `(t.id IS NULL OR w.phase <> ` + ticketPhase + `) ORDER BY w.number LIMIT $1`
	// Tickets that still wait are told by outbox_pending and outbox_accepted, which spares a page of the outbox for each.
	// Beyond work_mem, PostgreSQL would scan the list of NOT IN for each row.
	unlessPending = `/*SQLite*/ (w.phase <> 'pending' OR w.ticket_id NOT IN (SELECT id FROM outbox WHERE status = 'pending' AND due_at = 0)
	OR w.ticket_id IN (SELECT id FROM outbox INDEXED BY outbox_accepted WHERE accepted_at IS NOT NULL)) AND /*PostgreSQL*/ `
)

// IndexBacklog reads the backlog. That costs a look-up for each open ticket.
func (tx *Tx) IndexBacklog() (b IndexBacklog, err error) {
	if _, err = tx.sql.Find(sqlIndexCursor, nil, &b.cursor, &b.Newest); err == nil {
		b.stale, err = engine.Collect(tx.sql, sqlStaleOrders, []any{4 * mostUnindexed}, engine.ScanID)
	}
	return b, err
}

// Index works off the present backlog if it has at least so many orders, a set in each transaction. After each it calls
// rest, unless nil, with the number of the newest order. Several processes may do so at once. Like a new order, it is
// refused on a full disk and in a damaged file.
func (db *DB) Index(ctx context.Context, least int64, rest func(newest int64)) error {
	var b IndexBacklog
	err := db.View(ctx, func(tx *Tx) (err error) {
		b, err = tx.IndexBacklog()
		return err
	})
	for err == nil && b.Orders() >= max(1, least) {
		var left IndexBacklog
		err = db.Accept(ctx, func(tx *Tx) (err error) {
			left, err = tx.indexSet(b.stale)
			return err
		})
		if b.cursor, b.stale = left.cursor, left.stale; err == nil && rest != nil {
			rest(left.Newest)
		}
		if b.Newest = min(b.Newest, left.Newest); err == nil {
			err = ctx.Err()
		}
	}
	return err
}

const (
	sqlOrdersAfter  = `SELECT rowid FROM orders WHERE rowid > $1 ORDER BY rowid LIMIT $2`
	sqlOrdersBefore = `SELECT rowid FROM orders WHERE rowid < $1 AND rowid > $3 ORDER BY rowid DESC LIMIT $2`
	sqlMoveCursor   = `INSERT INTO index_cursor (id, last_order) VALUES (1, $1) ON CONFLICT (id) DO UPDATE SET last_order = excluded.last_order`
)

// indexSet indexes the first stale orders, or else the next new ones, and returns the backlog that is left.
func (tx *Tx) indexSet(stale []int64) (b IndexBacklog, err error) {
	if _, err = tx.sql.Find(sqlIndexCursor, nil, &b.cursor, &b.Newest); err != nil {
		return b, err
	}
	if len(stale) > 0 && slices.Max(stale) > b.cursor { // another process has dropped the index
		stale = nil
	}
	set := stale[:min(len(stale), IndexSet)]
	if len(stale) == 0 {
		if set, err = engine.Collect(tx.sql, sqlOrdersAfter, []any{b.cursor, IndexSet}, engine.ScanID); err != nil || len(set) == 0 {
			return b, err
		}
	}
	if set, err = Fitting(tx, set, setBytes); err != nil {
		return b, err
	}
	if _, err = tx.sql.Seq(); err != nil { // the sequence links a -wal to its file
		return b, err
	}
	if len(stale) > 0 {
		b.stale = stale[len(set):]
		return b, tx.writeIndex(set, true)
	}
	b.cursor = slices.Max(set)
	if _, err = tx.sql.Exec(sqlMoveCursor, b.cursor); err != nil {
		return b, err
	}
	return b, tx.writeIndex(set, false)
}

const sqlLinesSize = `SELECT coalesce(sum(length(line_items)), 0) FROM orders WHERE rowid IN (SELECT value FROM json_each($1))`

// Fitting shortens a list of orders until their lines have at most so many bytes, or one order is left.
func Fitting(tx *Tx, numbers []int64, bytes int64) ([]int64, error) {
	for len(numbers) > 1 {
		var size int64
		if _, err := tx.sql.Find(sqlLinesSize, []any{engine.IDList(numbers)}, &size); err != nil || size <= bytes {
			return numbers, err
		}
		numbers = numbers[:max(1, int64(len(numbers))*bytes/size)]
	}
	return numbers, nil
}

// unindexed is the part of the backlog that a reader adds to the index.
type unindexed struct {
	IndexBacklog
	orders []OrderSummary
	totals shop.TotalRows // to be added to index_totals
	behind int64          // orders of the backlog that are left out
}

// unindexed reads the backlog once for a snapshot, however many lists and totals a page has. Callers must not change it.
func (tx *Tx) unindexed() (unindexed, error) {
	if tx.backlog != nil {
		return *tx.backlog, nil
	}
	u, err := tx.readUnindexed()
	if err == nil && outbox.InView(tx.outboxTx) {
		tx.backlog = &u
	}
	return u, err
}

func (tx *Tx) readUnindexed() (u unindexed, err error) {
	if u.IndexBacklog, err = tx.IndexBacklog(); err != nil {
		return u, err
	}
	numbers, err := engine.Collect(tx.sql, sqlOrdersBefore, []any{u.Newest + 1, mostUnindexed, u.cursor}, engine.ScanID)
	if err != nil {
		return u, err
	}
	all := int64(len(numbers) + len(u.stale))
	if len(numbers) == mostUnindexed {
		all = u.Orders()
	}
	if numbers, err = Fitting(tx, append(numbers, u.stale[:min(len(u.stale), mostUnindexed)]...), unindexedBytes); err != nil {
		return u, err
	}
	u.totals, u.behind = shop.TotalRows{}, all-int64(len(numbers))
	u.orders, err = Summaries(tx, numbers)
	for _, s := range u.orders {
		if CountOrder(u.totals, s, 1); s.number <= u.cursor && err == nil {
			s, err = tx.asIndexed(s)
			CountOrder(u.totals, s, -1)
		}
	}
	return u, err
}

const (
	sqlIndexedState   = `SELECT substr(term, 2) FROM index_terms WHERE segment = $1 AND term = $2 AND block = $3 AND (bits & $4) <> 0`
	sqlIndexedRefunds = `SELECT standing, at, amount, currency FROM index_refunds WHERE number = $1 ORDER BY nth`
)

// asIndexed returns an order with the state and the refunds that the index has of it.
func (tx *Tx) asIndexed(s OrderSummary) (_ OrderSummary, err error) {
	for _, state := range OrderStates {
		found, err := tx.sql.Find(sqlIndexedState, termOf(s.number, statePrefix+state).args(bitOf(s.number)), &s.State)
		if found || err != nil { // the next statement repeats the error
			break
		}
	}
	s.credit = nil // the index has them among the refunds
	s.Refunds, err = engine.Collect(tx.sql, sqlIndexedRefunds, []any{s.number}, func(scan func(...any) error, r *RefundSummary) error {
		return scan(&r.Outcome, &r.At, &r.Amount, &r.Currency)
	})
	return s, err
}

var sqlDropIndex = []string{`DELETE FROM index_cursor`, `DELETE FROM index_terms`, `DELETE FROM index_totals WHERE kind <> '` + shop.Collected + `'`,
	`DELETE FROM index_refunds`, `DELETE FROM index_open`}

// DropIndex empties the order index, which is then made anew.
func (tx *Tx) DropIndex() error { return tx.sql.ExecAll(sqlDropIndex) }
