package backup

import (
	"context"

	"comanda/store/db"
	"comanda/store/outbox"
)

// Lower layers are embedded under unexported names, so that callers get only the methods.
type (
	outboxDB = outbox.DB
	outboxTx = outbox.Tx
)

// DB is this layer's side of one open database.
type DB struct{ *outboxDB }

// On puts this layer on an outbox.
func On(db *outbox.DB) *DB { return &DB{outboxDB: db} }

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
	sql *db.Tx
}

// In returns this layer's side of a transaction.
func In(tx *outbox.Tx) *Tx {
	return &Tx{outboxTx: tx, sql: outbox.SQL(tx)}
}

// LastSeq is the last sequence number that was taken. Each change that is worth a backup takes one.
func (tx *Tx) LastSeq() (int64, error) { return tx.sql.CommittedSeq() }
