package retain

import (
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// By handover_details_by_age and outbox_order_id.
const sqlOldDetails = `SELECT order_id FROM handover_details AS d WHERE source = $1 AND noted_at < $2
	AND NOT EXISTS (SELECT 1 FROM outbox WHERE aggregate_id = d.order_id AND ` + shop.IsHandover + ` AND (` + outbox.IsUnfinished + ` OR processed_at >= $2
		OR (SELECT ended_at IS NULL OR ended_at >= $2 FROM runs WHERE runs.id = ` + runs.NewestRun + `)))
	ORDER BY noted_at LIMIT $3`

// DropAddresses forgets the buyers of at most limit orders of a source whose last message, ticket and run ended before a
// time in Unix milliseconds, and returns of how many.
func (tx *Tx) DropAddresses(source string, before int64, limit int) (int, error) {
	orders, err := db.Collect(tx.sql, sqlOldDetails, []any{source, before, limit}, db.ScanText)
	for _, id := range orders {
		if err == nil {
			err = shop.DropDetails(tx.shop, id)
		}
	}
	return len(orders), err
}

// Without its handover, an order gives no further ticket and keeps no buyer.
const sqlForgetHandover = `DELETE FROM handovers WHERE order_id = $1`

func (tx *Tx) forgetHandover(orderID string) error {
	if err := shop.DropDetails(tx.shop, orderID); err != nil {
		return err
	}
	_, err := tx.sql.Exec(sqlForgetHandover, orderID)
	return err
}
