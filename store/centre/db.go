package centre

import (
	"context"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// The outbox is embedded under an unexported name, so that callers get only the methods.
type (
	outboxDB = outbox.DB
	outboxTx = outbox.Tx
)

// DB is this layer's side of one open database.
type DB struct{ *outboxDB }

// On puts this layer on the outbox of a shop.
func On(db *outbox.DB) *DB { return &DB{outboxDB: db} }

// Update is the outbox's, with this layer's Tx.
func (db *DB) Update(ctx context.Context, fn func(*Tx) error) error {
	return db.outboxDB.Update(ctx, func(tx *outbox.Tx) error { return fn(In(tx)) })
}

// View is the outbox's, with this layer's Tx.
func (db *DB) View(ctx context.Context, fn func(*Tx) error) error {
	return db.outboxDB.View(ctx, func(tx *outbox.Tx) error { return fn(In(tx)) })
}

// Tx is this layer's side of one transaction.
type Tx struct {
	*outboxTx
	shop  *shop.Tx
	views *views.Tx
	sql   *db.Tx
}

// In returns this layer's side of a transaction.
func In(tx *outbox.Tx) *Tx {
	return &Tx{outboxTx: tx, shop: shop.In(tx), views: views.In(tx), sql: outbox.SQL(tx)}
}
