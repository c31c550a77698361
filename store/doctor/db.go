package doctor

import (
	"context"

	"comanda/store/backup"
	"comanda/store/centre"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
)

// Lower layers are embedded under unexported names, so that callers get only the methods.
type (
	outboxDB = outbox.DB
	backupDB = backup.DB
	outboxTx = outbox.Tx
)

// DB is this layer's side of one open database.
type DB struct {
	*outboxDB
	*backupDB
	asking chan struct{} // held while the invariants are checked
}

// On puts this layer on the outbox of a shop.
func On(db *outbox.DB) *DB {
	return &DB{outboxDB: db, backupDB: backup.On(db), asking: make(chan struct{}, 1)}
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
	login  *login.Tx
	shop   *shop.Tx
	centre *centre.Tx
	retain *retain.Tx
	sql    *db.Tx
}

// In returns this layer's side of a transaction.
func In(tx *outbox.Tx) *Tx {
	return &Tx{outboxTx: tx, login: login.In(tx), shop: shop.In(tx), centre: centre.In(tx), retain: retain.In(tx), sql: outbox.SQL(tx)}
}
