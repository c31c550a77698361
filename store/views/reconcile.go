package views

import (
	"cmp"
	"errors"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Refund is a refund or a chargeback, with every id under which a gateway's statement may list it.
type Refund struct {
	OrderID   string            `json:"-"`
	Number    string            `json:"-"`        // of the order, at its shop
	Customer  string            `json:"customer"` // the name, or else the id
	Key       string            `json:"idempotency_key"`
	TicketID  int64             `json:"ticket_id"` // 0 after pruning
	Part      bool              `json:"part"`
	Amount    string            `json:"amount"`
	Currency  string            `json:"currency"`
	Receipt   string            `json:"reference"` // the gateway's id of it, or ""
	Gateway   string            `json:"gateway"`   // "" if neither its order nor its target names one
	DoneAt    int64             `json:"done_at"`   // 0 unless it was made
	How       string            `json:"how"`       // as in the ledger, or HowOutside or HowReported
	CreatedAt int64             `json:"-"`
	WireKey   string            `json:"-"`
	Refs      map[string]string `json:"-"`

	Way        string   `json:"way,omitempty"` // a book.Way
	Chargeback bool     `json:"chargeback,omitempty"`
	Pending    bool     `json:"pending,omitempty"` // it was made elsewhere, and the gateway has not finished it
	WonAt      int64    `json:"won_at,omitempty"`  // when a chargeback was reversed
	BookID     int64    `json:"-"`                 // a chargeback's id in its order's statement
	Names      []string `json:"-"`                 // its further ids
	Payments   []string `json:"-"`                 // all names of its payment

	payload   string
	elsewhere bool
}

// How a refund came about that no ticket has made.
const (
	HowOutside  = "outside"  // a gateway vouches for it
	HowReported = "reported" // only the shop's record tells of it
)

// PastGateway reports whether the refund was paid in cash, by transfer or at a till's card terminal, so that no gateway's statement lists it.
func (r Refund) PastGateway() bool {
	return book.Way(r.Way).ByHand()
}

// ErrManyRefunds says that a period has more refunds than can be compared in memory.
var ErrManyRefunds = errors.New("too many refunds")

const (
	maxReconciled = 200_000
	// The predicate of ledger_refunded_at.
	isLedgerRefund = `(effect_type = '` + outbox.LedgerRefund + `' OR effect_type = '` + outbox.LedgerPartRefund + `')`

	sqlOrdersWithRefunds = `SELECT order_id FROM ledger WHERE ` + isLedgerRefund + ` AND created_at >= $1 AND created_at < $2
	UNION ALL SELECT order_id FROM movements WHERE ` + shop.IsOutside + ` AND known_at >= $1 AND (known_at < $2 OR at BETWEEN $1 AND $2) AND source <> '` + book.Till + `'
	UNION ALL SELECT aggregate_id FROM outbox WHERE status = 'pending' AND effect_type IN ` + outbox.RefundTypeList + ` AND created_at < $2
	UNION ALL SELECT aggregate_id FROM outbox WHERE status = 'processing' AND ` + outbox.IsRefundType + `
	UNION ALL SELECT aggregate_id FROM outbox WHERE status <> 'pending' AND status <> 'processing' AND status <> 'done'
		AND status IN ('dead', 'review', 'discarded') AND effect_type IN ` + outbox.RefundTypeList + ` AND created_at < $2 LIMIT $3`
)

// OrdersWithRefunds lists the orders with a refund that was done between two times, or is not done. An order may be
// listed twice. It returns ErrManyRefunds rather than a part of them.
func (tx *Tx) OrdersWithRefunds(from, to int64) ([]string, error) {
	ids, err := db.Collect(tx.sql, sqlOrdersWithRefunds, []any{from, to, maxReconciled + 1}, db.ScanText)
	if len(ids) > maxReconciled {
		return nil, ErrManyRefunds
	}
	return ids, err
}

const (
	sqlOrderByReceipt = `SELECT o.aggregate_id FROM attempts AS a JOIN outbox AS o ON o.id = a.ticket_id WHERE a.receipt = $1 AND a.receipt <> '' AND ` + outbox.IsRefundType + `
	UNION ALL SELECT order_id FROM pruned_tickets WHERE refund IS NOT NULL AND receipt = $1
	UNION ALL SELECT order_id FROM movements WHERE gateway_id = $1 AND gateway_id <> '' AND +order_id <> '' LIMIT 1`
	sqlOrdersByID = `SELECT order_id FROM orders WHERE order_id = $1
	UNION ALL SELECT order_id FROM orders WHERE order_id IN (SELECT name || '/' || $1 FROM sources)`
	sqlRefsOfOrder = `SELECT ` + shop.SaleRefs + ` FROM (SELECT CAST($1 AS TEXT) AS aggregate_id) AS outbox`
)

// NamedOrder is an order that a row of a statement names.
type NamedOrder struct {
	ID, Number, Currency, Gateway string
	Amount                        money.Amount
}

// OrdersOnStatement returns the orders of the first id that leads to any: that of a refund, of a payment, or an order's id or
// number. Two shops may use one number.
func (tx *Tx) OrdersOnStatement(receipts, payments, orders []string) (all []NamedOrder, err error) {
	ids, err := tx.idsOnStatement(receipts, payments, orders)
	if err != nil || len(ids) == 0 {
		return nil, err
	}
	names, err := tx.shop.OrderNames(ids...)
	for _, id := range ids {
		var out outbox.Outgoing
		_, noRefs := tx.sql.Find(sqlRefsOfOrder, []any{id}, &out.SaleRefs)
		s, unstated := tx.shop.Statement(id)
		if errors.Is(unstated, outbox.ErrNotFound) { // a ticket without an order
			unstated = nil
		}
		all, err = append(all, NamedOrder{id, names[id].Number, s.Currency, out.Refs()["gateway"], s.Amount}), cmp.Or(err, noRefs, unstated)
	}
	return all, err
}

func (tx *Tx) idsOnStatement(receipts, payments, orders []string) (ids []string, err error) {
	for _, id := range receipts {
		if ids, err = db.Collect(tx.sql, sqlOrderByReceipt, []any{id}, db.ScanText); len(ids) > 0 || err != nil {
			return ids, err
		}
	}
	for _, id := range payments {
		ids, err = tx.shop.OrdersPaidBy(id)
		if err != nil {
			return nil, err
		}
		if len(ids) > 0 {
			return ids, nil
		}
	}
	for _, id := range orders {
		numbered, unread := tx.shop.OrdersNumbered(id)
		ids, err = db.Collect(tx.sql, sqlOrdersByID, []any{id}, db.ScanText)
		if ids = slices.Concat(ids, numbered); len(ids) > 0 || cmp.Or(err, unread) != nil {
			return distinct(ids), cmp.Or(err, unread)
		}
	}
	return nil, nil
}

const (
	sqlStatementLayout     = `SELECT layout FROM statement_layouts WHERE header_sha256 = $1`
	sqlKeepStatementLayout = `INSERT INTO statement_layouts (header_sha256, layout) VALUES ($1, $2)
	ON CONFLICT (header_sha256) DO UPDATE SET layout = excluded.layout`
)

// StatementLayout returns the columns that were chosen for a header, as JSON, or "".
func (tx *Tx) StatementLayout(header string) (layout string, err error) {
	_, err = tx.sql.Find(sqlStatementLayout, []any{header}, &layout)
	return layout, err
}

// KeepListColumns is KeepStatementLayout for a list of articles or customers, whose import is in the operator log already.
func (tx *Tx) KeepListColumns(header, columns string) error {
	return tx.sql.Do(sqlKeepStatementLayout, header, columns)
}

// KeepStatementLayout remembers the columns that were chosen for a header.
func (tx *Tx) KeepStatementLayout(header, layout, who string) error {
	if _, err := tx.sql.Exec(sqlKeepStatementLayout, header, layout); err != nil {
		return err
	}
	return tx.Log(who, "statement columns chosen", "", layout)
}
