package prune

import (
	"context"

	"comanda/store/db"
	"comanda/store/outbox"
)

type outboxDB = outbox.DB

// DB is this layer's side of one open database.
type DB struct {
	*outboxDB
	shop Shop
}

// Shop has the statements by which the layer above takes part.
type Shop struct {
	// NewestOrder selects a number that changes with each order. A long job gives way to those.
	NewestOrder string
	// OrderTimes selects rowid, sequence number and time of up to $2 orders before rowid $1, newest first. They show that time
	// has really passed.
	OrderTimes string
	// DoneDeleted is told that $1 done tickets were deleted.
	DoneDeleted string
	// Size selects the database's bytes.
	Size string
}

// On puts this layer on an outbox.
func On(db *outbox.DB, shop Shop) *DB { return &DB{outboxDB: db, shop: shop} }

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
	outboxTx *outbox.Tx
	sql      *db.Tx
}

// In returns this layer's side of a transaction.
func In(tx *outbox.Tx) *Tx { return &Tx{outboxTx: tx, sql: outbox.SQL(tx)} }
