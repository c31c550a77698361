package outbox

import (
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"comanda/store/db"
)

// ClockStep is the least change of the wall clock that due times follow. A smaller one is the drift of a disciplined
// clock.
const ClockStep = 2 * time.Second

const (
	sqlClock    = `SELECT boot, offset_ms FROM clock WHERE id = 1`
	sqlSetClock = `UPDATE clock SET boot = $1, offset_ms = $2 WHERE id = 1`
)

// clockChange compares the clocks with those that the waits in the file last followed. It is zero on a machine without a
// boot clock.
type clockChange struct {
	boot    string
	offset  int64 // the wall clock minus the boot clock, in milliseconds
	newBoot bool  // the file has the offset of another boot, from which no step can be told
	step    int64 // by how much the wall clock was set, in milliseconds; 0 for less than ClockStep
}

// storedClock is the row of the table clock.
type storedClock struct {
	boot   string
	offset int64
}

func (tx *Tx) storedClock() (c storedClock, err error) {
	_, err = tx.sql.Find(sqlClock, nil, &c.boot, &c.offset)
	return c, err
}

func (tx *Tx) compareClock() (clockChange, error) {
	boot, offset := tx.sql.ClockOffset()
	if boot == "" {
		return clockChange{}, nil
	}
	stored, err := tx.storedClock()
	return stored.compare(boot, offset), err
}

func (stored storedClock) compare(boot string, offset int64) clockChange {
	if boot == "" {
		return clockChange{}
	}
	change := clockChange{boot: boot, offset: offset, newBoot: stored.boot != boot}
	step := offset - stored.offset
	if !change.newBoot && max(step, -step) >= ClockStep.Milliseconds() {
		change.step = step
	}
	return change
}

// Shifts the end of backoffs by the clock's step. Due times more than 24 h ahead are left alone, since they
// count as due already. Due tickets stay due. The beginning of a target's outage, pause or hold moves too, so that it keeps its age,
// unless it lies after the old clock's present ($3): an earlier boot's clock wrote that one.
const (
	sqlStepTickets = `UPDATE outbox SET due_at = max(1, due_at + $1) WHERE ` + isBackoff + ` AND due_at <= $2`
	sqlStepTargets = `UPDATE targets SET
	probe_at   = CASE WHEN probe_at   BETWEEN 1 AND $2 THEN max(1, probe_at + $1)   ELSE probe_at   END,
	hold_until = CASE WHEN hold_until BETWEEN 1 AND $2 THEN max(1, hold_until + $1) ELSE hold_until END,
	held_since    = CASE WHEN held_since    BETWEEN 1 AND $3 THEN max(1, held_since + $1)    ELSE held_since    END,
	offline_since = CASE WHEN offline_since BETWEEN 1 AND $3 THEN max(1, offline_since + $1) ELSE offline_since END,
	paused_at     = CASE WHEN paused_at     BETWEEN 1 AND $3 THEN max(1, paused_at + $1)     ELSE paused_at     END
	WHERE probe_at > 0 OR hold_until > 0 OR held_since > 0 OR offline_since IS NOT NULL OR paused_at IS NOT NULL`
)

// FollowClock shifts due times after the wall clock was set, so that each wait keeps its length. It notes that in the
// operator log: rows before that line carry the old clock's times.
func FollowClock(tx *Tx) error {
	change, err := tx.compareClock()
	if err != nil {
		return err
	}
	step := change.step
	if step == 0 && !change.newBoot {
		return nil
	}
	if _, err := tx.sql.Exec(sqlSetClock, change.boot, change.offset); err != nil {
		return err
	}
	if step == 0 {
		return nil
	}
	longest := tx.now - step + LongestWait.Milliseconds()
	if err := tx.stepTickets(step, longest); err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlStepTargets, step, longest, tx.now-step+ClockStep.Milliseconds()); err != nil {
		return err
	}
	if err := tx.db.runs.ClockSet(tx, step); err != nil {
		return err
	}
	if err := tx.hooks.ClockSet(step, change.boot); err != nil {
		return err
	}
	detail := stepText(step) + "; times up to here were written before that"
	return LogSaying(tx, ClockWho, "clock set", "", detail, Says("clock_set", "step_ms", fmt.Sprint(step)))
}

// Until is the time in milliseconds until a stored due time, which may not have followed a step of the clock yet.
func Until(tx *Tx, due int64) (int64, error) {
	change, err := tx.compareClock()
	return due + change.step - tx.now, err
}

// Since is the age of a time in milliseconds. One in the future was written by a wrong clock of an earlier boot, and
// counts as old as it is far.
func Since(tx *Tx, at int64) int64 { return max(tx.now-at, at-tx.now) }

// EndOfWait is the time at which a wait that begins now ends. It follows the clock first, or a step since the last claim
// would be added to this wait too.
func EndOfWait(tx *Tx, ms int64) (int64, error) {
	wait := max(0, min(ms, LongestWait.Milliseconds()))
	return tx.now + wait, FollowClock(tx)
}

const (
	sqlWaiting    = `SELECT id FROM ` + inBackoff
	sqlStepTicket = sqlStepTickets + ` AND id = $3`
)

// stepTickets shifts the tickets' due times. One by one, it leaves out the tickets that take no write.
func (tx *Tx) stepTickets(step, longest int64) error {
	if !tx.oneByOne {
		_, err := tx.sql.Exec(sqlStepTickets, step, longest)
		return err
	}
	ids, err := db.Collect(tx.sql, sqlWaiting, nil, db.ScanID)
	if err != nil {
		return err
	}
	return tx.forTickets(tx.unskipped(ids), "", func(one []int64) error {
		_, err := tx.sql.Exec(sqlStepTicket, step, longest, one[0])
		return err
	})
}

// ClockWho is the author of the clock's lines in the operator log.
const ClockWho = "clock"

func stepText(ms int64) string {
	d := time.Duration(max(ms, -ms)) * time.Millisecond
	way := "forward"
	if ms < 0 {
		way = "back"
	}
	if days := ms / 86_400_000; days > 2 || days < -2 { // a duration ends at 292 years
		return fmt.Sprintf("%s by %d days", way, max(days, -days))
	}
	return fmt.Sprintf("%s by %s", way, d.Round(time.Second))
}

// Now reads the wall clock by which the file's rows are dated.
func (d *DB) Now() time.Time { return d.opt.Now() }

// ClockSynchronised reports whether this machine's clock is kept right. It asks Options.Synchronised, or else the kernel.
// A server's clock is another machine's, so there it returns errors.ErrUnsupported.
func (d *DB) ClockSynchronised() (bool, error) {
	if d.OnServer() {
		return false, errors.ErrUnsupported
	}
	return d.synchronised()
}

// Proof says how sure the age of a send is.
type Proof int

// The proofs of an age.
const (
	AgeProven      Proof = iota // by the clock of one boot, or by a wall clock that was synchronised before and after
	AgeLikely                   // the wall clock is synchronised now and was not then, and the two lie minutes apart
	AgeAwaitsClock              // the wall clock was synchronised then, and the machine has just booted
	AgeUnproven
)

const (
	// clockSyncGrace is how long after a boot the clock may still become synchronised: a router boots slower than a box.
	clockSyncGrace = time.Hour
	// shortPowerCut bounds a likely age. A clock that was slow makes a send look older, which is safe. One that was fast
	// deceives only if the power stayed off for just as long as its error, to within this time.
	shortPowerCut = 10 * time.Minute
)

// stamp is a moment on both clocks, in milliseconds.
type stamp struct {
	boot         string
	bootMS, wall int64
	synchronised bool // the wall clock
}

// Synchronised reports whether the clock that dates the rows is known to be kept right.
func Synchronised(tx *Tx) bool {
	yes, err := tx.db.opt.Synchronised()
	if err != nil {
		return false
	}
	return yes
}

// ageOf is the time since a moment, which may lie before a power cut.
func (tx *Tx) ageOf(then stamp) (int64, Proof) {
	if age, proven := tx.ageSince(then.boot, then.bootMS); proven {
		return age, AgeProven
	}
	// Only the wall clock is left.
	boot, up := tx.boot()
	if !Synchronised(tx) {
		justBooted := boot != "" && up < clockSyncGrace.Milliseconds()
		if then.synchronised && justBooted {
			return 0, AgeAwaitsClock
		}
		return 0, AgeUnproven
	}
	age := tx.now - then.wall
	switch {
	case age < 0:
		return 0, AgeUnproven
	case then.synchronised:
		return age, AgeProven
	case age < shortPowerCut.Milliseconds():
		return age, AgeLikely
	}
	return 0, AgeUnproven
}

// ageSince is how old something is that happened at ms of boot; false when that can't be proven.
func (tx *Tx) ageSince(boot string, ms int64) (age int64, proven bool) {
	thisBoot, nowMS := tx.boot()
	sameBoot := boot != "" && boot == thisBoot
	inFuture := nowMS < ms-tx.db.AgeSlack()
	if !sameBoot || inFuture {
		return 0, false
	}
	return max(0, nowMS-ms), true
}

// thisProcess stands for the boot on a machine that can't tell it. It outlasts a DB, as a boot does.
var thisProcess = struct {
	name  string
	began time.Time
}{"process " + rand.Text(), time.Now()}

// Stopwatch reads a clock that can't be set, with the name of its origin: the machine's boot, or this process where the
// machine can't tell. The name is never "". Readings from different origins can't be compared.
func Stopwatch(tx *Tx) (from string, ms int64) {
	if boot, ms := tx.boot(); boot != "" {
		return boot, ms
	}
	return thisProcess.name, time.Since(thisProcess.began).Milliseconds()
}
