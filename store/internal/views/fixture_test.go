package views

import (
	"context"
	"testing"

	"comanda/store/internal/engine"
	"comanda/store/internal/filetest"
	"comanda/store/internal/outbox/outboxtest"
	"comanda/store/internal/shop"
	"comanda/store/internal/shop/shoptest"
	"comanda/store/internal/upgrade"
)

var layer = &outboxtest.Layer[*DB]{Opener: openLayer}

// openLayer opens this layer on a shop.
func openLayer(ctx context.Context, path string, opt engine.Options) (*DB, error) {
	db, err := shop.Open(ctx, path, opt)
	if err != nil {
		return nil, err
	}
	return On(shop.OutboxOf(db)), upgrade.FillBook(ctx, db)
}

// The shared fixtures, for this package's Tx.
var (
	accept    = shoptest.Accept[*Tx]
	claim     = outboxtest.Claim
	idsOf     = outboxtest.IDs
	mustExec  = filetest.Exec
	noError   = outboxtest.NoError
	openNew   = layer.New
	put       = outboxtest.Put[*Tx]
	raw       = layer.Client
	settleAll = outboxtest.SettleAll[*Tx]
	update    = outboxtest.Update[*Tx]
)

// view reads one thing in a transaction of its own.
func view[T any](t testing.TB, db *DB, fn func(*Tx) (T, error)) T {
	t.Helper()
	return outboxtest.View(t, db, fn)
}
