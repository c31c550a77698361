package backup

import (
	"context"
	"database/sql"
	"slices"

	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
)

// A restore carries over the refunds that an interim shop has made. If that file may have lost one, every order that it still
// names stands for it, and the restored file leaves their refunds to a person.

const (
	sqlLacksOrders = `SELECT EXISTS (SELECT 1` + outbox.FromUnnamedOrders + `) OR EXISTS (SELECT 1 FROM epochs WHERE cause = '` + outbox.ByLoss + `')`
	// The second case is a ledger whose page was overwritten by another valid one.
	sqlLacksRefunds = `SELECT EXISTS (SELECT 1 FROM epochs WHERE cause = '` + outbox.ByRepairOfMoney + `')
	OR EXISTS (SELECT 1 FROM outbox WHERE status = 'done' AND ` + outbox.IsRefundType + ` AND NOT EXISTS (SELECT 1 FROM ledger WHERE effect_key = outbox.idempotency_key))`
)

// Each is read as far as it goes. The first two read the index and the table, of which one may be whole.
var sqlNamedOrders = []string{
	`SELECT order_id FROM orders ORDER BY order_id`,
	sqlEveryOrderID,
	`SELECT order_id FROM events`,
	`SELECT aggregate_id FROM outbox WHERE ` + outbox.IsRefundType,
	`SELECT order_id FROM ledger WHERE effect_type IN ('` + outbox.LedgerRefund + `', '` + outbox.LedgerPartRefund + `')`,
	`SELECT subject FROM operator_log WHERE act IN ('` + string(outbox.LogOrderLost) + `', '` + string(outbox.LogOrderOfInterim) + `')`,
}

func askRemains(ctx context.Context, path, question string) (answer bool, err error) {
	err = db.InspectRemains(ctx, path, func(c *sql.Conn) error { return c.QueryRowContext(ctx, question).Scan(&answer) })
	return answer, err
}

// knowsAllRefunds reports whether the interim file at path has a record of each refund that it has made.
func knowsAllRefunds(ctx context.Context, path string, file ShopFile) bool {
	lacksRefunds, err := askRemains(ctx, path, sqlLacksRefunds)
	if err != nil {
		return false
	}
	return !lacksRefunds && !file.Unread
}

// ordersInDoubt lists the orders of the interim file at path, unless its refunds are all known. An id may come more than once.
func ordersInDoubt(ctx context.Context, path string, file ShopFile) (ids []string) {
	if knowsAllRefunds(ctx, path, file) {
		return nil
	}
	_ = db.InspectRemains(ctx, path, func(c *sql.Conn) error { // it may be gone
		for _, text := range sqlNamedOrders {
			ids = append(ids, textsUntilDamage(ctx, c, text)...)
		}
		return nil
	})
	return slices.DeleteFunc(ids, func(id string) bool {
		_, isSale := till.NumberOf(id) // no sender repeats it
		return isSale
	})
}

func textsUntilDamage(ctx context.Context, c *sql.Conn, query string) (all []string) {
	rows, err := c.QueryContext(ctx, query)
	if err != nil {
		return nil
	}
	defer rows.Close()
	for rows.Next() {
		var text string
		if rows.Scan(&text) == nil {
			all = append(all, text)
		}
	}
	return all
}
