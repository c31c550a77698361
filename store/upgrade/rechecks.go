package upgrade

import (
	"time"

	"comanda/store/db"
	"comanda/store/shop"
)

// canFailFor is the longest time for which a refund can fail at a gateway with a preset. At Stripe it may be pending for 45
// days, and fail within 35 more.
const canFailFor = 80 * 24 * time.Hour

const (
	// By movements_order.
	sqlEndOfMovements = `SELECT coalesce(max(order_id), '') FROM (SELECT order_id FROM movements WHERE order_id > $1 ORDER BY order_id LIMIT $2) AS slice`
	sqlLatelyRefunded = `SELECT DISTINCT order_id FROM movements WHERE order_id > $1 AND order_id <= $2
	AND kind IN ('refund', 'sum') AND way IN ('', 'gateway') AND +known_at > $3 ORDER BY order_id`
)

// carryRechecks plans the checks of the refunds that were made before the upgrade and can still fail.
func (tx *transaction) carryRechecks(after string) (upTo string, err error) {
	if _, err := tx.sql.Find(sqlEndOfMovements, []any{after, fillSlice}, &upTo); err != nil {
		return "", err
	}
	orders, err := db.Collect(tx.sql, sqlLatelyRefunded, []any{after, upTo, tx.Now() - canFailFor.Milliseconds()}, db.ScanText)
	if err != nil {
		return "", err
	}
	for _, id := range orders {
		if err := tx.carryOutline(id); err != nil {
			return "", err
		}
		if err := tx.carryRound(id); err != nil {
			return "", err
		}
	}
	return upTo, nil
}

// carryOutline gives a book to an order that had ended when it first arrived. Of its ids only the payment's was kept.
func (tx *transaction) carryOutline(orderID string) error {
	sale, known, err := tx.shop.Sale(orderID)
	if err != nil {
		return err
	}
	if !known || len(sale.Sale) > 0 {
		return nil
	}
	refs := map[string]string{}
	if sale.PaymentID != nil {
		refs["payment"] = *sale.PaymentID
	}
	return tx.shop.OutlineSale(orderID, nil, "", refs)
}

// carryRound begins an order's round at the age that its newest refund has.
func (tx *transaction) carryRound(orderID string) error {
	b, err := shop.ReadBook(tx.shop, orderID)
	if shop.NoBook(err) {
		return nil
	}
	if err != nil {
		return err
	}
	return shop.BeginRechecksLate(tx.shop, b, canFailFor)
}
