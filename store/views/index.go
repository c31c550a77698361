package views

import (
	"context"
	"slices"
	"strings"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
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
	newestOrder = `coalesce((SELECT max(rowid) FROM orders), 0)`
	fromOpen    = ` FROM index_open AS w LEFT JOIN outbox AS t ON t.id = w.ticket_id WHERE `
	hasMoved    = `(t.id IS NULL OR w.phase <> ` + ticketPhase + `)`

	sqlIndexCursor = `SELECT ` + shop.LastIndexed + `, ` + newestOrder
	sqlStaleOrders = `SELECT DISTINCT w.number` + fromOpen + unlessPending + hasMoved + ` ORDER BY w.number LIMIT $1`
	// Tickets that still wait are told by outbox_pending and outbox_accepted, which spares a page of the outbox for each.
	// Beyond work_mem, PostgreSQL would scan the list of NOT IN for each row.
	unlessPending = `/*SQLite*/ (w.phase <> 'pending' OR w.ticket_id NOT IN (SELECT id FROM outbox WHERE status = 'pending' AND due_at = 0)
	OR w.ticket_id IN (SELECT id FROM outbox INDEXED BY outbox_accepted WHERE accepted_at IS NOT NULL)) AND /*PostgreSQL*/ `
)

// IndexBacklog reads the backlog. That costs a look-up for each open ticket.
func (tx *Tx) IndexBacklog() (b IndexBacklog, err error) {
	err = tx.Together(tx.find(sqlIndexCursor, nil, &b.cursor, &b.Newest), db.CollectInto(&b.stale, tx.sql, sqlStaleOrders, []any{4 * mostUnindexed}, db.ScanID))
	return b, err
}

// find makes a function for Together that reads one row.
func (tx *Tx) find(text string, args []any, dest ...any) func() error {
	return func() error {
		_, err := tx.sql.Find(text, args, dest...)
		return err
	}
}

// Index works off the present backlog if it has at least so many orders, a set in each transaction. After each it calls
// rest, unless nil, with the number of the newest order. Several processes may do so at once, but one that waits for
// whole sets leaves the rest to another that it finds at work. Like a new order, it is refused on a full disk and in a
// damaged file. New and renamed customers are indexed after the orders, if there are at least as many, by
// every process that finds them. The sales sums come last, likewise.
func (d *DB) Index(ctx context.Context, least int64, rest func(newest int64)) error {
	for more := true; more; {
		err := d.IndexOrders(ctx, least, rest)
		if err != nil {
			return err
		}
		if err := d.indexCustomers(ctx, least, rest); err != nil {
			return err
		}
		if more, err = d.sumSales(ctx, least, rest); err != nil {
			return err
		}
	}
	return nil
}

// IndexOrders is Index for the orders alone.
func (d *DB) IndexOrders(ctx context.Context, least int64, rest func(newest int64)) error {
	var b IndexBacklog
	err := d.View(ctx, func(tx *Tx) (err error) {
		b, err = tx.IndexBacklog()
		return err
	})
	for err == nil && b.Orders() >= max(1, least) {
		var next indexStep
		var left IndexBacklog
		if err = d.View(ctx, func(tx *Tx) error { return next.read(tx, b) }); err != nil || (next.taken && least >= IndexSet) {
			return err
		}
		err = d.AcceptOptimistic(ctx, []string{"the order index"}, func(tx *Tx) (err error) { left, err = tx.indexSet(b, next.set); return err })
		b.cursor, b.stale = left.cursor, left.stale
		if err == nil && rest != nil {
			rest(next.newest)
		}
		b.Newest = min(b.Newest, next.newest)
		if err == nil {
			err = ctx.Err()
		}
	}
	return err
}

const (
	sqlOrdersAfter  = `SELECT rowid FROM orders WHERE rowid > $1 ORDER BY rowid LIMIT $2`
	sqlOrdersBefore = `SELECT rowid FROM orders WHERE rowid < $1 AND rowid > $3 ORDER BY rowid DESC LIMIT $2`
	sqlMoveCursor   = `INSERT INTO index_cursor (id, last_order) VALUES (1, $1) ON CONFLICT (id) DO UPDATE SET last_order = excluded.last_order`
	sqlLastIndexed  = `SELECT ` + shop.LastIndexed
	// $2 is the first stale order, or 0.
	sqlStepTaken = `SELECT ` + newestOrder + `, ` + shop.LastIndexed + ` > $1 OR $2 > 0 AND NOT EXISTS (SELECT 1` + fromOpen + `w.number = $2 AND ` + hasMoved + `)`
)

// indexStep is the next transaction of the index.
type indexStep struct {
	set    []int64
	newest int64 // the number of the newest order
	taken  bool  // another process has gone on since the backlog was read
}

func (s *indexStep) read(tx *Tx, b IndexBacklog) error {
	var stale int64
	if len(b.stale) > 0 {
		stale = b.stale[0]
	}
	return tx.Together(tx.find(sqlStepTaken, []any{b.cursor, stale}, &s.newest, &s.taken),
		db.Into(&s.set, func() ([]int64, error) { return tx.nextSet(b) }))
}

// nextSet chooses the first stale orders, or else the next new ones.
func (tx *Tx) nextSet(b IndexBacklog) (set []int64, err error) {
	if set = b.stale[:min(len(b.stale), IndexSet)]; len(set) == 0 {
		if set, err = db.Collect(tx.sql, sqlOrdersAfter, []any{b.cursor, IndexSet}, db.ScanID); err != nil {
			return nil, err
		}
	}
	return Fitting(tx, set, setBytes)
}

// indexSet indexes the next set of a backlog, and returns the cursor and the stale orders that are left. It reads the orders
// in the transaction that writes, since nothing would tell it of a change to one that the index does not have yet.
func (tx *Tx) indexSet(from IndexBacklog, set []int64) (b IndexBacklog, err error) {
	var orders []OrderSummary
	var had indexed
	again := len(from.stale) > 0
	err = tx.Together(tx.find(sqlLastIndexed, nil, &b.cursor),
		func() (err error) { orders, err = Summaries(tx, set); return err },
		func() error { return had.read(tx, set[:min(len(set), len(from.stale))]) })
	switch {
	case err != nil || len(set) == 0:
		return b, err
	case again && slices.Max(from.stale) > b.cursor, !again && b.cursor != from.cursor: // another process has dropped the index, or gone on
		return b, nil
	case again:
		b.stale = from.stale[len(set):]
	default:
		b.cursor = slices.Max(set)
	}
	if !tx.sql.SharesTrips() && !tx.sql.IsOptimistic() { // the sequence links a -wal to its file
		if _, err = tx.sql.Seq(); err != nil {
			return b, err
		}
	}
	return b, tx.writeIndex(b.cursor, set, orders, had)
}

const sqlLinesSize = `SELECT coalesce(sum(length(line_items)), 0) FROM orders WHERE rowid IN (SELECT value FROM json_each($1))`

// Fitting shortens a list of orders until their lines have at most so many bytes, or one order is left.
func Fitting(tx *Tx, numbers []int64, bytes int64) ([]int64, error) {
	for len(numbers) > 1 {
		var size int64
		if _, err := tx.sql.Find(sqlLinesSize, []any{db.IDList(numbers)}, &size); err != nil || size <= bytes {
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
	if !outbox.InView(tx.outboxTx) {
		return tx.readUnindexed()
	}
	kept := outbox.Kept[backlogs](tx.outboxTx)
	if kept.ofIndex == nil {
		kept.ofIndex = db.Once(tx.sql, tx.readUnindexed)
	}
	return kept.ofIndex()
}

const sqlUnindexed = `SELECT rowid FROM orders WHERE rowid > ` + shop.LastIndexed + ` ORDER BY rowid DESC LIMIT $1`

func (tx *Tx) readUnindexed() (u unindexed, err error) {
	var numbers []int64
	if err = tx.Together(db.Into(&u.IndexBacklog, tx.IndexBacklog), db.CollectInto(&numbers, tx.sql, sqlUnindexed, []any{mostUnindexed}, db.ScanID)); err != nil {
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
	var had indexed
	err = tx.Together(
		func() (err error) { u.orders, err = Summaries(tx, numbers); return err },
		func() error {
			return had.read(tx, slices.DeleteFunc(slices.Clone(numbers), func(n int64) bool { return n > u.cursor }))
		})
	for _, s := range u.orders {
		CountOrder(u.totals, s, 1)
		if s.number <= u.cursor {
			CountOrder(u.totals, had.of(s), -1)
		}
	}
	return u, err
}

// indexed is what the index has of some orders, as far as that can change. It is the zero value for no orders.
type indexed struct {
	states  map[termRow]int64
	refunds map[int64][]RefundSummary
}

const (
	// $1 lists the blocks, counted over all segments.
	sqlIndexedStates = `SELECT segment, term, block, bits FROM json_each($1) AS k CROSS JOIN json_each($2, '$') AS state CROSS JOIN index_terms
	WHERE segment = k.value / 64 AND term = '` + statePrefix + `' || state.value AND block = k.value % 64 /*SQLite*/ /*PostgreSQL ORDER BY 1, 2, 3*/`
	sqlIndexedRefunds = `SELECT number, standing, at, amount, currency FROM index_refunds WHERE number IN (SELECT value FROM json_each($1)) ORDER BY number, nth`
)

func (x *indexed) read(tx *Tx, numbers []int64) error {
	if len(numbers) == 0 {
		return nil
	}
	x.states, x.refunds = map[termRow]int64{}, map[int64][]RefundSummary{}
	blocks := make([]int64, len(numbers))
	for i, n := range numbers {
		blocks[i] = n / blockOrders
	}
	return tx.Together(func() error {
		return tx.sql.Each(sqlIndexedStates, []any{db.IDList(slices.Compact(blocks)), `["` + strings.Join(OrderStates, `","`) + `"]`}, func(scan func(...any) error) error {
			var row termRow
			var bits int64
			err := scan(&row.segment, &row.term, &row.block, &bits)
			x.states[row] = bits
			return err
		})
	}, func() error {
		return tx.sql.Each(sqlIndexedRefunds, []any{db.IDList(numbers)}, func(scan func(...any) error) error {
			var n int64
			var r RefundSummary
			err := scan(&n, &r.Outcome, &r.At, &r.Amount, &r.Currency)
			x.refunds[n] = append(x.refunds[n], r)
			return err
		})
	})
}

// of returns an order with the state and the refunds that the index has of it.
func (x indexed) of(s OrderSummary) OrderSummary {
	if i := slices.IndexFunc(OrderStates, func(state string) bool { return x.states[termOf(s.number, statePrefix+state)]&bitOf(s.number) != 0 }); i >= 0 {
		s.State = OrderStates[i]
	}
	s.Refunds, s.credit = x.refunds[s.number], nil // the index has the credit among the refunds
	return s
}

var sqlDropIndex = []string{`DELETE FROM index_cursor`, `DELETE FROM index_terms`, `DELETE FROM index_totals WHERE kind <> '` + shop.Collected + `'`,
	`DELETE FROM index_refunds`, `DELETE FROM index_open`}

// DropIndex empties the order index and the sales sums, which are then made anew.
func (tx *Tx) DropIndex() error { return tx.sql.ExecAll(slices.Concat(sqlDropIndex, sqlDropSales)) }
