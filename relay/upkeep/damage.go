package upkeep

import (
	"context"
	"log/slog"
	"time"

	"comanda/store"
	"comanda/store/backup"
	"comanda/store/wake"
)

// WatchDamage checks the file whenever SQLite has called it corrupt, until ctx ends.
func WatchDamage(ctx context.Context, db *store.DB, log *slog.Logger) {
	db.Jobs().Run(ctx, wake.Job{Bell: db.Suspected(), Do: func(ctx context.Context, cause wake.Cause) wake.Next {
		if cause.Has(wake.Rung) {
			began := time.Now()
			if db.Damage() == nil {
				_, _ = checkFile(ctx, db, log, true)
			}
			db.Jobs().Changed()
			_ = wake.Sleep(ctx, max(time.Second, 10*time.Since(began))) // an error that keeps coming must not occupy the disk
		}
		return wake.Asleep()
	}})
}

// checkFile runs the check and reports whether it came to its end. The watchdog tells of damage.
func checkFile(ctx context.Context, db *store.DB, log *slog.Logger, suspected bool) (backup.Verified, bool) {
	found, err := db.Backups.CheckFile(ctx, suspected)
	if hasFailed(ctx, err) {
		log.Error("the file could not be verified; run `comanda doctor`", "error", err)
	}
	if found.Rebuilt > 0 {
		log.Warn("indexes disagreed with their tables and were rebuilt", "indexes", found.Rebuilt)
	}
	return found, err == nil
}
