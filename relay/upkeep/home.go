package upkeep

import (
	"context"
	"log/slog"
	"time"

	"comanda/store"
	"comanda/store/backup"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// Arrive registers this process on the file, and returns the report on how it found the file. machine is the machine's
// name, or "" for the system's id.
func Arrive(ctx context.Context, db *store.DB, h *outbox.Holder, machine string, adopt bool, log *slog.Logger) *BootReport {
	stop, err := db.Arrive(ctx, h)
	if err != nil {
		log.Warn("it is not known whether the last stop was clean; the next start checks again", "error", err)
	}
	found, err := db.MoveIn(ctx, h, outbox.Machine(machine), adopt)
	switch {
	case err != nil:
		log.Warn("this start could not be recorded in the file", "error", err)
	case adopt && found.Foreign:
		log.Warn("this machine has adopted the file; " + outbox.OldBoxOff)
	case adopt && found.Unconfirmed:
		log.Warn("this copy counts as restored: catch up, and leave --adopt out from now on")
	case adopt:
		log.Warn("the file belongs to this machine already: leave --adopt out; " + outbox.OldBoxOff)
	}
	b := &BootReport{DB: db, Stop: stop, Copied: found.Copied, Log: log}
	b.readEpoch(ctx)
	return b
}

// readEpoch refreshes the epoch that Problems warns of.
func (b *BootReport) readEpoch(ctx context.Context) {
	var e outbox.Epoch
	var onlyTill bool
	err := b.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		e, err = tx.Epoch()
		if err != nil {
			return err
		}
		if e.Open() {
			onlyTill, err = backup.In(tx).OnlyTill()
		}
		return err
	})
	b.mu.Lock()
	defer b.mu.Unlock()
	if err == nil {
		b.epoch, b.onlyTill = e, onlyTill
	}
}

// WatchEpoch keeps the warning of an open epoch current until ctx ends. Another process may end it, or accept a loss.
func (b *BootReport) WatchEpoch(ctx context.Context) {
	b.DB.Jobs().Run(ctx, wake.Job{Own: time.Second, Others: time.Second, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		b.readEpoch(ctx)
		return wake.Asleep()
	}})
}
