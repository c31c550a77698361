package upgrade

import (
	"context"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

type outboxTx = outbox.Tx

// transaction is this layer's side of one transaction.
type transaction struct {
	*outboxTx
	shop *shop.Tx
	sql  *db.Tx
	db   *shop.DB
}

func update(ctx context.Context, db *shop.DB, fn func(*transaction) error) error {
	return shop.OutboxOf(db).Update(ctx, inLayer(db, fn))
}

func view(ctx context.Context, db *shop.DB, fn func(*transaction) error) error {
	return shop.OutboxOf(db).View(ctx, inLayer(db, fn))
}

func inLayer(db *shop.DB, fn func(*transaction) error) func(*outbox.Tx) error {
	return func(tx *outbox.Tx) error {
		return fn(&transaction{outboxTx: tx, shop: shop.In(tx), sql: outbox.SQL(tx), db: db})
	}
}
