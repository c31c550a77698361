package shop

import (
	"math"

	"comanda/store/db"
)

// The states of a sale.
const (
	SaleHeld    = "held"    // waits for a person
	SaleDecided = "decided" // is an order with its tickets
	SaleClosed  = "closed"  // a person said that nothing is to be done
	SaleGone    = "gone"    // the shop cancelled it before it was decided
)

// Sale is one order of a shop's own system, from the moment when it was first read as paid.
type Sale struct {
	OrderID    string  `json:"order_id"`
	Source     string  `json:"source"`
	PaymentID  *string `json:"payment_id"` // nil when the shop names none, or several
	DeliveryID int64   `json:"delivery_id"`
	CameBy     string  `json:"came_by"`        // how it was first heard of: ByWebhook or ByPull
	Sale       JSON    `json:"sale,omitempty"` // comanda's own format with the vendor's ids; nil if the shop only told of its end
	PaidAt     *int64  `json:"paid_at"`
	State      string  `json:"state"`
	Cause      string  `json:"cause"`  // why it waits, or waited, for a person
	Notice     string  `json:"notice"` // a message for a person about a decided sale, or ""
	FirstAt    int64   `json:"first_at"`
	SettledAt  *int64  `json:"settled_at"`
	Seq        int64   `json:"seq"`
	AsOf       int64   `json:"-"` // the shop's time of its newest version; 0 if it has given none

	OrderName // PutSale writes the number; the buyer comes with a Delivery
}

const saleColumns = `order_id, source, payment_id, coalesce(delivery_id, 0), came_by, sale, paid_at, state, cause, notice, first_at, settled_at, seq,
	as_of, number, ` + buyerOf + `sales` + newestName

func scanSale(scan func(...any) error, s *Sale) error {
	return scan(&s.OrderID, &s.Source, &s.PaymentID, &s.DeliveryID, &s.CameBy, (*[]byte)(&s.Sale), &s.PaidAt, &s.State, &s.Cause, &s.Notice, &s.FirstAt, &s.SettledAt, &s.Seq,
		&s.AsOf, &s.Number, &s.Buyer)
}

const sqlSale = `SELECT ` + saleColumns + ` FROM sales WHERE order_id = $1`

// Sale returns the sale of an order, if a mapped source told of it.
func (tx *Tx) Sale(orderID string) (Sale, bool, error) {
	return db.First(tx.sql, sqlSale, []any{orderID}, scanSale)
}

// By sales_payments.
const sqlSalesPaidBy = `SELECT ` + saleColumns + ` FROM sales WHERE payment_id IN (` + namesOfPayment + `) AND payment_id IS NOT NULL ORDER BY first_at, order_id`

// SalesPaidBy lists the sales that name a payment: more than one is the same sale twice, or a slip at the shop.
func (tx *Tx) SalesPaidBy(payment string) ([]Sale, error) {
	return db.Collect(tx.sql, sqlSalesPaidBy, []any{payment}, scanSale)
}

const sqlPutSale = `INSERT INTO sales (order_id, source, payment_id, delivery_id, came_by, sale, paid_at, state, cause, notice, first_at, settled_at, seq, number, number_fold, as_of)
	VALUES ($1, $2, $3, NULLIF($4, 0), $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16)
	ON CONFLICT (order_id) DO UPDATE SET payment_id = coalesce(excluded.payment_id, sales.payment_id), delivery_id = excluded.delivery_id, sale = excluded.sale, paid_at = excluded.paid_at,
	state = excluded.state, cause = excluded.cause, notice = excluded.notice, settled_at = excluded.settled_at, seq = excluded.seq,
	number = coalesce(nullif(excluded.number, ''), sales.number), number_fold = coalesce(nullif(excluded.number_fold, ''), sales.number_fold),
	as_of = max(excluded.as_of, sales.as_of)`

// PutSale writes a sale, with the transaction's time and a new seq. A payment that was named once stays with the order, so
// that no other order is decided with it. A number stays until another is given.
func (tx *Tx) PutSale(s Sale) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	if s.Notice != "" || s.Seq != 0 { // a notice comes or may go; a new order's sale has neither
		tx.touch(s.OrderID)
		if err := tx.orderChanged(s.OrderID); err != nil {
			return err
		}
	}
	var settled any
	if s.State != SaleHeld {
		settled = tx.Now()
	}
	_, err = tx.sql.Exec(sqlPutSale, s.OrderID, s.Source, s.PaymentID, s.DeliveryID, s.CameBy, string(s.Sale), s.PaidAt, s.State, s.Cause, s.Notice, tx.Now(), settled, seq,
		s.Number, foldNumber(s.Number), s.AsOf)
	if err != nil {
		return err
	}
	if s.State != SaleDecided {
		tx.touch(s.OrderID)
		return nil
	}
	if s.PaymentID == nil {
		return nil
	}
	payment, err := tx.paymentCalled(*s.PaymentID)
	if err != nil {
		return err
	}
	return tx.adoptMovements(payment)
}

// HeldCause is how many sales wait for a person for one cause.
type HeldCause struct {
	Cause string `json:"cause"`
	N     int64  `json:"n"`
}

// By sales_held and sales_causes, which an ordinary day leaves empty and a long trial does not.
const (
	sqlHeldCauses = `SELECT cause, count(*) FROM sales WHERE state = 'held' GROUP BY cause ORDER BY cause`
	sqlHeldSales  = `SELECT ` + saleColumns + ` FROM sales WHERE state = 'held' AND seq < $1 ORDER BY seq DESC LIMIT $2`
	sqlHeldFor    = `SELECT ` + saleColumns + ` FROM sales WHERE state = 'held' AND cause = $3 AND seq < $1 ORDER BY seq DESC LIMIT $2`
)

// HeldCauses counts the sales that wait for a person, by cause.
func (tx *Tx) HeldCauses() ([]HeldCause, error) {
	return db.Collect(tx.sql, sqlHeldCauses, nil, func(scan func(...any) error, h *HeldCause) error { return scan(&h.Cause, &h.N) })
}

// HeldSales lists the sales that wait for a person, newest first, below the given seq; 0 means all. An empty cause
// stands for any.
func (tx *Tx) HeldSales(cause string, before int64, limit int) ([]Sale, error) {
	if before == 0 {
		before = math.MaxInt64
	}
	if cause == "" {
		return db.Collect(tx.sql, sqlHeldSales, []any{before, limit}, scanSale)
	}
	return db.Collect(tx.sql, sqlHeldFor, []any{before, limit, cause}, scanSale)
}

// By sales_pulled and deliveries_order.
const sqlFoundByPull = `SELECT count(*) FROM sales WHERE source = $1 AND came_by = 'pull'
	AND NOT EXISTS (SELECT 1 FROM deliveries AS d WHERE d.order_id = sales.order_id AND d.order_id <> '' AND d.came_by = 'webhook')`

// FoundByPull is how many orders of a source were found in the shop's list, their webhook never having come.
func (tx *Tx) FoundByPull(source string) (n int64, err error) {
	_, err = tx.sql.Find(sqlFoundByPull, []any{source}, &n)
	return n, err
}
