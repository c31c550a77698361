package shop

import (
	"context"

	"comanda/store/backup"
	"comanda/store/outbox"
)

// The list of orders runs newest decision first; rowid is the order of insertion.
const sqlOrdersPage = `SELECT ` + OrderColumns + ` FROM orders WHERE ($1 = 0 OR seq < $1) ORDER BY rowid DESC LIMIT $2`

// A search runs over the primary key: ids that begin with $1, after $2.
const sqlOrdersSearch = `SELECT ` + OrderColumns + ` FROM orders WHERE order_id >= $1 AND order_id < $1 || ` + "'\U0010FFFF'" + ` AND order_id > $2
	ORDER BY order_id LIMIT $3`

// Orders lists orders newest first, those with a seq below the given one; 0 means all. Large orders end the list early: see Page.
func (tx *Tx) Orders(before int64, limit int) ([]Order, error) {
	all, err := collectPage(tx, sqlOrdersPage, []any{before, limit}, ScanOrder)
	if err != nil {
		return all, err
	}
	return all, NameOrders(tx, all)
}

// SearchOrders lists orders whose id begins with prefix, by id, after the given one.
func (tx *Tx) SearchOrders(prefix, after string, limit int) ([]Order, error) {
	all, err := collectPage(tx, sqlOrdersSearch, []any{prefix, after, limit}, ScanOrder)
	if err != nil {
		return all, err
	}
	return all, NameOrders(tx, all)
}

const sqlOrdersSince = `SELECT order_id FROM orders WHERE rowid > $1 AND rowid <= $2 AND decided_at >= $3`

// OrdersSince hands take the id of each order that was decided at or after a time, oldest first, outside any transaction.
func (db *DB) OrdersSince(ctx context.Context, since int64, take func(orderID string) error) error {
	return outbox.BySlice(ctx, db.outboxDB, backup.SQLOrderSlice, sqlOrdersSince, []any{since}, func(ids []string) error {
		for _, id := range ids {
			if err := take(id); err != nil {
				return err
			}
		}
		return nil
	})
}
