package doctor

import (
	"context"

	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
	"comanda/store/internal/outbox/outboxtest"
	"comanda/store/internal/shop"
	"comanda/store/internal/views"
)

var (
	rephrase = engine.Rephraser(outbox.SecondTexts, shop.SecondTexts, views.SecondTexts)
	layer    = &outboxtest.Layer[*DB]{Opener: openLayer, Rephrase: rephrase}
)

// openLayer opens this layer on a shop.
func openLayer(ctx context.Context, path string, opt engine.Options) (*DB, error) {
	opt.Rephrase = rephrase
	db, err := shop.Open(ctx, path, opt)
	if err != nil {
		return nil, err
	}
	return On(shop.OutboxOf(db)), shop.FillBook(ctx, db)
}

// The shared fixtures, for this package's Tx.
var (
	openNew = layer.New
	plan    = outboxtest.Plan
)
