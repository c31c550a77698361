package doctor

import (
	"context"

	"comanda/store/internal/engine"
	"comanda/store/internal/outbox/outboxtest"
	"comanda/store/internal/shop"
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
	openNew = layer.New
	plan    = outboxtest.Plan
)
