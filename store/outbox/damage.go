package outbox

import (
	"context"
	"fmt"
	"os"
	"slices"

	"comanda/store/db"
	"comanda/store/platform"
)

// DamageKind says why a database is marked as damaged.
type DamageKind int

// The kinds.
const (
	NoDamage         DamageKind = iota
	UnexaminedDamage            // it was marked by another process, or before a check of this one
	BrokenPages                 // it needs a repair or a restore
	MissingChanges              // its pages are whole, so the loss can be accepted
)

// verdict is the result of this process's last check that found damage.
type verdict struct {
	kind DamageKind
	mark string // the damage as it was marked then; another mark is another process's finding
}

func (d *DB) noteVerdict(kind DamageKind) {
	if damage := d.Damage(); damage != nil {
		d.verdict.Store(&verdict{kind: kind, mark: damage.Error()})
	}
}

// DamageOf tells what DB.Damage is about, as far as this process has checked that. It reads no page.
func DamageOf(db *DB) DamageKind {
	damage := db.Damage()
	if damage == nil {
		return NoDamage
	}
	last := db.verdict.Load()
	if last == nil || last.mark != damage.Error() {
		return UnexaminedDamage
	}
	return last.kind
}

const (
	// SQLLosses reads how many acknowledged changes are missing, and how many lost rows an operator has accepted.
	SQLLosses      = `SELECT missing, accepted FROM losses`
	sqlNoteMissing = `INSERT INTO losses (id, missing) VALUES (1, $1) ON CONFLICT (id) DO UPDATE SET missing = max(losses.missing, $1)`
	sqlAcceptLoss  = `INSERT INTO losses (id, missing, accepted) VALUES (1, 0, $1) ON CONFLICT (id) DO UPDATE SET missing = 0, accepted = $1`
)

// JudgeDamage marks the file as damaged or whole, after a check that has found these broken pages and so many lost rows.
func JudgeDamage(ctx context.Context, database *DB, pages string, lost int64) error {
	if pages != "" {
		database.MarkDamaged("the file is damaged (" + pages + ") and takes no orders: " + db.WayOut)
		database.noteVerdict(BrokenPages)
		return nil
	}
	var missing, accepted int64
	err := database.View(ctx, func(tx *Tx) error {
		_, err := tx.sql.Find(SQLLosses, nil, &missing, &accepted)
		return err
	})
	if err != nil {
		return fmt.Errorf("read the known losses: %w", err)
	}
	unnoted := MissingCommits(ctx, database, UnreadWitnessLines(database))
	if n := max(missing, unnoted, lost-accepted); n > 0 {
		database.markLoss(n)
		database.noteVerdict(MissingChanges)
		return nil
	}
	return database.MarkWhole()
}

func (d *DB) markLoss(n int64) {
	if d.OnServer() {
		d.MarkDamaged(fmt.Sprintf("the database is damaged and takes no orders: at least %d acknowledged changes are missing, so an order that is sent again "+
			"could be carried out twice. Restore it (see `comanda help postgres`), or ask the gateway and the warehouse what they did and run `comanda doctor --accept-loss`", n))
		return
	}
	d.MarkDamaged(fmt.Sprintf("the file is damaged and takes no orders: at least %d acknowledged changes are missing, so an order that is sent again "+
		"could be carried out twice. Stop comanda and put the right file back or run `comanda repair` (see `comanda help file`), or ask the gateway and the warehouse what they did and run `comanda doctor --accept-loss`", n))
}

// AcceptLost notes that an operator has accepted the missing commits and so many lost rows, begins an epoch, and marks the
// file as whole.
func AcceptLost(ctx context.Context, db *DB, lost int64, who string) error {
	lines := db.lockWitnessLines()
	unnoted := MissingCommits(ctx, db, lines)
	err := db.Update(ctx, func(tx *Tx) error {
		var missing, accepted int64
		if _, err := tx.sql.Find(SQLLosses, nil, &missing, &accepted); err != nil {
			return err
		}
		if _, err := tx.sql.Exec(sqlAcceptLoss, lost); err != nil {
			return err
		}
		// A failover has begun its own epoch, and has lost only the newest commits. Other losses may be of any age.
		ofFailover := FailedOver(db) && missing == 0 && lost <= accepted
		if err := AcceptFailover(tx, who); err != nil {
			return err
		}
		if _, err := tx.beginEpoch(epochStart{cause: ByLoss, who: who, continues: ofFailover, unbounded: !ofFailover}); err != nil {
			return err
		}
		changes := max(missing, unnoted)
		detail := fmt.Sprintf("%d acknowledged changes are missing, %d orders are incomplete", changes, lost)
		return LogSaying(tx, who, "loss accepted", "", detail, Says("changes_missing", "changes", fmt.Sprint(changes), "orders", fmt.Sprint(lost)))
	})
	db.unlockWitnessLines(lines, err == nil)
	if err != nil {
		return fmt.Errorf("accept the loss: %w", err)
	}
	return db.MarkWhole()
}

// ReasonRowLost is the cause of a ticket that a repair has left to a person.
var ReasonRowLost = NewReason("the file was repaired, and a part of this ticket was lost: ask its service whether it happened. If it did not, do it by hand and settle it", CauseRowLost)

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
