package backup

import (
	"context"

	"comanda/store/internal/engine"
	"comanda/store/internal/filetest"
	"comanda/store/internal/outbox"
	"comanda/store/internal/outbox/outboxtest"
)

var layer = &outboxtest.Layer[*DB]{Opener: openLayer, Template: filetest.Template{Kind: "no shop"}}

// openLayer opens this layer on an outbox without a shop.
func openLayer(ctx context.Context, path string, opt engine.Options) (*DB, error) {
	db, err := outbox.Open(ctx, path, opt, outbox.Above{})
	return On(db), err
}

// The shared fixtures, for this package's Tx.
var (
	noError   = outboxtest.NoError
	number    = outboxtest.Number
	openNew   = layer.New
	put       = outboxtest.Put[*Tx]
	wantError = outboxtest.WantError
)
