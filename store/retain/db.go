package retain

import (
	"context"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/prune"
	"comanda/store/shop"
	"comanda/store/views"
)

// The outbox is embedded under an unexported name, so that callers get only the methods.
type (
	outboxDB = outbox.DB
	outboxTx = outbox.Tx
)

// DB is this layer's side of one open database.
type DB struct {
	*outboxDB
	prune *prune.DB
}

const (
	sqlNewestOrder = `SELECT coalesce(max(rowid), 0) FROM orders`
	sqlOrderTimes  = `SELECT rowid, seq, decided_at FROM orders WHERE rowid < $1 ORDER BY rowid DESC LIMIT $2`
)

// On puts this layer on the outbox of a shop.
func On(db *outbox.DB) *DB {
	ofShop := prune.Shop{NewestOrder: sqlNewestOrder, OrderTimes: sqlOrderTimes, DoneDeleted: sqlShiftActivity, Size: views.SQLSize}
	return &DB{outboxDB: db, prune: prune.On(db, ofShop)}
}

// inBatches is [prune.DB.InBatches], with this layer's Tx.
func (d *DB) inBatches(ctx context.Context, c *prune.Courtesy, step func(tx *Tx, i int) (more bool, err error)) error {
	return d.prune.InBatches(ctx, c, func(tx *prune.Tx, i int) (bool, error) { return step(In(prune.OutboxOf(tx)), i) })
}

// Update is the outbox's, with this layer's Tx.
func (d *DB) Update(ctx context.Context, fn func(*Tx) error) error {
	return d.outboxDB.Update(ctx, func(tx *outbox.Tx) error { return fn(In(tx)) })
}

// View is the outbox's, with this layer's Tx.
func (d *DB) View(ctx context.Context, fn func(*Tx) error) error {
	return d.outboxDB.View(ctx, func(tx *outbox.Tx) error { return fn(In(tx)) })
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
