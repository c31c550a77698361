package store

import (
	"cmp"
	"encoding/json"
	"errors"
	"strings"
)

// Refund is a whole or a part refund, with every id under which a gateway's statement may list it.
type Refund struct {
	OrderID   string            `json:"-"`
	Customer  string            `json:"customer"` // the name, or else the id
	Key       string            `json:"idempotency_key"`
	TicketID  int64             `json:"ticket_id"` // 0 after pruning
	Part      bool              `json:"part"`
	Amount    string            `json:"amount"`
	Currency  string            `json:"currency"`
	Receipt   string            `json:"reference"` // the gateway's id of it, or ""
	Gateway   string            `json:"gateway"`   // "" if neither its order nor its target names one
	DoneAt    int64             `json:"done_at"`   // 0 unless it is in the ledger
	How       string            `json:"how"`       // as in the ledger
	CreatedAt int64             `json:"-"`
	WireKey   string            `json:"-"`
	Refs      map[string]string `json:"-"`

	payload string
}

// ErrManyRefunds says that a period has more refunds than can be compared in memory.
var ErrManyRefunds = errors.New("too many refunds")

const (
	maxReconciled = 200_000
	// The predicate of ledger_refunded_at.
	isLedgerRefund = `(effect_type = '` + LedgerRefund + `' OR effect_type = '` + LedgerPartRefund + `')`

	sqlOrdersWithRefunds = `SELECT order_id FROM ledger WHERE ` + isLedgerRefund + ` AND created_at >= $1 AND created_at < $2
	UNION ALL SELECT aggregate_id FROM outbox WHERE status = 'pending' AND effect_type IN ` + refundTypeList + ` AND created_at < $2
	UNION ALL SELECT aggregate_id FROM outbox WHERE status = 'processing' AND ` + isRefundType + `
	UNION ALL SELECT aggregate_id FROM outbox WHERE status <> 'pending' AND status <> 'processing' AND status <> 'done'
		AND status IN ('dead', 'review', 'discarded') AND effect_type IN ` + refundTypeList + ` AND created_at < $2 LIMIT $3`
)

// OrdersWithRefunds lists the orders with a refund that was done between two times, or is not done. An order may be
// listed twice. It returns ErrManyRefunds rather than a part of them.
func (tx *Tx) OrdersWithRefunds(from, to int64) ([]string, error) {
	ids, err := collect(tx, sqlOrdersWithRefunds, []any{from, to, maxReconciled + 1}, func(scan func(...any) error, id *string) error { return scan(id) })
	if len(ids) > maxReconciled {
		return nil, ErrManyRefunds
	}
	return ids, err
}

const (
	sqlOrderByReceipt = `SELECT o.aggregate_id FROM attempts AS a JOIN outbox AS o ON o.id = a.ticket_id WHERE a.receipt = $1 AND a.receipt <> '' AND ` + isRefundType + `
	UNION ALL SELECT order_id FROM pruned_tickets WHERE refund IS NOT NULL AND receipt = $1 LIMIT 1`
	sqlOrderByPayment = `SELECT order_id FROM sales WHERE payment_id = $1 LIMIT 1`
	sqlOrderByNumber  = `SELECT order_id FROM orders WHERE order_id = $1
	UNION ALL SELECT order_id FROM orders WHERE order_id IN (SELECT name || '/' || $1 FROM sources) LIMIT 1`
)

// OrderOnStatement returns the first order that a statement's ids of a refund, a payment or an order lead to, or "".
func (tx *Tx) OrderOnStatement(receipts, payments, orders []string) (orderID string, err error) {
	for _, by := range []struct {
		query string
		ids   []string
	}{{sqlOrderByReceipt, receipts}, {sqlOrderByPayment, payments}, {sqlOrderByNumber, orders}} {
		for _, id := range by.ids {
			if found, err := tx.find(by.query, []any{id}, &orderID); found || err != nil {
				return orderID, err
			}
		}
	}
	return "", nil
}

// An order's refunds from its tickets and its ledger rows. Pruning takes their attempts first, and later their tickets.
const sqlRefundsToReconcile = `SELECT k.effect_key, coalesce(t.id, 0), coalesce(t.effect_type, l.effect_type) = '` + TicketPartRefund + `',
	coalesce(t.payload, p.refund, ''), coalesce(t.created_at, 0), coalesce(l.created_at, 0), coalesce(l.how, ''), coalesce(t.wire_key, p.wire_key, ''), coalesce(p.receipt, '')
	FROM (SELECT idempotency_key AS effect_key FROM outbox WHERE aggregate_id = $1 AND ` + isRefundType + `
		UNION SELECT effect_key FROM ledger WHERE ` + effectOfOrder + ` AND effect_type || '' IN ('` + LedgerRefund + `', '` + LedgerPartRefund + `')) AS k
	LEFT JOIN outbox AS t ON t.idempotency_key = k.effect_key LEFT JOIN ledger AS l ON l.effect_key = k.effect_key
	LEFT JOIN pruned_tickets AS p ON p.order_id = $1 AND p.effect_key = k.effect_key`

// For ticket $1, which may be gone, of order $2.
const sqlRefundTrail = `SELECT ` + lastReceipt + `, coalesce((SELECT target FROM attempts WHERE ticket_id = $1 AND kind = 'send' ORDER BY id DESC LIMIT 1), ''),
	` + saleRefs + ` FROM (SELECT CAST($2 AS TEXT) AS aggregate_id) AS outbox`

// RefundsOf lists an order's refunds in any state, pruned ones too.
func (tx *Tx) RefundsOf(orderID string) ([]Refund, error) {
	all, err := collect(tx, sqlRefundsToReconcile, []any{orderID}, func(scan func(...any) error, r *Refund) error {
		return scan(&r.Key, &r.TicketID, &r.Part, &r.payload, &r.CreatedAt, &r.DoneAt, &r.How, &r.WireKey, &r.Receipt)
	})
	if err != nil || len(all) == 0 {
		return nil, err
	}
	o, _, err := first(tx, sqlOrder, []any{orderID}, scanOrder)
	if err != nil {
		return nil, err
	}
	customer, _, err := tx.Customer(o.CustomerID)
	for i := range all {
		r := &all[i]
		r.OrderID, r.Customer, r.CreatedAt = orderID, customer.Label(), cmp.Or(r.CreatedAt, o.DecidedAt)
		err = cmp.Or(err, tx.readRefundIDs(r), tx.readRefundMoney(r, o))
	}
	return all, err
}

func (tx *Tx) readRefundIDs(r *Refund) error {
	var receipt, target string
	out := Outgoing{Work: Work{Payload: r.payload}}
	if _, err := tx.find(sqlRefundTrail, []any{r.TicketID, r.OrderID}, &receipt, &target, &out.SaleRefs); err != nil {
		return err
	}
	_, gateway, _ := strings.Cut(target, ".")
	r.Refs = out.Refs()
	r.Receipt, r.Gateway = cmp.Or(receipt, r.Receipt), cmp.Or(r.Refs["gateway"], gateway)
	if r.How != "by hand" {
		return nil
	}
	acts, err := tx.acts("ticket resolved", TicketSubject(r.TicketID))
	for _, a := range acts { // as TicketAct.detail writes it
		if _, reference, has := strings.Cut(a.Detail, " (reference "); has {
			r.Receipt = strings.TrimSuffix(reference, ")")
		}
	}
	return err
}

func (tx *Tx) readRefundMoney(r *Refund, o Order) error {
	var p struct {
		Amount   json.Number
		Currency string
	}
	if json.Unmarshal([]byte(r.payload), &p) == nil {
		r.Amount, r.Currency = p.Amount.String(), p.Currency
		return nil
	}
	s, err := tx.Statement(o.OrderID) // a pruned refund that was never sent leaves no payload
	if err == nil {
		promised, _ := s.Return(r.Key)
		r.Amount, r.Currency = promised.Money().String(), o.Currency
	}
	return err
}

const (
	sqlStatementLayout     = `SELECT layout FROM statement_layouts WHERE header_sha256 = $1`
	sqlKeepStatementLayout = `INSERT INTO statement_layouts (header_sha256, layout) VALUES ($1, $2)
	ON CONFLICT (header_sha256) DO UPDATE SET layout = excluded.layout`
)

// StatementLayout returns the columns that were chosen for a header, as JSON, or "".
func (tx *Tx) StatementLayout(header string) (layout string, err error) {
	_, err = tx.find(sqlStatementLayout, []any{header}, &layout)
	return layout, err
}

// KeepStatementLayout remembers the columns that were chosen for a header.
func (tx *Tx) KeepStatementLayout(header, layout, who string) error {
	if _, err := tx.exec(sqlKeepStatementLayout, header, layout); err != nil {
		return err
	}
	return tx.Log(who, "statement columns chosen", "", layout)
}
