package shoptest

import (
	"context"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/shop"
	"comanda/store/upgrade"
)

// OnShop is the Layer of a package that stands above the shop. on sets the package's DB on the shop's outbox.
func OnShop[D outboxtest.File](on func(*outbox.DB) D) *outboxtest.Layer[D] {
	open := func(ctx context.Context, path string, opt db.Options) (none D, err error) {
		db, err := shop.Open(ctx, path, opt)
		if err != nil {
			return none, err
		}
		return on(shop.OutboxOf(db)), upgrade.FillBook(ctx, db)
	}
	return &outboxtest.Layer[D]{Opener: open}
}
