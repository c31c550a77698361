package views

import (
	"cmp"
	"slices"

	"comanda/schema/book"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
)

// The sums have the till's journal up to a cursor, and the web orders that are not due. The order index marks each web
// order as due that it takes or takes again. Readers add the rest themselves (TestSalesAgreeWhenEverSummed).

const (
	lastSummed = `coalesce((SELECT last_entry FROM sales_cursor WHERE id = 1), 0)`
	// A shop without articles has nothing to sum.
	isWebOrder = `EXISTS (SELECT 1 FROM articles WHERE sku > '') AND coalesce((SELECT e.source FROM events AS e WHERE e.event_id = o.event_id), '') <> '` + book.Till + `'`
	inNumbers  = ` IN (SELECT value FROM json_each($1))`

	sqlMarkSalesDue = `INSERT INTO sales_due (number, marks) SELECT o.rowid, 1 FROM orders AS o WHERE o.rowid` + inNumbers + ` AND ` + isWebOrder + `
	ON CONFLICT (number) DO UPDATE SET marks = sales_due.marks + 1`
	sqlSalesCursor = `SELECT ` + lastSummed + `, coalesce((SELECT writes FROM sales_cursor WHERE id = 1), 0),
	coalesce((SELECT swept_entry FROM sales_cursor WHERE id = 1), 0), coalesce((SELECT swept_order FROM sales_cursor WHERE id = 1), 0)`
	sqlSalesDue = `SELECT number, marks FROM sales_due ORDER BY number LIMIT $1`
)

// dueOrder is a row of sales_due.
type dueOrder struct{ number, marks int64 }

func scanDue(scan func(...any) error, d *dueOrder) error { return scan(&d.number, &d.marks) }

// salesSet is some entries and web orders, with what they change in the sums.
type salesSet struct {
	entries  []till.Entry
	restated []till.Entry // older entries, as the corrections among those have left them
	changes  placedSums
	orders   map[int64]string // the new rows of sales_of_orders; "" for one that goes
	swept    sweep
	isCut    bool // the entries end before a correction whose sweep is not finished
}

func newSalesSet() salesSet { return salesSet{changes: placedSums{}, orders: map[int64]string{}} }

// By the primary key of returns.
const sqlRestocked = `SELECT order_id, return_id FROM returns WHERE order_id` + shop.InTexts + ` AND restock = 1`

// addEntries adds up to so many entries that follow a sequence number.
func (s *salesSet) addEntries(tx *Tx, after int64, limit int) (err error) {
	s.entries, err = journal.EntriesSince(journal.In(tx.outboxTx), after, limit)
	if err != nil {
		return err
	}
	if err := s.sweepCorrections(tx); err != nil {
		return err
	}
	goods, err := tx.goodsOfEntries(s.entries)
	if err != nil {
		return err
	}
	if goods.mayBeCorrected {
		if err := s.correctReturns(tx, goods); err != nil {
			return err
		}
	}
	for i, e := range s.entries {
		s.changes.addEntry(e, goods.articles[i], goods.isRestocked(e))
	}
	return s.addCorrections(tx)
}

// entryGoods is what the sums need to know of some entries' lines.
type entryGoods struct {
	articles       [][]string // for each entry, the id of each line's article
	restocked      map[[2]string]bool
	mayBeCorrected bool // there is a return, and some cost was corrected
}

func (g entryGoods) isRestocked(e till.Entry) bool {
	return g.restocked[[2]string{e.OrderID, e.Number.String()}]
}

func (tx *Tx) goodsOfEntries(entries []till.Entry) (g entryGoods, err error) {
	var sold []stock.SoldAs
	var returned, ids []string
	for _, e := range entries {
		for _, l := range e.Lines {
			if l.SKU != "" {
				sold = append(sold, stock.SoldAs{SKU: l.SKU, Key: outbox.Key(outbox.LedgerInventory, e.OrderID, l.SKU)})
			}
		}
		if e.Kind == till.Return {
			returned = append(returned, e.OrderID)
		}
	}
	err = tx.Together(
		func() (err error) { ids, err = stock.IDsOfSold(stock.In(tx.outboxTx), sold); return err },
		func() (err error) { g.restocked, err = tx.restockedReturns(returned); return err },
		func() (err error) {
			if len(returned) > 0 {
				g.mayBeCorrected, err = stock.HasCostCorrections(stock.In(tx.outboxTx))
			}
			return err
		})
	if err != nil {
		return g, err
	}
	for _, e := range entries {
		articles := make([]string, len(e.Lines))
		for i, l := range e.Lines {
			if l.SKU != "" {
				articles[i], ids = cmp.Or(ids[0], l.SKU), ids[1:]
			}
		}
		g.articles = append(g.articles, articles)
	}
	return g, nil
}

// addCorrections moves the exceptions of the entries that a correction restates, at those entries' times.
func (s *salesSet) addCorrections(tx *Tx) error {
	all, err := journal.Restatements(journal.In(tx.outboxTx), s.entries)
	if err != nil {
		return err
	}
	for _, r := range all {
		s.changes.addExceptions(r.Before, SalesFigures.neg)
		s.changes.addExceptions(r.After, asItIs)
		s.restated = append(s.restated, r.After)
	}
	return nil
}

// restockedReturns has the order and the id of each return of some orders whose goods went into stock.
func (tx *Tx) restockedReturns(orderIDs []string) (map[[2]string]bool, error) {
	all := map[[2]string]bool{}
	if len(orderIDs) == 0 {
		return all, nil
	}
	err := tx.sql.Each(sqlRestocked, []any{shop.TextList(orderIDs)}, func(scan func(...any) error) error {
		var key [2]string
		err := scan(&key[0], &key[1])
		all[key] = true
		return err
	})
	return all, err
}

const sqlWebOrders = `SELECT o.rowid, o.order_id, o.currency, o.decided_at, o.seq, coalesce((SELECT s.sums FROM sales_of_orders AS s WHERE s.number = o.rowid), '')
	FROM orders AS o WHERE o.rowid` + inNumbers + ` AND ` + isWebOrder

// addOrders adds the difference between the web orders among some numbers and what the sums have of them.
func (s *salesSet) addOrders(tx *Tx, numbers []int64) error {
	if len(numbers) == 0 {
		return nil
	}
	var orders []shop.Order
	var found []int64
	var stored []string
	err := tx.sql.Each(sqlWebOrders, []any{db.IDList(numbers)}, func(scan func(...any) error) error {
		var o shop.Order
		var number int64
		var had string
		err := scan(&number, &o.OrderID, &o.Currency, &o.DecidedAt, &o.Seq, &had)
		orders, found, stored = append(orders, o), append(found, number), append(stored, had)
		return err
	})
	if err != nil {
		return err
	}
	goods, err := shop.GoodsOfOrders(tx.shop, orders, daySums)
	if err != nil {
		return err
	}
	for i, o := range orders {
		now := sumsOfOrder(o, goods[i])
		text := now.json()
		_, isAdded := s.orders[found[i]] // it may be both due and swept
		if text == stored[i] || isAdded {
			continue
		}
		s.orders[found[i]] = text
		for place, some := range now {
			s.changes.at(place).addAll(some)
		}
		if err := s.changes.takeOut(stored[i]); err != nil {
			return err
		}
	}
	return nil
}

// The most entries and the most orders that a reader adds.
const mostUnsummed = 1000

// unsummed is the part of the backlog that a reader adds to the sums.
type unsummed struct {
	salesSet
	behind bool // more is left out
}

// unsummed reads the backlog once for a snapshot. Callers must not change it.
func (tx *Tx) unsummed() (unsummed, error) {
	if !outbox.InView(tx.outboxTx) {
		return tx.readUnsummed()
	}
	kept := outbox.Kept[backlogs](tx.outboxTx)
	if kept.ofSales == nil {
		kept.ofSales = db.Once(tx.sql, tx.readUnsummed)
	}
	return kept.ofSales()
}

// Orders that the index lacks matter only to a shop with articles. The till's own are counted from the journal.
const (
	sqlNewWebOrders = `SELECT o.rowid FROM orders AS o WHERE o.rowid > ` + shop.LastIndexed + ` AND o.rowid > ` + newestOrder + ` - $1 AND ` + isWebOrder
	sqlHasArticles  = `SELECT EXISTS (SELECT 1 FROM articles WHERE sku > '')`
)

func (tx *Tx) readUnsummed() (u unsummed, err error) {
	u.salesSet = newSalesSet()
	var cursor int64
	var due []dueOrder
	var numbers []int64
	var index IndexBacklog
	var hasArticles bool
	err = tx.Together(tx.find(sqlSalesCursor, nil, &cursor, new(int64), &u.swept.entry, &u.swept.order),
		tx.find(sqlHasArticles, nil, &hasArticles), db.Into(&index, tx.IndexBacklog),
		db.CollectInto(&due, tx.sql, sqlSalesDue, []any{mostUnsummed + 1}, scanDue),
		db.CollectInto(&numbers, tx.sql, sqlNewWebOrders, []any{mostUnindexed}, db.ScanID))
	if err != nil {
		return u, err
	}
	for _, d := range due {
		numbers = append(numbers, d.number)
	}
	numbers = append(numbers, index.stale...)
	slices.Sort(numbers)
	numbers = slices.Compact(numbers)
	const mostOrders = mostUnindexed + mostUnsummed
	ordersLeftOut := len(due) > mostUnsummed || len(numbers) > mostOrders || index.Newest-index.cursor > mostUnindexed
	err = tx.Together(
		func() error { return u.addEntries(tx, cursor, mostUnsummed) },
		func() error { return u.addOrders(tx, numbers[:min(len(numbers), mostOrders)]) })
	u.behind = len(u.entries) == mostUnsummed || u.isCut || (hasArticles && ordersLeftOut)
	return u, err
}
