package shop

import (
	"context"
	"sync/atomic"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// The outbox is embedded under unexported names, so that callers get only the methods.
type (
	outboxDB = outbox.DB
	outboxTx = outbox.Tx
)

// DB is the shop in one open database.
type DB struct {
	*outboxDB
	began  time.Time    // the origin of the monotonic clock, see ClockDoubt
	minute atomic.Int64 // of the last reading that noteMinute took
	rules  atomic.Pointer[rulesRead]
	wishes chan struct{} // see RecordWishes

	// mayDiffer is false if the file had no differences when it was opened. Only a restore adds some, and it opens the
	// file for itself. So orders pay for no lookup in a file without any.
	mayDiffer atomic.Bool
}

// Open opens the outbox with the shop's hooks. upgrade.FillBook must follow before the book is used.
func Open(ctx context.Context, path string, opt db.Options) (db *DB, err error) {
	db = &DB{began: time.Now(), wishes: make(chan struct{}, 1)}
	if db.outboxDB, err = runs.Open(ctx, path, opt, outbox.Above{Hooks: db.newHooks, Orders: OrderSQL}); err != nil {
		return nil, err
	}
	db.mayDiffer.Store(db.mayHaveDifferences(ctx))
	return db, nil
}

// OutboxOf is the outbox that a shop has opened.
func OutboxOf(db *DB) *outbox.DB { return db.outboxDB }

// Update is the outbox's, with this layer's Tx.
func (db *DB) Update(ctx context.Context, fn func(*Tx) error) error {
	return db.outboxDB.Update(ctx, func(tx *outbox.Tx) error { return fn(In(tx)) })
}

// View is the outbox's, with this layer's Tx.
func (db *DB) View(ctx context.Context, fn func(*Tx) error) error {
	return db.outboxDB.View(ctx, func(tx *outbox.Tx) error { return fn(In(tx)) })
}

// Tx is the shop's side of one transaction.
type Tx struct {
	*outboxTx
	sql *db.Tx
	db  *DB

	touched []string // orders whose book has changed, and was not followed yet
	batch   *preload // nil outside a batch

	refunded map[string]string // in an optimistic transaction: the payments of the orders whose refunds it has booked; see askAhead
}

// In returns the shop's side of a transaction. There is one, which the hooks share. The outbox must be that of a shop.
func In(tx *outbox.Tx) *Tx { return outbox.HooksOf(tx).(hooks).tx }
