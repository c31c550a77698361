package shop

import (
	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
)

// isRefundReal is true once refunds go to a gateway.
const isRefundReal = `EXISTS (SELECT 1 FROM targets WHERE name = '` + outbox.LedgerRefund + `' AND mode = 'real')`

// The orders of /webhooks/orders that the local book has refused, whose customers have no limit, and whose refunds are unsent.
const sqlRefusedWithoutLimit = `SELECT DISTINCT o.order_id FROM outbox AS t JOIN orders AS o ON o.order_id = t.aggregate_id JOIN events AS e ON e.event_id = o.event_id
	WHERE t.status IN ('pending', 'processing') AND t.effect_type = '` + outbox.TicketIssueRefund + `'
	AND o.decision = 'refund' AND o.credit_source IN ('book', 'book: name in doubt') AND e.source = ''
	AND NOT EXISTS (SELECT 1 FROM credit_limits AS l WHERE l.customer_id = o.customer_id AND l.currency = o.currency)`

// HoldRefundsWithoutLimit is for the moment at which refunds become real. Those that were to be simulated, and are still
// pending, get the hold that a real one gets with its decision.
func (tx *Tx) HoldRefundsWithoutLimit() error {
	orders, err := db.Collect(tx.sql, sqlRefusedWithoutLimit, nil, db.ScanText)
	if err != nil {
		return err
	}
	for _, id := range orders {
		if err := tx.Remark(id, book.Remark{Says: book.Held, Word: string(book.NoLimit)}); err != nil {
			return err
		}
	}
	return nil
}
