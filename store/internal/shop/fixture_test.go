package shop

import (
	"context"

	"comanda/store/internal/engine"
	"comanda/store/internal/outbox/outboxtest"
)

var layer = &outboxtest.Layer[*DB]{Opener: openLayer}

// openLayer opens a shop, and ends the upgrade of its new book.
func openLayer(ctx context.Context, path string, opt engine.Options) (*DB, error) {
	db, err := Open(ctx, path, opt)
	if err != nil {
		return nil, err
	}
	return db, FillBook(ctx, db)
}

// The shared fixtures, for this package's Tx.
var (
	byHand       = layer.ByHand
	emptyPath    = outboxtest.EmptyPath
	migratedPath = layer.MigratedPath
	mustMigrate  = layer.Migrate
	newPath      = layer.NewPath
	open         = layer.Open
	put          = outboxtest.Put[*Tx]
	steps        = outboxtest.Steps
	update       = outboxtest.Update[*Tx]
)
