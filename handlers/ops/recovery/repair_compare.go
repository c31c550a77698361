package recovery

import (
	"context"
	"slices"
	"time"

	"comanda/handlers/ops/whole"
	"comanda/store/backup"
	"comanda/store/repair"
)

// Comparison sets a ready repair beside the newest good backup.
type Comparison struct {
	Backup        *Found        // nil if there is none
	Later         *backup.Trade // the trade that the repaired file has and that backup lacks; nil if it could not be counted
	PrefersBackup bool
	LosesNoTrade  bool // that is sure, and not merely none was found
}

// Compare needs no recovery key, since it counts the trade after the backup in the repaired file. backup may be nil.
func (r *Repair) Compare(ctx context.Context, backup *Found) Comparison {
	c := Comparison{Backup: backup}
	if c.Backup == nil {
		return c
	}
	later, err := r.built.TradeAfter(ctx, pointOf(r.Report.File, *c.Backup))
	if err != nil {
		return c
	}
	c.Later = &later
	c.PrefersBackup = prefersBackup(r.Report, later)
	c.LosesNoTrade = losesNoTrade(r.Report, later)
	return c
}

// pointOf has the backup's sequence number wherever that can be known without its key.
func pointOf(db string, found Found) backup.Point {
	if point, isKnown := whole.PointOf(db, found.Path); isKnown {
		return point
	}
	// A name has only the second, and a sale within it may have come after the backup.
	point := backup.Point{HasAllUpTo: found.MadeAt.Truncate(time.Second).Add(-time.Millisecond)}
	if !found.Whole() {
		manifest := whole.Plain(found.Path).Manifest // zero without one
		point.Seq = manifest.Seq
		point.LastEpochBy = manifest.MadeAt
	}
	return point
}

func losesNoTrade(report repair.Report, later backup.Trade) bool {
	if later.Total() > 0 || later.ByClock || report.NewestLost {
		return false
	}
	return later.IsIdle || !LacksRows(report, "till_journal", "orders", "events", "credit_entries", "outbox")
}

// LacksRows reports whether a repaired file may lack rows of one of some tables, beside the newest changes.
func LacksRows(report repair.Report, tables ...string) bool {
	return slices.ContainsFunc(report.Losses, func(loss repair.Loss) bool {
		return slices.Contains(tables, loss.Table) && (!loss.Exact || MissingRows(loss) > 0)
	})
}

// prefersBackup reports whether the backup loses fewer records than the repair. A tie goes to the repair, which also has the
// later changes of prices and users that nothing counts.
func prefersBackup(report repair.Report, later backup.Trade) bool {
	var lost int64
	for _, loss := range report.Losses {
		if Matters(loss) {
			lost += max(1, MissingRows(loss)) // their number may be unknown
		}
	}
	if report.NewestLost {
		lost++
	}
	return lost-later.LostRows > later.Total() // the backup does not have those rows either
}

// Matters reports whether a shop would miss the rows. It does not miss its logins, nor the records that only explain the past.
func Matters(loss repair.Loss) bool {
	isExpendable := loss.Topic == "history" || slices.Contains([]string{"sessions", "login_debts", "approvals"}, loss.Table)
	isRebuilt := loss.Exact && MissingRows(loss) == 0 && loss.Suspect == 0
	return loss.Money || (!isExpendable && !isRebuilt)
}

// MissingRows is how many rows a repaired table lacks at the least.
func MissingRows(loss repair.Loss) int64 { return max(0, loss.Rows-loss.Rebuilt) + loss.Dropped }
