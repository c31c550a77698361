package views

import (
	"context"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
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
func (d *DB) Update(ctx context.Context, fn func(*Tx) error) error {
	return d.outboxDB.Update(ctx, func(tx *outbox.Tx) error { return fn(In(tx)) })
}

// AcceptOptimistic is the outbox's, with this layer's Tx.
func (d *DB) AcceptOptimistic(ctx context.Context, keys []string, fn func(*Tx) error) error {
	return d.outboxDB.AcceptOptimistic(ctx, keys, func(tx *outbox.Tx) error { return fn(In(tx)) })
}

// View is the outbox's, with this layer's Tx.
func (d *DB) View(ctx context.Context, fn func(*Tx) error) error {
	return d.outboxDB.View(ctx, func(tx *outbox.Tx) error { return fn(In(tx)) })
}

// Tx is this layer's side of one transaction.
type Tx struct {
	*outboxTx
	shop *shop.Tx
	sql  *db.Tx
}

// backlogs are read once in a transaction that only reads.
type backlogs struct {
	ofIndex func() (unindexed, error)
	ofSales func() (unsummed, error)
}

// In returns this layer's side of a transaction.
func In(tx *outbox.Tx) *Tx {
	return &Tx{outboxTx: tx, shop: shop.In(tx), sql: outbox.SQL(tx)}
}
