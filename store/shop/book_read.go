package shop

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Statement works out where an order's money stands. A sale that waits for a person has one too. It returns ErrNotFound
// for any other id.
func (tx *Tx) Statement(orderID string) (book.Statement, error) {
	b, err := ReadBook(tx, orderID)
	if err != nil {
		return book.Statement{}, err
	}
	return b.Statement, nil
}

// OrderBook is an order's statement with the facts beside it that only the store needs.
type OrderBook struct {
	book.Statement
	Rows       book.Facts
	payment    string // its payment's main name, or ""
	customer   string
	lineItems  string // as the order's row has them
	saleState  string // "" without a sale
	outlined   bool   // only the end of its sale is known
	askedIDs   string // as the index of questions has them
	parked     map[string]bool
	awaiting   map[string]bool
	unwritten  unwritten // rows that follow from tickets and are not stored yet
	hasRemarks bool
	hasReturns bool
}

// ReadBook loads an order's book and makes its statement.
func ReadBook(tx *Tx, orderID string) (*OrderBook, error) {
	batch := tx.preloading()
	b, err := takeRow(&batch.books, orderID, batch.orders, func(ids []string) (map[string]*OrderBook, error) { return tx.readBooks(todaysBook, ids) })
	if err != nil {
		return nil, err
	}
	return tx.withStatement(b)
}

// bookQueries are the statements of readBooks whose columns depend on the schema.
type bookQueries struct {
	orders, movements  string
	hasDates           bool // the table vendor_dates exists
	hasCostCorrections bool // the table cost_corrections exists
}

var todaysBook = bookQueries{orders: sqlBookOrders, movements: sqlBookMovements, hasDates: true, hasCostCorrections: true}

func readBookBy(tx *Tx, q bookQueries, orderID string) (*OrderBook, error) {
	all, err := tx.readBooks(q, []string{orderID})
	if err != nil {
		return nil, err
	}
	return tx.withStatement(all[orderID])
}

// withStatement completes a book of readBooks. It returns ErrNotFound for nil.
func (tx *Tx) withStatement(b *OrderBook) (*OrderBook, error) {
	if b == nil {
		return nil, outbox.ErrNotFound
	}
	if b.Rows.Order.Unpaid && b.Rows.Order.Standing != book.Undecided {
		share, err := tx.openShare(b.Rows.Order.ID)
		if err != nil {
			return nil, err
		}
		b.Rows.Order.PaidOff = share.all.Less(share.open)
	}
	b.Statement = book.State(b.Rows)
	return b, nil
}

// Statements is Statement for many orders in a few queries. It leaves out the orders that have none, and takes account of
// payments that name no order only where an order would be overpaid without them.
func (tx *Tx) Statements(orderIDs []string) (map[string]book.Statement, error) {
	books, err := tx.readBooks(todaysBook, orderIDs)
	all := make(map[string]book.Statement, len(books))
	var overpaid []string
	for id, b := range books {
		all[id] = book.State(b.Rows)
		if b.Rows.Order.Unpaid && !all[id].Overpaid.IsZero() {
			overpaid = append(overpaid, id)
		}
	}
	if err != nil { // with the statements of what was read before it
		return all, err
	}
	err = tx.sql.ForAll(len(overpaid), func(i int) (err error) {
		all[overpaid[i]], err = tx.Statement(overpaid[i])
		return err
	})
	return all, err
}

// TextList is texts as a JSON array, for InTexts.
func TextList(texts []string) string {
	list, _ := json.Marshal(append([]string{}, texts...)) // texts always can be
	return string(list)
}

const (
	// InTexts ends a condition: the value is among those of the TextList $1.
	InTexts = ` IN (SELECT value FROM json_each($1, '$'))`

	// The payment of the order k.value, by its main name.
	paymentOfOrder = `coalesce((SELECT thing FROM names WHERE name = s.payment_id), s.payment_id,
	(SELECT payment FROM movements WHERE order_id = k.value AND kind = 'payment' AND +payment <> '' LIMIT 1), '')`

	sqlBookOrders = `SELECT k.value, coalesce(o.amount, ''), coalesce(o.currency, ''), coalesce(o.decision, ''), coalesce(o.compensating, 0), coalesce(o.unpaid, 0),
	coalesce(o.line_items, ''), coalesce(o.customer_id, ''), coalesce(s.state, ''), CASE WHEN o.order_id IS NULL THEN coalesce(nullif(s.sale, ''), s.outline, '') ELSE '' END,
	o.order_id IS NULL AND coalesce(s.sale, '') = '', ` + paymentOfOrder + `,
	coalesce((SELECT ids FROM questions WHERE order_id = k.value), ''), EXISTS (SELECT 1 FROM remarks WHERE order_id = k.value), EXISTS (SELECT 1 FROM returns WHERE order_id = k.value)
	FROM json_each($1, '$') AS k LEFT JOIN orders AS o ON o.order_id = k.value LEFT JOIN sales AS s ON s.order_id = k.value`
)

// readBooks reads the facts of those orders that are decided, or whose sale is known.
func (tx *Tx) readBooks(q bookQueries, orderIDs []string) (map[string]*OrderBook, error) {
	all := make(map[string]*OrderBook, len(orderIDs))
	if len(orderIDs) == 0 {
		return all, nil
	}
	args := []any{TextList(orderIDs)}
	err := tx.eachOfBook(q.orders, args, func(scan func(...any) error) error {
		b, err := scanBookOrder(scan)
		if b != nil {
			all[b.Rows.Order.ID] = b
		}
		return err
	})
	if err != nil {
		return all, err
	}
	if len(all) == 0 {
		return all, tx.askAhead(q, orderIDs)
	}
	err = tx.readBookRows(q, all, args)
	completeOutlines(all)
	for _, b := range all {
		b.addLineTotals()
	}
	if err != nil {
		return all, err
	}
	return all, tx.readPaymentMethods(all, orderIDs)
}

// readBookRows adds the rows of the other tables to books that have their orders.
func (tx *Tx) readBookRows(q bookQueries, all map[string]*OrderBook, args []any) error {
	var anyRemarks, anyReturns bool
	for _, b := range all {
		anyRemarks = anyRemarks || b.hasRemarks
		anyReturns = anyReturns || b.hasReturns
	}
	var reads []func() error // of one statement each, so they end in this order
	if anyReturns {
		reads = append(reads, func() error { return tx.readReturns(all, args) })
	}
	if anyReturns && q.hasDates {
		reads = append(reads, func() error { return tx.readVendorDates(all, args) })
	}
	if anyRemarks {
		reads = append(reads, func() error { return tx.readRemarks(all, args) })
	}
	reads = append(reads, func() error { return tx.readMovements(q.movements, all, args) })
	reads = append(reads, func() error { return tx.readRefundTickets(all, args) })
	return tx.Together(reads...)
}

// askAhead is for an optimistic transaction that has just booked refunds of these orders, and so far only guesses that they have no books. It
// makes the reads that will follow, and drops their results. A later rehearsal for them would repeat all the optimistic transaction's writes.
func (tx *Tx) askAhead(q bookQueries, orderIDs []string) error {
	if tx.refunded == nil || !tx.sql.Guessing() {
		return nil
	}
	likely := map[string]*OrderBook{}
	for _, id := range orderIDs {
		payment, isRefunded := tx.refunded[id]
		if !isRefunded {
			return nil
		}
		likely[id] = &OrderBook{payment: payment, hasReturns: true}
	}
	return tx.readBookRows(q, likely, []any{TextList(orderIDs)})
}

// noteRefunded tells askAhead of an order that has a stored return.
func (tx *Tx) noteRefunded(orderID, payment string) {
	if !tx.sql.IsOptimistic() {
		return
	}
	if tx.refunded == nil {
		tx.refunded = map[string]string{}
	}
	tx.refunded[orderID] = payment
}

// scanBookOrder returns nil for an id that has neither an order nor a sale.
func scanBookOrder(scan func(...any) error) (*OrderBook, error) {
	b := &OrderBook{}
	o := &b.Rows.Order
	var amount, decision, lines, sale string
	var compensating, unpaid int64
	err := scan(&o.ID, &amount, &o.Currency, &decision, &compensating, &unpaid, &lines, &b.customer, &b.saleState, &sale, &b.outlined, &b.payment, &b.askedIDs, &b.hasRemarks, &b.hasReturns)
	if err != nil {
		return nil, err
	}
	b.lineItems = lines
	o.Unpaid = unpaid == 1
	switch {
	case decision == "" && sale == "":
		return nil, nil
	case decision == "":
		return b, b.readSale(sale)
	case decision != outbox.LedgerInventory:
		o.Standing = book.Refused
	case compensating == 1:
		o.Standing = book.TakenBack
	default:
		o.Standing = book.Accepted
	}
	if json.Unmarshal([]byte(lines), &o.Lines) != nil {
		o.Lines = nil // lines that another client wrote unreadably can't be given back
	}
	o.Amount, err = money.Parse(amount)
	return b, unreadable(err, "the order", o.ID)
}

// ErrUnreadable is wrapped by the error for an amount in the book that another client has made unreadable.
var ErrUnreadable = errors.New("an amount can't be read: run `comanda doctor`")

func unreadable(err error, what, name string) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %q: %v: %w", what, name, err, ErrUnreadable)
}

// eachOfBook is Each, except that an unreadable amount does not end the transaction: it concerns one order. An error that
// Each gets from its function would end it, so this one is kept aside.
func (tx *Tx) eachOfBook(text string, args []any, row func(scan func(...any) error) error) error {
	var unreadableRow error
	err := tx.sql.Each(text, args, func(scan func(...any) error) error {
		err := row(scan)
		if errors.Is(err, ErrUnreadable) {
			unreadableRow = err
			return db.ErrEnough
		}
		return err
	})
	if err != nil {
		return err
	}
	return unreadableRow
}

// readSale takes the order from a sale that is not decided.
func (b *OrderBook) readSale(text string) error {
	var s struct {
		Amount, Deposit money.Amount
		Currency        string
		Unpaid, Collect bool
		Lines           []book.Line `json:"line_items"`
	}
	o := &b.Rows.Order
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		return unreadable(err, "the sale", o.ID)
	}
	o.Standing = book.Undecided
	o.Amount, o.Currency, o.Unpaid, o.Lines = s.Amount, s.Currency, s.Unpaid, s.Lines
	if s.Collect {
		b.Rows.Remarks = []book.Remark{{Says: book.ToCollect}}
	}
	if !s.Deposit.IsZero() {
		b.Rows.Movements = []book.Movement{depositOf(o.ID, s.Deposit.String())}
	}
	return nil
}

const sqlBookReturns = `SELECT order_id, effect_key, return_id, cause, completes, amount, to_account, line_items, restock, awaits_stock, parked, state, created_at, seq
	FROM returns WHERE order_id` + InTexts + ` ORDER BY seq`

func (tx *Tx) readReturns(all map[string]*OrderBook, args []any) error {
	return tx.eachOfBook(sqlBookReturns, args, func(scan func(...any) error) error {
		var r book.Return
		var orderID, amount, toAccount, lines string
		var awaits, parked bool
		err := scan(&orderID, &r.Key, &r.ID, (*string)(&r.Cause), &r.Completes, &amount, &toAccount, &lines, &r.Restock, &awaits, &parked,
			(*string)(&r.Promise), &r.At, &r.Seq)
		if err != nil {
			return err
		}
		b := all[orderID]
		if b == nil {
			return nil
		}
		var badAmount, badShare error
		r.Amount, badAmount = money.Parse(amount)
		r.ToAccount, badShare = money.Parse(toAccount)
		badLines := json.Unmarshal([]byte(lines), &r.Lines)
		if b.parked == nil {
			b.parked, b.awaiting = map[string]bool{}, map[string]bool{}
		}
		b.Rows.Returns = append(b.Rows.Returns, r)
		b.parked[r.Key] = parked
		b.awaiting[r.Key] = awaits
		return unreadable(cmp.Or(badAmount, badShare, badLines), "the return", r.Key)
	})
}

const (
	remarkColumns  = `seq, order_id, says, effect_key, refund, other, word, names, amount, carried, at`
	sqlBookRemarks = `SELECT ` + remarkColumns + `, says = 'held' AND ` + isRefundReal + `
	FROM remarks WHERE order_id` + InTexts + ` ORDER BY seq`
)

func (tx *Tx) readRemarks(all map[string]*OrderBook, args []any) error {
	return tx.eachOfBook(sqlBookRemarks, args, func(scan func(...any) error) error {
		var r book.Remark
		var orderID, names, amount string
		var real bool
		err := scan(&r.Seq, &orderID, (*string)(&r.Says), &r.Return, &r.Refund, &r.With, &r.Word, &names, &amount, &r.Carried, &r.At, &real)
		if err != nil {
			return err
		}
		b := all[orderID]
		if b == nil {
			return nil
		}
		err = parseRemark(&r, amount, names)
		b.Rows.Remarks = append(b.Rows.Remarks, r)
		if real {
			b.Rows.Order.RealRefunds = true
		}
		return unreadable(err, "a remark on the order", orderID)
	})
}

func parseRemark(r *book.Remark, amount, names string) (err error) {
	r.Amount, err = money.Parse(amount)
	if err != nil {
		return err
	}
	if names == "" {
		return nil
	}
	return json.Unmarshal([]byte(names), &r.Names)
}

const (
	// firstMovementColumns are those that every file with a book has.
	firstMovementColumns = `seq, order_id, payment, kind, teller, source, way, state, amount, currency, wire_key, gateway_id, own_id, pays, line_items, sent_seq, keyless, carried, at, known_at`
	movementColumns      = firstMovementColumns + `, sent_at, clock_doubted, original, known_uptime, sent_uptime, line_amounts`
	// OlderMovementColumns stands for movementColumns in any schema that has a book.
	OlderMovementColumns = firstMovementColumns + `, 0, 0, 0, '', '', ''`
	// By movements_order and movements_payment.
	sqlBookMovements = `SELECT ` + movementColumns + ` FROM movements WHERE seq IN (SELECT seq FROM movements WHERE order_id` + InTexts + `
	UNION ALL SELECT seq FROM movements WHERE payment <> '' AND payment IN (SELECT value FROM json_each($2, '$'))) ORDER BY seq`
)

// ScanMovement reads a row of movementColumns.
func ScanMovement(scan func(...any) error, m *book.Movement) error {
	var lines, known, sent, amounts string
	err := scan(&m.Seq, &m.OrderID, &m.Payment, (*string)(&m.Kind), (*string)(&m.Teller), &m.Source, (*string)(&m.Way), (*string)(&m.State), &m.Amount, &m.Currency,
		&m.Key, &m.GatewayID, &m.OwnID, &m.Pays, &lines, &m.SentSeq, &m.Keyless, &m.Carried, &m.At, &m.KnownAt, &m.SentAt, &m.ClockDoubted, &m.Original, &known, &sent, &amounts)
	if err != nil {
		return err
	}
	m.Listed = m.Teller == book.Gateway && outbox.Family(m.Source) == outbox.LedgerRefund
	m.Known = parseUptime(known)
	m.Sent = parseUptime(sent)
	if amounts != "" {
		if err := json.Unmarshal([]byte(amounts), &m.LineAmounts); err != nil {
			return unreadable(err, "a movement of the order", m.OrderID)
		}
	}
	if lines == "" {
		return nil
	}
	return unreadable(json.Unmarshal([]byte(lines), &m.Lines), "a movement of the order", m.OrderID)
}

// readMovements gives each order its own movements, and those of other orders with its payment.
func (tx *Tx) readMovements(sqlMovements string, all map[string]*OrderBook, args []any) error {
	byPayment := map[string][]*OrderBook{}
	for _, b := range all {
		if b.payment != "" {
			byPayment[b.payment] = append(byPayment[b.payment], b)
		}
	}
	return tx.eachOfBook(sqlMovements, []any{args[0], TextList(slices.Sorted(maps.Keys(byPayment)))}, func(scan func(...any) error) error {
		var m book.Movement
		err := ScanMovement(scan, &m)
		own := all[m.OrderID]
		if own != nil {
			own.Rows.Movements = append(own.Rows.Movements, m)
		}
		for _, b := range byPayment[m.Payment] {
			if b != own {
				b.Rows.Movements = append(b.Rows.Movements, m)
			}
		}
		return err
	})
}

// readRefundTickets adds the tickets, with the returns and movements that follow from them and are not stored yet. So the
// director writes no row for a refused order's return, and another program's INSERT is a return too.
func (tx *Tx) readRefundTickets(all map[string]*OrderBook, args []any) error {
	tickets, err := db.Collect(tx.sql, sqlOrdersRefundTickets, args, scanRefundTicket)
	if err != nil {
		return err
	}
	for _, t := range tickets {
		if b := all[t.OrderID]; b != nil {
			b.addTicket(t)
		}
	}
	return nil
}

func (b *OrderBook) addTicket(t RefundTicket) {
	f := &b.Rows
	f.Tickets = append(f.Tickets, t.Ticket)
	if r, is := t.AsReturn(); is && !t.hasReturn {
		for _, m := range f.Movements {
			if t.Seq == 0 && m.KnownAt <= r.At { // an INSERT has no sequence number, so its time places it among the movements
				r.Seq = m.Seq
			}
		}
		f.Returns = append(f.Returns, r)
		slices.SortStableFunc(f.Returns, func(a, b book.Return) int { return cmp.Compare(a.Seq, b.Seq) })
		b.unwritten.returns = append(b.unwritten.returns, OfOrder[book.Return]{t.OrderID, r})
	}
	if t.How != "" && !t.hasMovement {
		m := t.Movement(book.Done)
		m.Seq, m.KnownAt = t.LedgerSeq, t.DoneAt
		f.Movements = append(f.Movements, m)
		b.unwritten.movements = append(b.unwritten.movements, m)
	}
}
