package outbox

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"comanda/store/db/postgres"
	"comanda/store/platform"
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
const NotAdopted = "this file comes from another machine, so its relay is off. To move the database here, start once with --adopt, " +
	"or run `comanda restore --adopt` and restart; " + OldBoxOff + ". In a container, name the machine with COMANDA_MACHINE"

// UnconfirmedCopy says why a copy of a stopped file has no relay.
const UnconfirmedCopy = "this file is a copy of the one that comanda last ran on, so nothing is sent. " +
	"If it was only moved, and the original has not run since, run `comanda restore --moved`. " +
	"If it is an older copy, or you are not sure, run `comanda restore --adopt`, which treats it as a restore. Then restart comanda"

// OnHold says why a held file does nothing.
const OnHold = "this file was restored, and sends nothing and takes no orders until you confirm that the old box is off. " +
	"Confirm it in the console, or run `comanda restore --adopt` and restart; " + OldBoxOff

// noMachine is the home of a held file, which is foreign everywhere until it is adopted.
const noMachine = "held"

// Arrival is how a start has found the file.
type Arrival struct {
	Copied      bool // it is a copy that did not come through Restore, and counts as restored
	Unconfirmed bool // it is a copy of a stopped file, and only a person knows whether the original has run since
	Foreign     bool // it was last used on another machine, or is held
	Held        bool // see DB.Held
}

// NeedsAnswer reports whether the file sends nothing until a person has said what it is.
func (a Arrival) NeedsAnswer() bool { return a.Foreign || a.Unconfirmed }

// home is the row of the table home.
type home struct {
	machine string
	file    platform.Identity
	usedBy  string
	knownAt int64
}

func (tx *Tx) home() (h home, err error) {
	_, err = tx.sql.Find(SQLHome, nil, &h.machine, &h.file.Inode, &h.file.BornAt, &h.usedBy, &h.knownAt)
	return h, err
}

const (
	// SQLHome reads the machine, the file's identity and the process that used the file last.
	SQLHome   = `SELECT machine, inode, born_at, used_by, known_at FROM home`
	sqlMoveIn = `INSERT INTO home (id, machine, inode, born_at, used_by) VALUES (1, $1, $2, $3, $4)
	ON CONFLICT (id) DO UPDATE SET machine = coalesce(nullif($1, ''), home.machine), inode = $2, born_at = $3, used_by = $4, known_at = 0`
	sqlNoteCopyAge = `UPDATE home SET known_at = ` + lastKnown + ` WHERE known_at = 0`
	sqlMoveOut     = `UPDATE home SET used_by = ''`
	// SQLMarkBackup has a copy begin an epoch at its first start.
	SQLMarkBackup = `INSERT INTO home (id, used_by) VALUES (1, 'backup') ON CONFLICT (id) DO UPDATE SET used_by = 'backup'`
	sqlSetMachine = `UPDATE home SET machine = $1 WHERE machine <> $1`
	sqlNoHome     = `DELETE FROM home`
)

// MoveIn follows Arrive. It begins an epoch if the file is a copy or is adopted, and records the machine. On a file that
// NeedsAnswer and is not adopted, and on a copy whose epoch can't be written, this process claims nothing (Grounded).
func (d *DB) MoveIn(ctx context.Context, h *Holder, machine string, adopt bool) (a Arrival, err error) {
	if d.OnServer() {
		return d.moveInOnServer(ctx)
	}
	err = d.Update(ctx, func(tx *Tx) (err error) {
		a, err = tx.moveIn(h, machine, adopt)
		return err
	})
	if err != nil {
		// The write may not have come as far as reading.
		readErr := d.View(context.WithoutCancel(ctx), func(tx *Tx) (err error) {
			a, _, err = ArrivalOf(tx, machine)
			return err
		})
		d.groundUnrecorded(a, err)
		surelyOriginal := readErr == nil && !a.Copied
		d.movedIn.Store(surelyOriginal) // otherwise a clean stop would hide the copy
		return a, err
	}
	if !adopt {
		d.groundUnanswered(a)
	}
	d.movedIn.Store(true)
	if d.Damage() != nil {
		return a, nil
	}
	return a, d.WriteBack(ctx) // a copy without the -wal must show that the file was in use
}

// moveIn is the transaction of MoveIn. It returns the arrival beside a later error too.
func (tx *Tx) moveIn(h *Holder, machine string, adopt bool) (Arrival, error) {
	a, cause, err := ArrivalOf(tx, machine)
	if err != nil {
		return a, err
	}
	if a.NeedsAnswer() && adopt {
		err = tx.adopt(a, machine, "start")
	} else if cause != "" {
		_, err = BeginEpoch(tx, cause, 0, "start")
	}
	if err != nil {
		return a, err
	}
	if err := tx.watermarkOnCommit(); err != nil {
		return a, err
	}
	tx.sql.OnCommit(func() { tx.db.overwritten.Store(false) })
	switch {
	case a.Unconfirmed && !adopt: // the row still describes the original, so every start asks again, also after a crash
		return a, tx.sql.Do(sqlNoteCopyAge)
	case a.Foreign && !adopt: // the file keeps its machine, and no copy has taken over
		return a, tx.recordHome("", tx.db.Identity(), h.ID)
	}
	if err := tx.recordHome(machine, tx.db.Identity(), h.ID); err != nil {
		return a, err
	}
	return a, TakeOver(tx)
}

// recordHome keeps the recorded machine if machine is "".
func (tx *Tx) recordHome(machine string, file platform.Identity, usedBy string) error {
	return tx.sql.Do(sqlMoveIn, machine, file.Inode, file.BornAt, usedBy)
}

// groundUnanswered keeps this process from claiming tickets of a file that NeedsAnswer. Another machine's file gets only
// that question, since an adoption answers both.
func (d *DB) groundUnanswered(a Arrival) {
	switch {
	case a.Held:
		d.grounded.Store(&Grounding{Ground: GroundHeld})
	case a.Foreign:
		d.grounded.Store(&Grounding{Ground: GroundForeign})
	case a.Unconfirmed:
		d.grounded.Store(&Grounding{Ground: GroundUnconfirmedCopy})
	}
}

// groundUnrecorded keeps this process from claiming tickets of a copy whose epoch could not be written.
func (d *DB) groundUnrecorded(a Arrival, failure error) {
	if a.Held {
		d.grounded.Store(&Grounding{Ground: GroundHeld})
	} else if a.Copied || a.NeedsAnswer() {
		d.grounded.Store(&Grounding{Ground: GroundUnrecordedCopy, Err: failure})
	}
}

// ArrivalOf tells a copy from a crash. Both leave a file that says it is in use, but after a crash it is the same file,
// with a -wal or a lock file beside it. cause is that of the epoch which a start would begin, or "".
func ArrivalOf(tx *Tx, machine string) (a Arrival, cause string, err error) {
	return tx.arrivalAs(machine, tx.db.Identity())
}

func (tx *Tx) arrivalAs(machine string, file platform.Identity) (a Arrival, cause string, err error) {
	if tx.db.OnServer() {
		return a, "", nil
	}
	was, err := tx.home()
	if err != nil {
		return a, "", err
	}
	isOtherFile := file.Differs(was.file)
	switch {
	case was.usedBy == "backup":
		cause = ByRestore
	case tx.db.overwritten.Load():
		cause = ByOverwriting
	case was.usedBy == "": // its last process has stopped cleanly
	case isOtherFile:
		cause = ByHandCopy
	case tx.db.alone && !HolderLives(tx.db, was.usedBy):
		cause = ByHandCopy
	}
	held := was.machine == noMachine
	otherMachine := was.machine != "" && machine != "" && was.machine != machine
	a = Arrival{Copied: cause != "", Foreign: held || otherMachine, Held: held}
	if a.Copied || !isOtherFile {
		return a, cause, nil
	}
	// The epoch of a restore, a repair or an adoption covers everything until the next start, so it leaves nothing to ask.
	isCovered, err := tx.sql.Find(sqlEpochAwaitsStart, nil, new(int64))
	a.Unconfirmed = !isCovered
	return a, "", err
}

const sqlEpochAwaitsStart = `SELECT 1 FROM epochs WHERE caught_up_seq IS NULL AND ` + awaitsStart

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

// Adopt gives the file to a machine, in a new epoch; "" is the machine that starts it next. It also states that an
// unconfirmed copy, or the database on a server, was restored.
func (tx *Tx) Adopt(machine, who string) error {
	if tx.db.OnServer() {
		return tx.adoptRestored(who)
	}
	a, _, err := ArrivalOf(tx, machine)
	if err != nil {
		return err
	}
	if a.Unconfirmed {
		return tx.adopt(a, machine, who)
	}
	if err := tx.sql.Do(sqlSetMachine, machine); err != nil {
		return err
	}
	// The machine may be the same: a snapshot that was rolled back leaves no trace, and only the operator knows of it.
	return tx.beginAdoption(a, epochStart{cause: ByAdoption, who: who, unnoticed: true})
}

// adopt begins the epoch of a file that NeedsAnswer, and gives it to the machine.
func (tx *Tx) adopt(a Arrival, machine, who string) error {
	was, err := tx.home()
	if err != nil {
		return err
	}
	cause := ByRestore
	if a.Foreign && !a.Held {
		cause = ByAdoption
	}
	if err := tx.sql.Do(sqlSetMachine, machine); err != nil { // a machine without a name ends a hold too
		return err
	}
	return tx.beginAdoption(a, epochStart{cause: cause, knownAt: was.knownAt, who: who})
}

const sqlWasCompared = `SELECT compared = 1 FROM epochs ORDER BY id DESC LIMIT 1`

// beginAdoption keeps the comparison of a held file, since no database has run since its restore.
func (tx *Tx) beginAdoption(a Arrival, start epochStart) error {
	if a.Held {
		if _, err := tx.sql.Find(sqlWasCompared, nil, &start.isCompared); err != nil {
			return err
		}
	}
	if _, err := tx.beginEpoch(start); err != nil {
		return err
	}
	if !start.isCompared {
		return nil
	}
	return HoldDifferingTickets(tx) // the new epoch has put the rejected steps in doubt again
}

// ConfirmMove states that an unconfirmed copy has everything that its original had, so no epoch begins. It changes no
// other file, nor another machine's, and returns how it has found the file.
func (tx *Tx) ConfirmMove(machine, who string) (Arrival, error) {
	a, _, err := ArrivalOf(tx, machine)
	if err != nil {
		return a, err
	}
	if !a.Unconfirmed || a.Foreign {
		return a, nil
	}
	if err := tx.recordHome("", tx.db.Identity(), ""); err != nil {
		return a, err
	}
	return a, tx.Log(who, "move confirmed", "", "")
}

// GroundAsAtStart lets the doctor see a file that NeedsAnswer as a start would.
func GroundAsAtStart(ctx context.Context, db *DB, machine string) {
	_ = db.View(ctx, func(tx *Tx) error { // the doctor reports a file that can't be read
		a, _, err := ArrivalOf(tx, machine)
		if err != nil {
			return err
		}
		db.groundUnanswered(a)
		return nil
	})
}

// Ground is a reason for which a process claims no ticket.
type Ground int

// The grounds.
const (
	NotGrounded           Ground = iota
	GroundHeld                   // the file was restored with a hold
	GroundForeign                // it is another machine's
	GroundUnconfirmedCopy        // it is a copy of a stopped file, which may have been moved or restored
	GroundUnrecordedCopy         // it is a copy whose epoch could not be written
	GroundUnrecordedDump         // likewise, for a database that was loaded from a dump
	GroundFailover               // a failover has lost acknowledged orders
)

// Grounding is a Ground with the error behind it, if there is one.
type Grounding struct {
	Ground Ground
	Err    error
}

// String is the English sentence; "" for a process that may claim.
func (g Grounding) String() string {
	switch g.Ground {
	case GroundHeld:
		return OnHold
	case GroundForeign:
		return NotAdopted
	case GroundUnconfirmedCopy:
		return UnconfirmedCopy
	case GroundUnrecordedCopy:
		return fmt.Sprintf("this file is a copy, and that could not be recorded, so its relay is off: mend the cause and restart (%v)", g.Err)
	case GroundUnrecordedDump:
		return "this database was loaded from a dump and its epoch could not be begun, so the relay is off: mend the cause in the log, and restart comanda"
	case GroundFailover:
		return fmt.Sprint(g.Err)
	}
	return ""
}

// Grounding says why this process claims no ticket. It does not block.
func (d *DB) Grounding() Grounding {
	if FailedOver(d) {
		return Grounding{Ground: GroundFailover, Err: d.Damage()}
	}
	if g := d.grounded.Load(); g != nil {
		return *g
	}
	return Grounding{}
}

// IsGrounded reports whether there is such a reason.
func (d *DB) IsGrounded() bool { return d.Grounding().Ground != NotGrounded }

// Grounded is the sentence of Grounding.
func (d *DB) Grounded() string { return d.Grounding().String() }

// Held reports whether the file was restored with a hold, and has not been adopted. Beyond being grounded, its process
// must make no connection, change no backup and take no order.
func (d *DB) Held() bool { return d.Grounding().Ground == GroundHeld }

// Unadopted is the sentence of UnadoptedFor.
func (d *DB) Unadopted() string { return UnadoptedFor(d).String() }

// UnadoptedFor is Grounding without a failover's loss, which Damage tells.
func UnadoptedFor(db *DB) Grounding {
	if db.OnServer() && db.Damage() != nil {
		return Grounding{}
	}
	return db.Grounding()
}

// A server's tables know where they were made, so a dump that is loaded anywhere is recognised. A base backup or a disk's
// snapshot can't be told from the original, and needs Adopt.

func (tx *Tx) fromDump() (bool, error) { return tx.sql.Find(postgres.SQLRestored, nil, new(int64)) }

// noteDump is part of Open, so that a start knows of a dump even if its epoch can't be written.
func (d *DB) noteDump(ctx context.Context) error {
	return d.View(ctx, func(tx *Tx) error {
		loaded, err := tx.fromDump()
		d.overwritten.Store(loaded)
		return err
	})
}

// moveInOnServer is MoveIn for PostgreSQL. If the database was loaded from a dump it begins an epoch, and if that fails
// it keeps the relay off.
func (d *DB) moveInOnServer(ctx context.Context) (Arrival, error) {
	err := d.Update(ctx, func(tx *Tx) error {
		loaded, err := tx.fromDump() // again: of several starts, one begins the epoch
		if err != nil {
			return err
		}
		if loaded {
			if err := tx.adoptRestored("start"); err != nil {
				return err
			}
		}
		return TakeOver(tx)
	})
	a := Arrival{Copied: d.overwritten.Load()}
	if err == nil {
		return a, nil
	}
	if a.Copied {
		d.grounded.Store(&Grounding{Ground: GroundUnrecordedDump})
	}
	return a, err
}

func (tx *Tx) adoptRestored(who string) error {
	isDump, err := tx.fromDump()
	if err != nil {
		return err
	}
	if err := tx.sql.ExecAll([]string{tx.db.server().SQLAdvanceSequences(), postgres.SQLNoteRestored}); err != nil {
		return err
	}
	_, err = tx.beginEpoch(epochStart{cause: ByRestore, who: who, unnoticed: !isDump})
	return err
}
