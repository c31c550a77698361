package upkeep

import (
	"context"
	"log/slog"
	"time"

	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// WarnOfClock logs a warning if the wall clock is behind the newest row of the file. No ticket is delayed by that.
func WarnOfClock(ctx context.Context, db *store.DB, log *slog.Logger) error {
	var behind time.Duration
	err := db.View(ctx, func(tx *outbox.Tx) (err error) {
		behind, err = shop.In(tx).ClockBehind()
		return err
	})
	if behind > 0 {
		log.Warn("the clock stands before the last row of the file: times are not to be trusted until it is set; no ticket waits for that", "behind", behind.Round(time.Second).String())
	}
	return err
}
