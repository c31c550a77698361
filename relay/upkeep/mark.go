package upkeep

import (
	"context"
	"time"

	"comanda/store"
	"comanda/store/backup"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// MarkShop notes beside the file whether its loss would matter, so that a start can notice it. It reports whether there is
// no more to note.
func MarkShop(ctx context.Context, db *store.DB) (final bool) {
	if !db.Options().Ballast || db.Folder() == "" {
		return true
	}
	var matters bool
	var shop string
	err := db.View(ctx, func(tx *outbox.Tx) (err error) {
		if matters, err = backup.In(tx).Matters(); err == nil {
			shop, err = tx.Shop()
		}
		return err
	})
	return err == nil && db.MarkBallast(matters, shop) == nil && matters
}

// KeepMark repeats MarkShop after commits, until the shop has a real target or a till.
func KeepMark(ctx context.Context, db *store.DB) {
	db.Jobs().Run(ctx, wake.Job{Own: time.Second, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		if MarkShop(ctx, db) {
			return wake.End()
		}
		return wake.Asleep()
	}})
}
