package upkeep

import (
	"context"
	"log/slog"
	"time"

	"comanda/store"
	"comanda/store/views"
	"comanda/store/wake"
)

const (
	indexAfter = 5 * time.Second // a commit
	rushRate   = 250             // orders a second, from which the index gets one transaction in rushRest
	rushRest   = time.Second
)

// KeepIndex indexes orders for search and totals until ctx ends. It waits for a whole set, so a lone order costs no write.
func KeepIndex(ctx context.Context, db *store.DB, log *slog.Logger) {
	var before int64
	failing, seen := false, time.Now()
	db.Jobs().Run(ctx, wake.Job{After: indexAfter, Own: indexAfter, Others: indexAfter, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		began := time.Now()
		err := db.Views.Index(ctx, views.IndexSet, func(newest int64) {
			rest := indexRest(time.Since(began), newest-before, time.Since(seen))
			before, seen = newest, time.Now()
			_ = wake.Sleep(ctx, rest)
			began = time.Now()
		})
		if hasFailed(ctx, err) && !failing {
			log.Warn("orders can't be indexed for now, so search and totals may fall behind: see `comanda doctor`", "error", err)
		}
		failing = err != nil
		return wake.Asleep()
	}})
}

// indexRest is the pause after a set that took so long, when so many orders have come within a time.
func indexRest(took time.Duration, orders int64, within time.Duration) time.Duration {
	if float64(orders) > rushRate*within.Seconds() {
		return rushRest
	}
	return min(took, rushRest)
}
