package shop

import (
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Released names whose work the book has taken over. It follows every report by itself, in the report's transaction.

// HoldRefund says why a refund needs a person before it is sent, or returns "".
//
// Deprecated: use Gate.
func (tx *Tx) HoldRefund(t outbox.Ticket) (why string, err error) { return tx.Gate(t) }

// WeighShopRefunds follows an order's book. echo means that no outside refund counts.
//
// Deprecated: use Book and Statement.
func (tx *Tx) WeighShopRefunds(orderID string) (echo bool, err error) {
	s, err := tx.followNow(orderID)
	if err != nil {
		return false, err
	}
	return s.Outside.IsZero(), nil
}

// StopRest follows an order's book. late means that more has gone back than was paid.
//
// Deprecated: use Book and Statement.
func (tx *Tx) StopRest(orderID string) (late bool, err error) {
	s, err := tx.followNow(orderID)
	return !s.Overpaid.IsZero(), err
}

// DoubtRefund follows an order's book.
//
// Deprecated: use Book.
func (tx *Tx) DoubtRefund(orderID string) error {
	_, err := tx.followNow(orderID)
	return err
}

func (tx *Tx) followNow(orderID string) (book.Statement, error) {
	tx.touch(orderID)
	if err := tx.followTouched(); err != nil {
		return book.Statement{}, err
	}
	s, err := tx.Statement(orderID)
	if NoBook(err) {
		return s, nil
	}
	return s, err
}

const sqlWaitingInCode = `SELECT ` + outbox.TicketColumns + ` FROM outbox WHERE aggregate_id = $1 AND +status = 'pending' AND ` + isInCode

// StopUnbegun makes the tickets of an order's decision dead that can't have had an effect, and returns how many.
//
// Deprecated: Book a report that ends the order.
func (tx *Tx) StopUnbegun(orderID, why string) (n int64, err error) {
	waiting, err := db.Collect(tx.sql, sqlWaitingInCode, []any{orderID}, outbox.ScanTicket)
	if err != nil {
		return 0, err
	}
	for _, t := range waiting {
		stopped, err := tx.stopTicket(t, outbox.Plainly(why))
		if err != nil {
			return n, err
		}
		if stopped {
			n++
		}
	}
	return n, nil
}

// LowerDebt notes the amount that the shop still asks for an unpaid order.
//
// Deprecated: Book a report with that total.
func (tx *Tx) LowerDebt(o Order, asked string) error {
	total, err := money.Parse(asked)
	if err != nil {
		return err
	}
	if !o.Unpaid {
		return nil
	}
	if err := tx.Book(o.OrderID, "", book.Report{Total: &total}); err != nil {
		return err
	}
	return tx.followTouched()
}

// MoneyIsBack reports whether a cancellation names a payment.
//
// Deprecated: a delivery's words say nothing of money. Use Statement.
func (d Delivery) MoneyIsBack() bool { return d.State == DeliveryGone && d.PaymentID != "" }

const sqlWentOut = `SELECT count(*) FROM ledger WHERE ` + EffectOfOrder + ` AND how = 'remote'`

// WentOut is how many effects of an order went out to real targets.
//
// Deprecated: use Story.
func (tx *Tx) WentOut(orderID string) (n int64, err error) {
	_, err = tx.sql.Find(sqlWentOut, []any{orderID}, &n)
	return n, err
}

// By outbox_order_id.
const sqlUnfinished = `SELECT count(*) FROM outbox WHERE aggregate_id = $1 AND +status IN ('pending', 'processing', 'review') AND ` + isInCode

// Unfinished is how many tickets of an order's decision are pending, processing or in review.
//
// Deprecated: use Story.
func (tx *Tx) Unfinished(orderID string) (n int64, err error) {
	_, err = tx.sql.Find(sqlUnfinished, []any{orderID}, &n)
	return n, err
}

// By deliveries_order and deliveries_payment.
const sqlTakenBack = `SELECT ` + ListedColumns + ` FROM deliveries WHERE id IN (SELECT id FROM deliveries WHERE order_id = $1 AND order_id <> ''
	UNION ALL SELECT id FROM deliveries WHERE payment_id = $2 AND payment_id <> '') AND +state IN ('news', 'gone')`

// TakenBack lists the cancellations and the news of refunds that name an order or a payment, from any source.
//
// Deprecated: use Statement.
func (tx *Tx) TakenBack(orderID, paymentID string) ([]Delivery, error) {
	return db.Collect(tx.sql, sqlTakenBack, []any{orderID, paymentID}, ScanDelivery)
}
