package outbox

import (
	"os"
	"slices"

	"comanda/store/db"
	"comanda/store/platform"
)

// WhyRowLost is the cause of a ticket that a repair has left to a person.
var WhyRowLost = NewReason("the file was repaired, and a part of this ticket was lost: ask its target whether it happened. If it did not, do it by hand and settle it", CauseRowLost)

// Acknowledged is the last sequence number that the closed file at path is known to have committed, by the lock files of dead
// processes and by its watermark. It is 0 if there is no such evidence.
func Acknowledged(path string) int64 {
	all := append([]int64{0}, platform.Watermarks(path)...)
	for _, name := range LocksBeside(path) {
		seq, _ := witnessIn(name)
		all = append(all, seq)
	}
	return slices.Max(all)
}

// BeginRepaired begins the epoch of a repaired file that may have lost rows, and returns how many tickets it has put in doubt.
// The lost rows may be of any age, so no ticket is repeated on the strength of a service's memory of its key.
func BeginRepaired(tx *Tx, ofMoney bool, who string) (doubted int, err error) {
	if err := tx.sql.ExecAll([]string{sqlMoveOut, sqlNoProcesses}); err != nil {
		return 0, err
	}
	cause := ByRepair
	if ofMoney {
		cause = ByRepairOfMoney
	}
	return tx.beginEpoch(epochStart{cause: cause, who: who, unbounded: true})
}

// LoginLost is the action of LogLoginLost. The other lines about users and tokens have no codes, so it is read beside them.
const LoginLost = "repair lost the login"

const (
	// UnnamedSubject is the subject of the lines of NoteUnnamedOrders.
	UnnamedSubject = "lost orders"
	// FromUnnamedOrders selects those lines, by operator_log_subject.
	FromUnnamedOrders = ` FROM operator_log AS mark WHERE mark.subject = '` + UnnamedSubject + `' AND mark.act = '` + string(LogOrdersUnnamed) + `'`
)

// NoteUnnamedOrders records that orders may be lost whose ids nothing tells. Any later order without a time may be one of them.
func NoteUnnamedOrders(tx *Tx, who string) error {
	return LogAs(tx, who, LogOrdersUnnamed, UnnamedSubject, "")
}

// LogEach writes one line about each subject, however often the list has it.
func LogEach(tx *Tx, who string, code ActionCode, subjects []string) error {
	distinct := slices.Compact(slices.Sorted(slices.Values(subjects)))
	for some := range slices.Chunk(distinct, db.RowsAtOnce) {
		lines := make([][2]string, len(some))
		for i, subject := range some {
			lines[i][0] = subject
		}
		if err := LogAll(tx, who, code, lines); err != nil {
			return err
		}
	}
	return nil
}

// AcceptIncomplete notes that a repaired file goes on with so many incomplete orders.
func AcceptIncomplete(tx *Tx, lost int64) error {
	_, err := tx.sql.Exec(sqlAcceptLoss, lost)
	return err
}

// CarryHome keeps a repaired file that has lost nothing from passing for a copy of the damaged file at path. If that file was
// a copy itself, so is this one.
func CarryHome(tx *Tx, path string) error {
	was, err := tx.home()
	if err != nil {
		return err
	}
	wal, err := os.Stat(path + "-wal")
	hasWAL := err == nil && wal.Size() > 0
	hasCrashed := hasWAL || len(LocksBeside(path)) > 0
	wasCopiedInUse := was.usedBy != "" && !hasCrashed
	if was.usedBy == "backup" || wasCopiedInUse || platform.IdentityOf(path).Differs(was.file) {
		return nil
	}
	// The birth time waits for the next start, since Windows gives a renamed file that of the file whose name it takes.
	return tx.recordHome("", platform.Identity{Inode: tx.db.Identity().Inode}, "")
}
