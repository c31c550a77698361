package views

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"strings"

	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/shop"
)

// OrderFilter chooses a page of orders. Zero fields choose all.
type OrderFilter struct {
	Text          string // as a person has typed it
	Buyer         string // words of the customer's name or id
	Customer      string // the exact id
	State         string
	Source        *string
	From, To      int64 // Unix milliseconds at a quarter of an hour; To is left out
	Before, After int64 // an OrderList's Older or Newer
	Limit         int
}

// OrderRow is an order in a list.
type OrderRow struct {
	OrderSummary
	CustomerName string // or else the id
	Twin         bool   // see Twins
	Why          []Match

	// Only a sale at the till has these.
	Goods   []string // the names of its lines, each once
	Cashier string   // "" without a login
}

// OrderList is a page of orders, newest first.
type OrderList struct {
	Rows         []OrderRow
	Held         []OrderRow // on the first page: sales that fit too, and wait for a person's decision
	Older, Newer int64      // for the neighbouring pages; 0 if there is none
	Totals       []Total    // Sold of the orders on all pages
	Partial      bool       // Totals are of the newest orders only
	Sources      []string   // of all orders
	Ignored      []string   // words of the text that no order has
	Namesakes    bool       // the text fits more customers' names than were searched
	Behind       int64      // as in Totals
}

func (f OrderFilter) quarters() (from, to int64) {
	return shop.QuarterOf(f.From), shop.QuarterOf(cmp.Or(f.To, math.MaxInt64))
}

func (f OrderFilter) conditions() (all []*condition) {
	if from, to := f.quarters(); f.From != 0 || f.To != 0 {
		all = append(all, anyTerm(termRange{quarterTerm(from), quarterTerm(to - 1)}))
	}
	if f.Customer != "" {
		all = append(all, anyTerm(exactTerm(customerTerms(f.Customer)[0])))
	}
	if f.State != "" {
		all = append(all, anyTerm(exactTerm(statePrefix+f.State)))
	}
	if f.Source != nil {
		all = append(all, anyTerm(exactTerm(sourcePrefix+*f.Source)))
	}
	return all
}

// listing is an OrderList in the making.
type listing struct {
	OrderList
	*indexReader
	filter     OrderFilter
	search     search
	conditions []*condition
}

// ListOrders returns a page of the orders that fit a filter, with the totals of all pages.
func (tx *Tx) ListOrders(f OrderFilter) (OrderList, error) {
	f.Text, f.Limit = strings.TrimSpace(f.Text), cmp.Or(f.Limit, 50)
	l := listing{indexReader: &indexReader{tx: tx}, filter: f, conditions: f.conditions()}
	var held []OrderSummary
	reads := []func() error{db.Into(&l.unindexed, tx.unindexed)}
	searches := f.Text+f.Buyer+f.Customer != "" || f.State == OrderNeedsYou
	if searches {
		reads = append(reads, db.Into(&held, tx.heldSummaries))
	}
	err := tx.Together(reads...)
	l.Behind = l.behind
	if err == nil && searches {
		held, err = l.readSearch(held)
	}
	if err != nil {
		return l.OrderList, err
	}
	numbers, err := l.findPage() // before readTotals, whose walk then has these segments already
	if err == nil {
		err = tx.Together(func() error { return l.readPage(numbers) }, l.readTotals, func() (err error) { l.Held, err = l.rowsOf(held); return err })
	}
	return l.OrderList, err
}

// The terms of $1 that one of the segments $2 has.
const sqlTermsInUse = `SELECT wanted.term FROM (SELECT value ->> 0 AS term` + db.InRows + `) AS wanted
	WHERE EXISTS (SELECT 1 FROM index_terms AS t WHERE t.segment IN (SELECT value FROM json_each($2)) AND t.term = wanted.term)`

// CustomersWithOrders counts the customers that have an order, by their exact ids.
func (tx *Tx) CustomersWithOrders(ids []string) (n int, err error) {
	u, err := tx.unindexed()
	if err != nil {
		return 0, err
	}
	inBacklog := map[string]bool{}
	for _, s := range u.orders {
		inBacklog[s.CustomerID] = inBacklog[s.CustomerID] || (s.CustomerID != shop.Forgotten && !s.WalkIn())
	}
	var terms [][]string
	for _, id := range ids {
		if inBacklog[id] {
			n++
		} else {
			terms = append(terms, customerTerms(id)[:1])
		}
	}
	var segments []int64
	for segment := u.cursor / segmentOrders; segment >= 0; segment-- {
		segments = append(segments, segment)
	}
	found, err := db.Collect(tx.sql, sqlTermsInUse, []any{db.RowList(terms), db.IDList(segments)}, db.ScanText)
	return n + len(found), err
}

// readSearch adds the conditions of the text, and returns those of the held sales that fit. The index does not have them.
func (l *listing) readSearch(held []OrderSummary) (fit []OrderSummary, err error) {
	f := l.filter
	terms, known := make([][]string, len(held)), phraseCache{}
	for i, s := range held {
		terms[i] = s.terms(known)
	}
	if l.search, err = l.understand(f.Text, slices.Concat(terms...)); err != nil {
		return nil, err
	}
	if f.Text != "" && len(l.search.conditions) == 0 {
		l.conditions = []*condition{anyTerm()}
		return nil, nil
	}
	buyer, err := l.tx.buyerCalled(f.Buyer)
	if err != nil {
		return nil, err
	}
	l.conditions = slices.Concat(l.conditions, l.search.conditions, buyer.conditions)
	l.Ignored, l.Namesakes = l.search.ignored, l.search.namesakes || buyer.namesakes
	for i, s := range held {
		if f.Before+f.After == 0 && len(fit) < f.Limit && !slices.ContainsFunc(l.conditions, func(c *condition) bool { return !c.holds(terms[i]) && !c.wasBought(s.OrderID) }) {
			fit = append(fit, s)
		}
	}
	return fit, nil
}

// findPage returns the numbers of the page's orders, and sets the links to its neighbours.
func (l *listing) findPage() ([]int64, error) {
	f := l.filter
	beyond, direction, onward := l.Newest+1, int64(toOlder), &l.Older
	switch {
	case f.After > 0 && f.After < l.Newest:
		beyond, direction, onward, l.Older = f.After, toNewer, &l.Newer, f.After+1
	case f.Before > 0 && f.Before <= l.Newest:
		beyond, l.Newer = f.Before, f.Before-1
	}
	numbers, next, err := l.beyond(beyond, direction)
	if err != nil {
		return nil, err
	}
	shown, err := Fitting(l.tx, numbers[:min(len(numbers), f.Limit)], shop.PageBytes)
	*onward = next
	if len(shown) < len(numbers) {
		*onward = shown[len(shown)-1]
	}
	return shown, err
}

func (l *listing) readPage(numbers []int64) error {
	orders, err := Summaries(l.tx, numbers)
	if err == nil {
		slices.Reverse(orders)
		l.Rows, err = l.rowsOf(orders)
	}
	return err
}

// beyond is walk, which a list of all orders does not need. That one tells of further orders by a surplus one.
func (l *listing) beyond(number, direction int64) (numbers []int64, next int64, err error) {
	switch {
	case len(l.conditions) > 0:
		return l.walk(l.conditions, number, direction, l.filter.Limit)
	case direction == toNewer:
		numbers, err = db.Collect(l.tx.sql, sqlOrdersAfter, []any{number, l.filter.Limit + 1}, db.ScanID)
	default:
		numbers, err = db.Collect(l.tx.sql, sqlOrdersBefore, []any{number, l.filter.Limit + 1, 0}, db.ScanID)
	}
	return numbers, 0, err
}

func (l *listing) rowsOf(orders []OrderSummary) ([]OrderRow, error) {
	if len(orders) == 0 {
		return nil, nil
	}
	rows, ids := make([]OrderRow, len(orders)), make([]string, len(orders))
	for i, s := range orders {
		ids[i] = s.OrderID
	}
	var names map[string]shop.OrderName
	var customers []shop.Customer
	err := l.tx.Together(
		func() (err error) { names, err = l.tx.shop.OrderNames(ids...); return err },
		func() (err error) {
			customers, err = db.Map(l.tx.sql, orders, func(s OrderSummary) (c shop.Customer, err error) {
				c, _, err = l.tx.shop.Customer(s.CustomerID)
				return c, err
			})
			return err
		},
		func() error {
			return l.tx.sql.ForAll(len(orders), func(i int) error { return rows[i].readSale(l.tx, orders[i]) })
		},
		func() error {
			return l.tx.sql.ForAll(len(orders), func(i int) error {
				twins, err := l.tx.twinsOf(orders[i], twinReachInLists, 1)
				rows[i].Twin = len(twins) > 0
				return err
			})
		})
	if err != nil {
		return nil, err
	}
	for i, s := range orders {
		s.Buyer, customers[i].Buyer = names[s.OrderID].Buyer, names[s.OrderID].Buyer
		rows[i].OrderSummary, rows[i].CustomerName = s, customers[i].Label()
		if l.filter.Text != "" {
			rows[i].Why = l.search.why(s)
		}
	}
	return rows, nil
}

// readSale fills in what the till's journal knows of an order.
func (row *OrderRow) readSale(tx *Tx, order OrderSummary) error {
	if !order.AtTill() {
		return nil
	}
	sale, _, err := journal.In(tx.outboxTx).TillEntry(order.OrderID)
	if errors.Is(err, shop.ErrUnreadable) {
		return nil // one damaged entry must not hide the whole list
	}
	if err != nil {
		return err
	}
	row.Cashier = sale.Who
	row.Goods = nil
	for _, line := range sale.Lines {
		if !slices.Contains(row.Goods, line.Name) {
			row.Goods = append(row.Goods, line.Name)
		}
	}
	return nil
}

func (l *listing) readTotals() error {
	rows, err := l.tx.sumQuarters(l.unindexed, 0, shop.LastQuarter)
	if err != nil {
		return err
	}
	for key := range rows {
		if key.Kind != shop.Collected {
			l.Sources = append(l.Sources, key.Source)
		}
	}
	slices.Sort(l.Sources)
	l.Sources = slices.Compact(l.Sources)
	f := l.filter
	if f.Text+f.Buyer+f.Customer != "" {
		return l.sumFound()
	}
	if from, to := f.quarters(); f.From != 0 || f.To != 0 {
		rows, err = l.tx.sumQuarters(l.unindexed, from, to)
	}
	shown := shop.TotalRows{}
	for key, c := range rows {
		if slices.Contains(OrderStates, key.Kind) && (f.State == "" || key.Kind == f.State) && (f.Source == nil || key.Source == *f.Source) {
			if f.State == OrderDeclined { // otherwise they are left out, as in the day's totals
				key.Kind = OrderDelivered
			}
			shown[key] = shown[key].Plus(c)
		}
	}
	l.Totals = TotalsOf(shown).ByCurrency
	return err
}

const (
	mostSummed      = 1000
	sqlOrderAmounts = `SELECT amount, currency, unpaid = 1 AND decision = 'refund' FROM orders WHERE rowid IN (SELECT value FROM json_each($1))`
)

// sumFound adds up the orders one by one, since index_totals knows neither words nor customers.
func (l *listing) sumFound() error {
	numbers, next, err := l.walk(l.conditions, l.Newest+1, toOlder, mostSummed)
	if err != nil {
		return err
	}
	rows := shop.TotalRows{}
	err = l.tx.sql.Each(sqlOrderAmounts, []any{db.IDList(numbers)}, func(scan func(...any) error) error {
		s := OrderSummary{State: OrderDelivered}
		var declined bool
		err := scan(&s.Amount, &s.Currency, &declined)
		if declined && l.filter.State != OrderDeclined {
			s.State = OrderDeclined
		}
		CountOrder(rows, s, 1)
		return err
	})
	l.Totals, l.Partial = TotalsOf(rows).ByCurrency, next > 0
	return err
}
