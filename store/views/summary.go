package views

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"

	"comanda/schema/book"
	"comanda/schema/till"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The states of an order, as a shop tells them.
const (
	OrderNeedsYou       = "needs_you"
	OrderWaitsGateway   = "waits_gateway"
	OrderWaitsWarehouse = "waits_warehouse"
	OrderDeclined       = "declined"   // unpaid and without credit
	OrderTakenBack      = "taken_back" // unpaid, and rejected by the warehouse
	OrderRefunded       = "refunded"
	OrderPartRefunded   = "part_refunded"
	OrderClosed         = "closed" // a person discarded its refund or a line
	OrderDelivered      = "delivered"
)

// OrderStates lists the states. An order is in the first that applies.
var OrderStates = []string{OrderNeedsYou, OrderWaitsGateway, OrderWaitsWarehouse, OrderDeclined, OrderTakenBack,
	OrderRefunded, OrderPartRefunded, OrderClosed, OrderDelivered}

// Where the money of a refund stands.
const (
	MoneyReturned = "returned" // in the ledger
	MoneyWaiting  = "waiting"
	MoneyFailed   = "failed" // dead or in review
	MoneyKept     = "kept"   // discarded

	MoneyCancelled = "cancelled" // no refund: what was left of a sale when it was cancelled, or was edited off before its collection
	MoneyRaised    = "raised"    // no refund: what an edit has added to a sale, and the shop collects
)

// OrderSummary is an order and its outcome, the same before and after pruning.
type OrderSummary struct {
	shop.Order
	Source     string
	FromShop   bool // a shop's own system has told of it, so OrderDelivered only says that it was accepted
	State      string
	Refunds    []RefundSummary
	Payment    string   // the gateway's id of it, or ""
	Simulated  string   // so much of its refunds moved no money; "" for nothing
	References []string // the gateway's ids of the payment and the refunds

	free    []string // the names of a sale's free lines
	number  int64    // the order's rowid
	pruned  bool
	hasBook bool // it is more than a plain sale
	open    []openTicket
	credit  []RefundSummary // its sums of the kinds soldOnCredit, takenOffDebt and MoneyRaised
}

// AtTill reports whether the order was sold at the till.
func (s OrderSummary) AtTill() bool { return s.Source == book.Till }

// WalkIn reports whether the order is a sale that names no customer.
func (s OrderSummary) WalkIn() bool { return s.AtTill() && s.CustomerID == till.WalkIn }

// RaisedOf is what an edit has added to an order, and the shop collects.
func RaisedOf(s OrderSummary) (RefundSummary, bool) {
	i := slices.IndexFunc(s.credit, func(r RefundSummary) bool { return r.Outcome == MoneyRaised })
	if i < 0 {
		return RefundSummary{}, false
	}
	return s.credit[i], true
}

// NumberOf is the number by which the index knows an order.
func NumberOf(s OrderSummary) int64 { return s.number }

// RefundSummary is a whole or part refund of an order.
type RefundSummary struct {
	Key, Amount, Currency string
	Outcome               string // "returned", "waiting", "failed", "kept" or "cancelled"
	At                    int64  // when it was returned, or else asked for
}

// openTicket is a ticket that may still change its order's summary.
type openTicket struct {
	id    int64
	phase string
}

// Returned is the sum that has gone back to the customer, as decimal text.
func (s OrderSummary) Returned() string {
	var sum shop.ExactSum
	for _, r := range s.Refunds {
		if r.Outcome == MoneyReturned && r.Currency == s.Currency {
			sum = sum.Plus(shop.ExactSumOf(r.Amount), 1)
		}
	}
	return sum.Text(s.Currency)
}

func (s *OrderSummary) raise(state string) {
	if slices.Index(OrderStates, state) < slices.Index(OrderStates, s.State) {
		s.State = state
	}
}

func (s *OrderSummary) addReference(id string) {
	if id != "" && !slices.Contains(s.References, id) {
		s.References = append(s.References, id)
	}
}

const sqlOrderNumber = `SELECT rowid FROM orders WHERE order_id = $1`

// Summary returns the summary of a decided order.
func (tx *Tx) Summary(orderID string) (OrderSummary, bool, error) {
	numbers, err := db.Collect(tx.sql, sqlOrderNumber, []any{orderID}, db.ScanID)
	if err != nil {
		return OrderSummary{}, false, err
	}
	all, err := Summaries(tx, numbers)
	if err != nil || len(all) == 0 {
		return OrderSummary{}, false, err
	}
	return all[0], true, nil
}

// An order in comanda's own format has its payment's id in the body alone.
const sqlSummaries = `SELECT o.rowid, o.order_id, o.customer_id, o.amount, o.currency, o.decision, o.decided_at, o.line_items, o.compensating, o.unpaid,
	coalesce(e.source, ''), coalesce(s.payment_id, ''), coalesce(s.notice, ''), coalesce(s.number, ''), s.order_id IS NOT NULL,
	CASE WHEN s.order_id IS NULL AND length(e.body) < 65536 THEN e.body END,
	CASE WHEN p.order_id IS NOT NULL THEN coalesce(p.refs, '{}') END,
	EXISTS (SELECT 1 FROM returns WHERE order_id = o.order_id) OR EXISTS (SELECT 1 FROM remarks WHERE order_id = o.order_id)
	OR EXISTS (SELECT 1 FROM movements WHERE order_id = o.order_id AND (kind <> 'payment' OR teller = 'gateway')),
	o.unpaid = 1 AND EXISTS (SELECT 1 FROM movements WHERE order_id = o.order_id AND own_id = 'deposit'),
	CASE WHEN e.source = '` + book.Till + `' THEN (SELECT j.line_items FROM till_journal AS j WHERE ` + backup.IsSaleOfEvent + ` AND instr(j.line_items, '{"name":') > 0) END
	FROM orders AS o LEFT JOIN events AS e ON e.event_id = o.event_id LEFT JOIN sales AS s ON s.order_id = o.order_id
	LEFT JOIN pruned_orders AS p ON p.order_id = o.order_id WHERE o.rowid IN (SELECT value FROM json_each($1)) ORDER BY o.rowid`

// scanSummary fills only the fields of the Order that a shop's pages show.
func scanSummary(scan func(...any) error, s *OrderSummary) error {
	var compensating, unpaid int64
	var payment, notice string
	var body, prunedRefs, withFreeLines []byte
	var deposit bool
	err := scan(&s.number, &s.OrderID, &s.CustomerID, &s.Amount, &s.Currency, &s.Decision, &s.DecidedAt, (*[]byte)(&s.LineItems), &compensating, &unpaid,
		&s.Source, &payment, &notice, &s.Number, &s.FromShop, &body, &prunedRefs, &s.hasBook, &deposit, &withFreeLines)
	s.free = freeNames(withFreeLines)
	var sent struct{ Refs struct{ Payment string } }
	if s.pruned = prunedRefs != nil; s.pruned {
		_ = json.Unmarshal(prunedRefs, &sent.Refs) // unreadable refs name no payment
	} else if bytes.Contains(body, []byte(`"refs"`)) {
		_ = json.Unmarshal(body, &sent)
	}
	s.Payment = cmp.Or(payment, sent.Refs.Payment)
	s.addReference(s.Payment)
	s.Compensating, s.CreditOK, s.State = compensating == 1, s.Decision == "inventory", OrderDelivered
	s.Unpaid = unpaid == 1
	s.hasBook = s.hasBook || s.Unpaid
	if s.Unpaid && !s.CreditOK && !deposit {
		s.State = OrderDeclined
	} else if s.Compensating || !s.CreditOK {
		s.State = OrderClosed // until its refund is read
	}
	if notice != "" {
		s.raise(OrderNeedsYou)
	}
	return err
}

// freeNames lists the names of those lines of a sale that are no articles.
func freeNames(journaled []byte) (names []string) {
	var lines []struct{ SKU, Name string }
	if journaled != nil {
		_ = json.Unmarshal(journaled, &lines) // unreadable lines have no names
	}
	for _, l := range lines {
		if l.SKU == "" {
			names = append(names, l.Name)
		}
	}
	return names
}

// Summaries reads orders by their numbers, oldest first.
func Summaries(tx *Tx, numbers []int64) ([]OrderSummary, error) {
	if len(numbers) == 0 {
		return nil, nil
	}
	args := []any{db.IDList(numbers)}
	var all []OrderSummary
	var tickets []summaryTicket
	err := tx.Together(db.CollectInto(&all, tx.sql, sqlSummaries, args, scanSummary),
		db.CollectInto(&tickets, tx.sql, sqlSummaryTickets, args, func(scan func(...any) error, t *summaryTicket) error {
			return scan(&t.order, &t.id, &t.phase, &t.effect, &t.happenedAt, &t.receipt)
		}))
	if err != nil {
		return nil, err
	}
	for _, t := range tickets {
		if i, found := slices.BinarySearchFunc(all, t.order, func(s OrderSummary, n int64) int { return cmp.Compare(s.number, n) }); found {
			all[i].addTicket(t)
		}
	}
	return all, tx.addStatements(all)
}

const (
	// The status of ticket t, which a claim does not change.
	ticketPhase  = `CASE WHEN t.status NOT IN ('pending', 'processing') THEN t.status WHEN t.accepted_at IS NULL THEN 'pending' ELSE 'accepted' END`
	returnsMoney = `t.effect_type IN ` + outbox.RefundTypeList

	// Refunds, once for each receipt, and other tickets that are not done. By outbox_order_id, which on a server has them in
	// another order after a claim.
	sqlSummaryTickets = `SELECT o.rowid, t.id, ` + ticketPhase + `, t.effect_type, l.created_at, coalesce(a.receipt, '')
	FROM orders AS o CROSS JOIN outbox AS t LEFT JOIN ledger AS l ON l.effect_key = t.idempotency_key
	LEFT JOIN attempts AS a ON a.ticket_id = t.id AND length(a.receipt) > 0 AND ` + returnsMoney + `
	WHERE o.rowid IN (SELECT value FROM json_each($1)) AND t.aggregate_id = o.order_id AND (t.status <> 'done' OR ` + returnsMoney + `)
	/*SQLite*/ /*PostgreSQL ORDER BY o.rowid, t.id, a.id*/`
)

type summaryTicket struct {
	openTicket
	order           int64
	happenedAt      *int64
	effect, receipt string
}

// addTicket adds the state that a ticket gives its order. Money is added from the statement.
func (s *OrderSummary) addTicket(t summaryTicket) {
	s.addReference(t.receipt)
	if slices.Contains(s.open, t.openTicket) {
		return
	}
	refund, line := outbox.IsRefund(t.effect), t.effect == outbox.TicketInventorySync
	s.hasBook = s.hasBook || refund
	switch t.phase {
	case outbox.StatusPending, "accepted":
		s.open = append(s.open, t.openTicket)
		if refund {
			s.raise(OrderWaitsGateway)
		} else if line || t.effect == outbox.TicketInventoryRelease {
			s.raise(OrderWaitsWarehouse)
		}
	case outbox.StatusDead, outbox.StatusReview:
		s.open = append(s.open, t.openTicket)
		if takenBack := line && s.Compensating && t.phase == outbox.StatusDead && t.happenedAt == nil; !takenBack {
			s.raise(OrderNeedsYou)
		}
	case outbox.StatusDiscarded:
		if line && !s.AtTill() { // a sale's goods have left all the same
			s.raise(OrderClosed)
		}
	}
}
