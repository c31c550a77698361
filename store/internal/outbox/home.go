package outbox

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"comanda/store/internal/platform"
)

// Machine identifies this machine by the given name, or else by the system's id; "" if there is neither. It is a hash,
// since machine-id(5) asks that the id be kept private.
func Machine(name string) string {
	if name == "" {
		name = platform.MachineID()
	}
	if name == "" {
		return ""
	}
	return fmt.Sprintf("%.16x", sha256.Sum256([]byte("comanda machine "+name)))
}

// OldBoxOff is the warning that goes with an adoption.
const OldBoxOff = "the old box must stay off: two boxes with copies of one file would both send its refunds"

// NotAdopted says why a file from another machine has no relay.
const NotAdopted = "this file comes from another machine, so its relay is off. To move the shop here, start once with --adopt, " +
	"or run `comanda restore --adopt` and restart; " + OldBoxOff + ". In a container, name the machine with COMANDA_MACHINE"

// OnHold says why a held file does nothing.
const OnHold = "this file was restored, and sends nothing and takes no orders until you confirm that the old box is off. " +
	"Confirm it in the console, or run `comanda restore --adopt` and restart; " + OldBoxOff

// noMachine is the home of a held file, which is foreign everywhere until it is adopted.
const noMachine = "held"

// Arrival is how a start has found the file.
type Arrival struct {
	Copied  bool // it is a copy that did not come through Restore
	Foreign bool // it was last used on another machine, or is held
	Held    bool // see DB.Held
}

const (
	// SQLHome reads the machine, the inode and the process that used the file last.
	SQLHome    = `SELECT machine, inode, used_by FROM home`
	sqlMoveIn  = `INSERT INTO home (id, machine, inode, used_by) VALUES (1, $1, $2, $3) ON CONFLICT (id) DO UPDATE SET machine = coalesce(nullif($1, ''), home.machine), inode = $2, used_by = $3`
	sqlMoveOut = `UPDATE home SET used_by = ''`
	// SQLMarkBackup has a copy begin an epoch at its first start.
	SQLMarkBackup = `INSERT INTO home (id, used_by) VALUES (1, 'backup') ON CONFLICT (id) DO UPDATE SET used_by = 'backup'`
	sqlSetMachine = `UPDATE home SET machine = $1 WHERE machine <> $1`
	sqlNoHome     = `DELETE FROM home`
)

// MoveIn follows Arrive. It begins an epoch if the file is a copy or is adopted, and records the machine. On another
// machine's file that is not adopted, and on a copy whose epoch can't be written, this process claims nothing (Grounded).
func (db *DB) MoveIn(ctx context.Context, h *Holder, machine string, adopt bool) (a Arrival, err error) {
	if db.OnServer() {
		return db.moveInOnServer(ctx)
	}
	inode := db.Inode()
	err = db.Update(ctx, func(tx *Tx) (err error) {
		a, err = tx.moveIn(h, machine, inode, adopt)
		return err
	})
	if err != nil {
		// The write may not have come as far as reading.
		readErr := db.View(context.WithoutCancel(ctx), func(tx *Tx) (err error) {
			a, _, err = ArrivalOf(tx, machine, inode)
			return err
		})
		db.groundUnrecorded(a, err)
		surelyOriginal := readErr == nil && !a.Copied
		db.movedIn.Store(surelyOriginal) // otherwise a clean stop would hide the copy
		return a, err
	}
	if !adopt {
		db.groundForeign(a)
	}
	db.movedIn.Store(true)
	if db.Damage() != nil {
		return a, nil
	}
	return a, db.WriteBack(ctx) // a copy without the -wal must show that the file was in use
}

// moveIn is the transaction of MoveIn. It returns the arrival beside a later error too.
func (tx *Tx) moveIn(h *Holder, machine string, inode int64, adopt bool) (Arrival, error) {
	a, cause, err := ArrivalOf(tx, machine, inode)
	if err != nil {
		return a, err
	}
	if a.Foreign && adopt {
		cause = ByAdoption
		if a.Held {
			cause = ByRestore
		}
		if _, err := tx.sql.Exec(sqlSetMachine, machine); err != nil { // a machine without a name ends a hold too
			return a, err
		}
	}
	if cause != "" {
		if _, err := BeginEpoch(tx, cause, 0, "start"); err != nil {
			return a, err
		}
	}
	if err := tx.watermarkOnCommit(); err != nil {
		return a, err
	}
	tx.sql.OnCommit(func() { tx.db.overwritten.Store(false) })
	if a.Foreign && !adopt { // the file keeps its machine, and no copy has taken over
		_, err := tx.sql.Exec(sqlMoveIn, "", inode, h.ID)
		return a, err
	}
	if _, err := tx.sql.Exec(sqlMoveIn, machine, inode, h.ID); err != nil {
		return a, err
	}
	return a, TakeOver(tx)
}

// groundForeign keeps this process from claiming tickets of a file that is held, or is another machine's.
func (db *DB) groundForeign(a Arrival) {
	if a.Held {
		db.grounded.Store(&Grounding{Ground: GroundHeld})
	} else if a.Foreign {
		db.grounded.Store(&Grounding{Ground: GroundForeign})
	}
}

// groundUnrecorded keeps this process from claiming tickets of a copy whose epoch could not be written.
func (db *DB) groundUnrecorded(a Arrival, failure error) {
	if a.Held {
		db.grounded.Store(&Grounding{Ground: GroundHeld})
	} else if a.Copied || a.Foreign {
		db.grounded.Store(&Grounding{Ground: GroundUnrecordedCopy, Err: failure})
	}
}

// ArrivalOf tells a copy from a crash. Both leave a file that says it is in use, but after a crash it is the same file,
// with a -wal or a lock file beside it.
func ArrivalOf(tx *Tx, machine string, inode int64) (a Arrival, cause string, err error) {
	if tx.db.OnServer() {
		return a, "", nil
	}
	var was, usedBy string
	var wasInode int64
	if _, err := tx.sql.Find(SQLHome, nil, &was, &wasInode, &usedBy); err != nil {
		return a, "", err
	}
	otherInode := inode != 0 && wasInode != 0 && inode != wasInode
	switch {
	case usedBy == "backup":
		cause = ByRestore
	case tx.db.overwritten.Load():
		cause = ByOverwriting
	case usedBy == "": // its last process has stopped cleanly
	case otherInode:
		cause = ByHandCopy
	case tx.db.alone && !HolderLives(tx.db, usedBy):
		cause = ByHandCopy
	}
	held := was == noMachine
	otherMachine := was != "" && machine != "" && was != machine
	return Arrival{Copied: cause != "", Foreign: held || otherMachine, Held: held}, cause, nil
}

// moveOut notes the clean stop of the last process.
func (tx *Tx) moveOut() error {
	others, err := tx.processes()
	if err != nil {
		return err
	}
	if !tx.db.movedIn.Load() { // the file may be a copy that has no epoch yet
		return nil
	}
	stillInUse := slices.ContainsFunc(others, func(p process) bool { return HolderLives(tx.db, p.holder) })
	if stillInUse {
		return nil
	}
	if _, err = tx.sql.Exec(sqlMoveOut); err != nil {
		return err
	}
	return tx.watermarkOnCommit()
}

// Adopt gives the file to a machine, in a new epoch; "" is the machine that starts it next. On a server it states that
// the database was restored.
func (tx *Tx) Adopt(machine, who string) error {
	if tx.db.OnServer() {
		return tx.adoptRestored(who)
	}
	n, err := tx.sql.Exec(sqlSetMachine, machine)
	if err != nil {
		return err
	}
	if n == 0 {
		return nil
	}
	_, err = tx.beginEpoch(epochStart{cause: ByAdoption, who: who, unnoticed: true})
	return err
}

// GroundIfForeign lets the doctor see another machine's file as a start would.
func GroundIfForeign(ctx context.Context, db *DB, machine string) {
	_ = db.View(ctx, func(tx *Tx) error { // the doctor reports a file that can't be read
		a, _, err := ArrivalOf(tx, machine, 0)
		if err != nil {
			return err
		}
		db.groundForeign(a)
		return nil
	})
}
