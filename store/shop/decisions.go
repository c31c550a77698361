package shop

import (
	"cmp"
	"fmt"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Event is one accepted webhook event.
type Event struct {
	EventID    string `json:"event_id"`
	OrderID    string `json:"order_id"`
	Body       Text   `json:"body"` // the raw bytes of the first copy
	ReceivedAt int64  `json:"received_at"`
	// Digest is the SHA-256 of the order that the event carries; the same id with another digest is
	// another order.
	Digest  []byte `json:"-"`
	Outcome string `json:"outcome"` // "decided" or "already_decided"
	Differs JSON   `json:"differs"` // JSON array of the fields that contradict the standing decision
	Seq     int64  `json:"seq"`
	// Source is the name of the sender with a path of its own, or ""; WebhookID is the id under which it was first
	// sent, bounded and in visible ASCII, or "".
	Source    string `json:"source"`
	WebhookID string `json:"webhook_id"`
	// ClockUntrusted is why the wall clock was not to be trusted then (ClockUnsynchronised and so on), or "".
	ClockUntrusted string `json:"clock_untrusted"`
}

// Order is one decided order. Amount is exact decimal text with the currency's decimals.
type Order struct {
	OrderID    string `json:"order_id"`
	EventID    string `json:"event_id"`
	CustomerID string `json:"customer_id"`
	Amount     string `json:"amount"`
	Currency   string `json:"currency"`
	Category   string `json:"category"`
	Priority   string `json:"priority"`
	CreditOK   bool   `json:"credit_ok"`
	Decision   string `json:"decision"` // "refund" or "inventory"
	DecidedAt  int64  `json:"decided_at"`
	LineItems  JSON   `json:"line_items"` // [{"sku":…,"quantity":…}], one a SKU; see SoldLine
	// CreditSource is the source of the credit answer: "book", "remote", "book: remote silent", "person", or "" if none was
	// asked.
	CreditSource string `json:"credit_source"`
	Compensating bool   `json:"compensating"` // a line was rejected and the order is, or was, taken back
	Seq          int64  `json:"seq"`
	// Unpaid says that the shop has no money for the order, so none goes back: the decision "refund" declines it without a ticket.
	Unpaid bool `json:"unpaid,omitempty"`
	// Deposit is the part of an unpaid order that was paid when it was decided, or "".
	Deposit string `json:"deposit,omitempty"`

	OrderName // in lists and stories; it is stored with the order's sale
}

// Decision is everything that one event brings about. Order is nil for an event whose order had
// been decided before.
type Decision struct {
	Event   Event
	Order   *Order
	Tickets []outbox.NewTicket
	Draws   bool // the order's amount goes on its customer's account
	// Delivered says that the sender was answered earlier, when its delivery was kept.
	Delivered bool
	Payment   string // the name of the order's payment, unless its sale has that
	Remarks   []book.Remark
}

// EventColumns are those that ScanEvent reads.
const EventColumns = `event_id, order_id, body, received_at, digest, outcome, differs, seq, source, webhook_id, clock_untrusted`

// ScanEvent reads a row of EventColumns.
func ScanEvent(scan func(...any) error, e *Event) error {
	return scan(&e.EventID, &e.OrderID, &e.Body, &e.ReceivedAt, &e.Digest, &e.Outcome, (*[]byte)(&e.Differs), &e.Seq,
		&e.Source, &e.WebhookID, &e.ClockUntrusted)
}

// For the director's first look-up, by primary key.
const sqlEvent = `SELECT ` + EventColumns + ` FROM events WHERE event_id = $1`

// Event returns the accepted event with this id, byte for byte.
func (tx *Tx) Event(id string) (Event, bool, error) {
	if !db.WithDedupe { // never, except in the test build without guards
		return Event{}, false, nil
	}
	return db.First(tx.sql, sqlEvent, []any{id}, ScanEvent)
}

const (
	orderTable = `order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at, line_items, credit_source, compensating, seq, unpaid`
	// OrderColumns are those that ScanOrder reads.
	OrderColumns = orderTable + `, CASE WHEN unpaid = 1 THEN coalesce((SELECT m.amount FROM movements AS m
	WHERE m.order_id = orders.order_id AND m.kind = 'payment' AND m.own_id = 'deposit'), '') ELSE '' END`
)

// ScanOrder reads a row of OrderColumns.
func ScanOrder(scan func(...any) error, o *Order) error {
	var creditOK, compensating, unpaid int64 // not bools, so that an impossible value makes no list fail
	err := scan(&o.OrderID, &o.EventID, &o.CustomerID, &o.Amount, &o.Currency, &o.Category, &o.Priority,
		&creditOK, &o.Decision, &o.DecidedAt, (*[]byte)(&o.LineItems),
		&o.CreditSource, &compensating, &o.Seq, &unpaid, &o.Deposit)
	o.CreditOK, o.Compensating, o.Unpaid = creditOK == 1, compensating == 1, unpaid == 1
	return err
}

// SQLOrder is the director's second look-up, by primary key.
const SQLOrder = `SELECT ` + OrderColumns + ` FROM orders WHERE order_id = $1`

// Order returns the standing decision of an order.
func (tx *Tx) Order(id string) (Order, bool, error) {
	if !db.WithDedupe {
		return Order{}, false, nil
	}
	return db.First(tx.sql, SQLOrder, []any{id}, ScanOrder)
}

// For the director's question before its two look-ups: of most events neither is known, and nothing is read.
const sqlKnown = `SELECT 1 FROM events WHERE event_id = $1 UNION ALL SELECT 1 FROM orders WHERE order_id = $2 LIMIT 1`

// Known reports whether the event was accepted before or its order has a decision.
func (tx *Tx) Known(eventID, orderID string) (bool, error) {
	if !db.WithDedupe {
		return false, nil
	}
	var one int
	return tx.sql.Find(sqlKnown, []any{eventID, orderID}, &one)
}

// The last part is by operator_log_subject.
const sqlKnownOrSetUp = `SELECT 1 FROM events WHERE event_id = $1 UNION ALL SELECT 1 FROM orders WHERE order_id = $2
	UNION ALL SELECT 1 FROM operator_log WHERE subject = '` + setUpSubject + `' LIMIT 1`

// KnownOrSetUp is Known, and is also true if SetUp may have something to tell. An unsigned order must ask both, and this
// costs it no second statement.
func (tx *Tx) KnownOrSetUp(eventID, orderID string) (bool, error) {
	if !db.WithDedupe {
		return false, nil
	}
	var one int
	return tx.sql.Find(sqlKnownOrSetUp, []any{eventID, orderID}, &one)
}

// Record writes an event, its order and its tickets: all of it or, by the transaction, nothing. It returns how many tickets
// were new. The caller has looked up the event and the order in this same transaction. Rows that are there already stay as
// they are; the outbox's unique key is the second line behind the look-ups.
func (tx *Tx) Record(d Decision) (int, error) {
	// The event, so that a copy of it is known.
	if err := tx.insertEvent(d.Event); err != nil {
		return 0, err
	}

	// The order with its decision, unless an earlier event has brought that.
	if d.Order != nil {
		if err := tx.insertOrder(*d.Order); err != nil {
			return 0, err
		}
		if err := tx.recordExtras(d); err != nil { // a plain order has none
			return 0, err
		}
		if !d.Delivered {
			tx.sql.Decided()
		}
	}

	// The tickets, which the relay will carry out.
	if err := tx.sql.SplitDecision(); err != nil { // does nothing, except in the test build without guards
		return 0, err
	}
	return outbox.InsertFirstTickets(tx.outboxTx, d.Tickets)
}

const sqlInsertEvent = `INSERT INTO events (` + EventColumns + `) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11)
	ON CONFLICT (event_id) DO NOTHING`

func (tx *Tx) insertEvent(e Event) error {
	if err := tx.refuseTillsID(e); err != nil { // only an id such as KDRTV-12 is looked up
		return err
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	differs := e.Differs
	if len(differs) == 0 {
		differs = JSON("[]")
	}
	added, err := tx.sql.Insert(sqlInsertEvent, e.EventID, e.OrderID, []byte(e.Body), tx.Now(), e.Digest, e.Outcome, string(differs), seq,
		e.Source, e.WebhookID, e.ClockUntrusted)
	if err != nil {
		return err
	}
	agreesAgain := e.Outcome != "decided" && string(differs) == "[]"
	if agreesAgain {
		if err := tx.settleDifferences(e.OrderID, seq); err != nil {
			return err
		}
	}
	return checkAdded(added, "event", e.EventID)
}

const sqlInsertOrder = `INSERT INTO orders (` + orderTable + `) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, 0, $13, $14)
	ON CONFLICT (order_id) DO NOTHING`

func (tx *Tx) insertOrder(o Order) error {
	if err := tx.RefuseForwarded(o.OrderID); err != nil { // only an id with a colon is looked up
		return err
	}
	if err := tx.noteMinute(); err != nil { // for Activity, once a minute
		return err
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	added, err := tx.sql.Insert(sqlInsertOrder, o.OrderID, o.EventID, o.CustomerID, o.Amount, o.Currency, o.Category, o.Priority,
		o.CreditOK, o.Decision, tx.Now(), string(o.LineItems), o.CreditSource, seq, o.Unpaid)
	if err != nil {
		return err
	}
	return checkAdded(added, "order", o.OrderID)
}

// checkAdded turns an insert that met an existing row into an error: the look-ups before it said otherwise.
func checkAdded(rows int64, what, id string) error {
	if rows == 0 && db.WithDedupe {
		return fmt.Errorf("%s %q is there already though it was looked up in the same transaction", what, id)
	}
	return nil
}

// recordExtras writes what only some orders need: a payment or a deposit in the book, the handover to other systems that a
// rule asks for, and the debt of an order on account.
func (tx *Tx) recordExtras(d Decision) error {
	if err := tx.bookDecision(d); err != nil {
		return err
	}
	if err := tx.meetDifferencesOf(d.Order.OrderID); err != nil {
		return err
	}
	if err := tx.beginHandover(d); err != nil {
		return err
	}
	if !d.Draws {
		return nil
	}
	o := *d.Order
	if d.Event.Source != book.Till { // an order that a repair has lost is on the account already when it arrives again
		isDrawn, err := tx.sql.Find(sqlDrawn, []any{o.OrderID}, new(int64))
		if err != nil {
			return err
		}
		if isDrawn {
			return nil
		}
	}
	debt, err := AddSigned(o.Amount, Negated(cmp.Or(o.Deposit, "0")))
	if err != nil {
		return err
	}
	return ChangeShare(tx, o, EntryOrder, outbox.Key(EntryOrder, o.OrderID), debt)
}
