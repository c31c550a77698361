package recovery

import (
	"context"
	"encoding/json"
	"io"
	"os"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/repair"
)

// repairNote keeps the list of a repair's losses beside the database, since the owner needs that list for days.
type repairNote struct {
	Epoch   int64         `json:"epoch"`
	KnownAt int64         `json:"known_at"` // tells that epoch from another file's of the same number
	Report  repair.Report `json:"report"`
}

const repairNoteSuffix = ".repair.json"

// newRepairNote leaves out the keys that may name a customer, since `comanda forget` does not reach the note.
func newRepairNote(epoch outbox.Epoch, report repair.Report) repairNote {
	note := repairNote{Epoch: epoch.Number, KnownAt: epoch.KnownAt, Report: report}
	note.Report.Losses = nil
	for _, loss := range report.Losses {
		if !HasReadableKeys(loss) {
			loss.Names = nil
		}
		note.Report.Losses = append(note.Report.Losses, loss)
	}
	return note
}

// HasReadableKeys reports whether a shopkeeper knows the lost rows by their keys: articles' codes, orders' ids, users'
// names and the numbers of receipts.
func HasReadableKeys(loss repair.Loss) bool {
	switch loss.Table {
	case "articles", "orders", "accounts", "tokens", "till_journal":
		return true
	}
	return false
}

func (n repairNote) save(ctx context.Context, db string, disk db.Options) error {
	return backup.WriteFile(ctx, db+repairNoteSuffix, 0, disk, func(w io.Writer) error { return json.NewEncoder(w).Encode(n) })
}

// RepairOf returns the report of the repair that began an epoch. It is nil if none did, or if the note beside db is gone.
func RepairOf(db string, epoch outbox.Epoch) *repair.Report {
	if !epoch.FollowsRepair() {
		return nil
	}
	text, err := os.ReadFile(db + repairNoteSuffix)
	if err != nil {
		return nil
	}
	var note repairNote
	if err := json.Unmarshal(text, &note); err != nil {
		return nil
	}
	if note.Epoch != epoch.Number || note.KnownAt != epoch.KnownAt {
		return nil
	}
	return &note.Report
}
