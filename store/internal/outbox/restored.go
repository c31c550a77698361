package outbox

import (
	"time"

	"comanda/store/internal/engine"
)

const (
	sqlNoProcesses = `DELETE FROM processes`
	sqlNewHome     = `INSERT OR REPLACE INTO home (id, machine) VALUES (1, $1)`
)

// BeginRestored begins the epoch of a private copy that is about to replace the file. madeAt is the time in its manifest,
// or nil. foreign means that the copy is another machine's, and was not adopted.
func BeginRestored(tx *Tx, madeAt *time.Time, machine string, adopt bool, who string) (foreign bool, err error) {
	a, cause, err := ArrivalOf(tx, machine, -1) // no file has this inode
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
	_, err = BeginEpoch(tx, cause, knownAt, who)
	return a.Foreign && !adopt, err
}

// CountInDoubt is how many unfinished tickets go to real targets. A new epoch gives each a presumed send.
func CountInDoubt(tx *Tx) (int, error) {
	tickets, err := engine.Collect(tx.sql, sqlUnfinishedReal, nil, engine.ScanID)
	return len(tickets), err
}
