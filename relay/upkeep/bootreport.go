package upkeep

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"comanda/schema/health"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// BootReport verifies the file after an unclean stop and logs the result in one line.
type BootReport struct {
	DB     *store.DB
	Stop   outbox.UncleanStop // ID 0 means that the stop was clean, and Run does nothing
	Copied bool               // the file is a copy, so its losses can't be counted
	Log    *slog.Logger
	Within time.Duration // how long tickets that were in flight are waited for; 0 means 15 s

	mu       sync.Mutex
	seen     backup.Verified
	checked  bool
	epoch    outbox.Epoch
	onlyTill bool // of the shop, while the epoch is open
}

// Before verifies the file ahead of the first order, if it was damaged or restored, or if that is quick. A large file
// after a mere kill is left to Run, and takes orders meanwhile.
func (b *BootReport) Before(ctx context.Context, progress func(doing string)) {
	if b.DB.Damage() != nil || b.DB.Restored() || (b.Stop.ID != 0 && b.DB.Backups.Small()) {
		progress("verifying the file")
		b.verify(ctx)
	}
}

// verify checks the file unless that was done, and reports whether there is a result.
func (b *BootReport) verify(ctx context.Context) bool {
	if !b.checked {
		found, ok := checkFile(ctx, b.DB, b.Log, false)
		b.mu.Lock()
		defer b.mu.Unlock()
		b.seen, b.checked = found, ok
	}
	return b.checked
}

// Run verifies the file, waits for the interrupted tickets to be resumed, and logs the report. If ctx ends first, the
// next start does it.
func (b *BootReport) Run(ctx context.Context) {
	if b.Stop.ID == 0 {
		return
	}
	if b.Within == 0 {
		b.Within = 15 * time.Second
	}
	began := time.Now()
	if !b.verify(ctx) {
		return
	}
	found := b.seen
	resumed, parked, err := b.whereabouts(ctx)
	if err != nil {
		if ctx.Err() == nil {
			b.Log.Error("the state of the tickets in flight could not be read; the next start tries again", "error", err)
		}
		return
	}
	report := b.sentence(b.DB.Now().Add(-time.Since(began)), found, resumed, parked)
	level := slog.LevelInfo
	if found.Damage != "" || found.Lost+found.Contradicts+b.Stop.Missing > 0 {
		level = slog.LevelError
	}
	b.Log.Log(ctx, level, report, "in_flight", len(b.Stop.InFlight), "resumed", resumed, "for_a_person", parked,
		"lost", found.Lost+b.Stop.Missing, "contradictions", found.Contradicts, "damage", found.Damage, "took", time.Since(began))
	err = b.DB.Update(ctx, func(tx *outbox.Tx) error { return backup.In(tx).StopChecked(b.Stop.ID, report, found) })
	if hasFailed(ctx, err) {
		b.Log.Warn("the report of an unclean stop was not recorded; the next start verifies the file again", "error", err)
	}
}

// whereabouts waits up to Within for the interrupted tickets to be resumed or parked, and counts them.
func (b *BootReport) whereabouts(ctx context.Context) (resumed, parked int, err error) {
	for giveUp := time.Now().Add(b.Within); ; _ = wake.Sleep(ctx, 100*time.Millisecond) {
		err = b.DB.View(ctx, func(tx *outbox.Tx) (err error) {
			resumed, parked, err = tx.Whereabouts(b.Stop.InFlight)
			return err
		})
		if err != nil {
			return resumed, parked, err
		}
		if err := ctx.Err(); err != nil {
			return resumed, parked, err
		}
		allFound := resumed+parked >= len(b.Stop.InFlight)
		if allFound || time.Now().After(giveUp) {
			return resumed, parked, nil
		}
	}
}

// sentence is the report in one line. It claims no more than was checked.
func (b *BootReport) sentence(began time.Time, found backup.Verified, resumed, parked int) string {
	line := fmt.Sprintf("restarted %s after an unclean stop · %s", began.Format("15:04"), inFlight(len(b.Stop.InFlight), resumed, parked))
	if found.Damage != "" {
		return line + " · THE FILE IS DAMAGED: " + found.Damage
	}
	line += " · " + b.DB.LossSummary(found.Lost+b.Stop.Missing, b.Copied)
	if b.Stop.Missing > 0 {
		line += fmt.Sprintf(" · at least %d acknowledged changes are not in the file: the disk forgot them, or another copy was put in its place", b.Stop.Missing)
	}
	if found.Contradicts > 0 {
		line += fmt.Sprintf(" · %d rows contradict others: `comanda doctor` says which", found.Contradicts)
	}
	return line
}

func inFlight(n, resumed, parked int) string {
	line := fmt.Sprintf("in flight %d", n)
	switch {
	case n == 0:
	case n == 1 && resumed == 1:
		line += ", resumed"
	case n == 2 && resumed == 2:
		line += ", both resumed"
	case resumed == n:
		line += ", all resumed"
	default:
		line += fmt.Sprintf(", %d resumed", resumed)
	}
	if parked > 0 {
		line += fmt.Sprintf(", %d for a person", parked)
	}
	if waits := n - resumed - parked; waits > 0 {
		line += fmt.Sprintf(", %d waiting for a relay", waits)
	}
	return line
}

// Problems has how the start found the file. Damage is left out, since the watchdog learns of it from the file.
func (b *BootReport) Problems() health.List {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := b.DB.Views.HomeTroubles(b.epoch, b.onlyTill)
	if lost := b.seen.Lost + b.Stop.Missing; lost > 0 {
		all = append(all, health.New(health.ChangesLost, "", "N", lost))
	}
	if b.seen.Contradicts > 0 {
		all = append(all, health.New(health.RowsContradict, "", "N", b.seen.Contradicts))
	}
	return all
}
