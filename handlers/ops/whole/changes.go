package whole

import (
	"context"
	"slices"

	"comanda/store/backup"
	"comanda/store/outbox"
)

// Mark identifies the state of the database that a backup holds. Marks compare only within one series and epoch.
type Mark struct {
	Seq    int64  `json:"seq"`
	Tables string `json:"application_tables,omitempty"` // see store.DB.ApplicationDigest
}

// Mark is that of a backup of Take.
func (c *Copy) Mark() Mark { return Mark{Seq: c.Seq, Tables: c.tables} }

// ChangedSince reports whether the database has something that a backup lacks: trade, or a change in an application's own
// tables. The backups' own record and idle upkeep are neither. It may read those tables whole, so no page calls it.
func (k *Keeper) ChangedSince(ctx context.Context, mark Mark) (changed bool, err error) {
	err = k.db.View(ctx, func(tx *outbox.Tx) (err error) {
		changed, err = k.knownChangeSince(tx, mark)
		return err
	})
	if err != nil {
		return false, err
	}
	if changed {
		return true, nil
	}
	tables, err := k.db.Backups.ApplicationDigest(ctx)
	if err != nil {
		return false, err
	}
	k.tables.Store(&tables)
	return tables != mark.Tables, nil
}

// knownChangeSince is ChangedSince with the application's tables as they were last read.
func (k *Keeper) knownChangeSince(tx *outbox.Tx, mark Mark) (bool, error) {
	tables := k.tables.Load()
	if tables != nil && *tables != mark.Tables {
		return true, nil
	}
	return tradedSince(tx, mark.Seq)
}

// tradedSince reports whether a sequence number after seq was taken by anything but a line about backups or an idle night.
func tradedSince(tx *outbox.Tx, seq int64) (bool, error) {
	const mostOwnLines = 100
	last, err := backup.In(tx).LastSeq()
	if err != nil {
		return false, err
	}
	if last == seq {
		return false, nil
	}
	nights, err := backup.In(tx).NightsSince(seq)
	if err != nil {
		return false, err
	}
	taken := last - seq - nights
	if taken <= 0 || taken > mostOwnLines {
		return taken != 0, nil
	}
	lines, err := tx.OperatorLog(0, int(taken))
	own := slices.DeleteFunc(lines, func(line outbox.OperatorAction) bool { return line.Seq <= seq || !isOfBackups(line) })
	return int64(len(own)) < taken, err
}
