package login

import (
	"context"

	"comanda/store/lab/filetest"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

var layer = outboxtest.OnOutbox(func(db *outbox.DB) *DB { return &DB{db} })

// DB hands this layer's Tx to the tests.
type DB struct{ *outbox.DB }

func (db *DB) Update(ctx context.Context, fn func(*Tx) error) error {
	return db.DB.Update(ctx, func(tx *outbox.Tx) error { return fn(In(tx)) })
}

func (db *DB) View(ctx context.Context, fn func(*Tx) error) error {
	return db.DB.View(ctx, func(tx *outbox.Tx) error { return fn(In(tx)) })
}

// The shared fixtures, for this package's Tx.
var (
	mustExec    = filetest.Exec
	mustMigrate = layer.Migrate
	newPath     = layer.NewPath
	open        = layer.Open
	raw         = layer.Client
	steps       = outboxtest.Steps
	update      = outboxtest.Update[*Tx]
)
