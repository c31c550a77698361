package outbox

import (
	"context"
	"database/sql"
	"slices"
	"strings"
	"time"

	"comanda/store/db"
	"comanda/store/platform"
)

const (
	sqlNoProcesses = `DELETE FROM processes`
	sqlNewHome     = `INSERT OR REPLACE INTO home (id, machine) VALUES (1, $1)`
)

// BeginRestored begins the epoch of a private copy that is about to replace the file. madeAt is the time in its manifest,
// or nil. foreign means that the copy is another machine's, and was not adopted. The comparison follows, and may call MarkNotCompared.
func BeginRestored(tx *Tx, madeAt *time.Time, machine string, adopt bool, who string) (foreign bool, err error) {
	a, cause, err := tx.arrivalAs(machine, platform.Identity{Inode: -1}) // no file has this inode
	if err != nil {
		return false, err
	}
	var knownAt int64
	if madeAt != nil {
		knownAt = madeAt.UnixMilli()
	}
	if madeAt != nil || cause == "" {
		cause = ByRestore
	}
	if adopt {
		if _, err := tx.sql.Exec(sqlNewHome, machine); err != nil {
			return false, err
		}
	}
	if err := tx.sql.ExecAll([]string{sqlMoveOut, sqlNoProcesses}); err != nil {
		return false, err
	}
	_, err = tx.beginEpoch(epochStart{cause: cause, knownAt: knownAt, who: who, isCompared: true})
	return a.Foreign && !adopt, err
}

// A restored file gets its identity at its first start.
const sqlHomeOfReplaced = `SELECT coalesce(max(used_by), '') = 'backup', coalesce(max(inode), 0), coalesce(max(born_at), 0),
	EXISTS (SELECT 1 FROM epochs WHERE id > 0 AND ` + awaitsStart + `), (SELECT value FROM sequence) FROM home`

// IsCopyAt reports whether the file at path is not the one that comanda last ran on there. conn reads that file, or its upgraded copy.
func IsCopyAt(ctx context.Context, conn *sql.Conn, path string) (bool, error) {
	watermarks := platform.Watermarks(path)
	var isBackup, isJustRestored bool
	var started platform.Identity
	var seq int64
	err := conn.QueryRowContext(ctx, sqlHomeOfReplaced).Scan(&isBackup, &started.Inode, &started.BornAt, &isJustRestored, &seq)
	isOverwritten := platform.IsWatermarkRestored(path) || slices.ContainsFunc(watermarks, func(mark int64) bool { return mark > seq })
	isElsewhere := !isJustRestored && platform.IdentityOf(path).Differs(started)
	return isBackup || isOverwritten || isElsewhere, err
}

const sqlMarkNotCompared = `UPDATE epochs SET compared = 0 WHERE id = (SELECT max(id) FROM epochs)`

// MarkNotCompared says that no replaced file has told what the runs have done in the latest epoch's gap.
func MarkNotCompared(tx *Tx) error {
	if err := tx.sql.Do(sqlMarkNotCompared); err != nil {
		return err
	}
	return tx.db.runs.GapChanged(tx)
}

// Hold keeps a private copy from working on any machine until it is adopted. See DB.Held.
func (tx *Tx) Hold() error {
	_, err := tx.sql.Exec(sqlNewHome, noMachine)
	return err
}

// IsHeld reads the hold from the file.
func IsHeld(tx *Tx) (bool, error) {
	a, _, err := ArrivalOf(tx, "")
	return a.Held, err
}

// LacksSettings reports whether the file was restored, and no start since has had an address for each real target.
func (tx *Tx) LacksSettings() (bool, error) {
	lines, err := tx.ActsOf("restore", LogSettingsMissing, LogSettingsComplete)
	return len(lines) > 0 && lines[len(lines)-1].Code == LogSettingsMissing, err
}

// StartedWithoutSettings reports whether a process's settings seem to be lost: the database LacksSettings, or it has real targets
// and the process has none, as with a forgotten --config. Such a process must not remove the rules and schedules, since the
// tickets that those would have added meanwhile can't be made up for.
func StartedWithoutSettings(tx *Tx, hasTargets bool) (bool, error) {
	lacks, err := tx.LacksSettings()
	if err != nil {
		return false, err
	}
	if lacks || hasTargets {
		return lacks, nil
	}
	known, err := tx.Targets()
	return len(MissingAddresses(known, nil)) > 0, err
}

const sqlJustRestored = `SELECT 1 FROM epochs WHERE cause <> '` + ByAdoption + `' AND ` + awaitsStart + ` UNION ALL SELECT 1 FROM home WHERE used_by = 'backup'`

// MayLackSettings reports whether a start goes on without the address of a real target. That holds from a restore until the
// first start with all addresses: the settings may have been lost with the box, and the console is where they are typed again.
func (tx *Tx) MayLackSettings() (bool, error) {
	lacks, err := tx.LacksSettings()
	if err != nil {
		return false, err
	}
	if lacks {
		return true, nil
	}
	return tx.sql.Find(sqlJustRestored, nil, new(int64))
}

// noteSettings logs a change of LacksSettings.
func (tx *Tx) noteSettings(missing []string, who string) error {
	lacked, err := tx.LacksSettings()
	if err != nil {
		return err
	}
	lacks := len(missing) > 0
	switch {
	case lacks && !lacked:
		return LogAs(tx, who, LogSettingsMissing, "restore", strings.Join(missing, ", "))
	case lacked && !lacks:
		return LogAs(tx, who, LogSettingsComplete, "restore", "")
	}
	return nil
}

// CountInDoubt is how many unfinished tickets go to real targets. A new epoch gives each a presumed send.
func CountInDoubt(tx *Tx) (int, error) {
	tickets, err := db.Collect(tx.sql, sqlUnfinishedReal, []any{tx.now}, db.ScanID)
	return len(tickets), err
}
