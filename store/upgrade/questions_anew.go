package upgrade

import (
	"fmt"

	"comanda/store/db"
	"comanda/store/shop"
)

// The index of questions has those that an older release has asked. Today's book no longer asks some of them, such as that
// about the refund of an order which was never paid. Nobody could answer these, so this pass takes them out.

// By the primary key.
const sqlAskedAfter = `SELECT order_id FROM questions WHERE order_id > $1 ORDER BY order_id LIMIT $2`

func (tx *transaction) askAnew(after string) (string, error) {
	ids, err := db.Collect(tx.sql, sqlAskedAfter, []any{after, fillSlice}, db.ScanText)
	if err != nil {
		return "", err
	}
	if len(ids) == 0 {
		return "", nil
	}
	for _, id := range ids {
		err := tx.askOrderAnew(id)
		if shop.NoBook(err) {
			continue
		}
		if err != nil {
			return "", fmt.Errorf("order %q: %w", id, err)
		}
	}
	return ids[len(ids)-1], nil
}

func (tx *transaction) askOrderAnew(orderID string) error {
	b, err := shop.ReadBook(tx.shop, orderID)
	if err != nil {
		return err
	}
	if b.NeverPaid() {
		b, err = shop.GateWaiting(tx.shop, orderID)
		if err != nil {
			return err
		}
	}
	return shop.IndexBook(tx.shop, b)
}
