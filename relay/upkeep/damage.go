package upkeep

import (
	"context"
	"log/slog"
	"time"

	"comanda/relay/internal/routine"
	"comanda/store"
)

// WatchDamage checks the file whenever SQLite has called it corrupt, until ctx ends.
func WatchDamage(ctx context.Context, db *store.DB, log *slog.Logger) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-db.Suspected():
		}
		began := time.Now()
		if db.Damage() == nil {
			_, _ = checkFile(ctx, db, log, true)
		}
		routine.Sleep(ctx, max(time.Second, 10*time.Since(began))) // an error that keeps coming must not occupy the disk
	}
}

// checkFile runs the check and reports whether it came to its end. The watchdog tells of damage.
func checkFile(ctx context.Context, db *store.DB, log *slog.Logger, suspected bool) (store.Verified, bool) {
	found, err := db.CheckFile(ctx, suspected)
	if err != nil && ctx.Err() == nil {
		log.Error("the file could not be verified; run `comanda doctor`", "error", err)
	}
	if found.Rebuilt > 0 {
		log.Warn("indexes disagreed with their tables and were rebuilt", "indexes", found.Rebuilt)
	}
	return found, err == nil
}
