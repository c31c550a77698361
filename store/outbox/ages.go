package outbox

import (
	"crypto/rand"
	"time"
)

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
	// clockPatience is how long after a boot the clock may still become synchronised: a router boots slower than a box.
	clockPatience = time.Hour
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
		justBooted := boot != "" && up < clockPatience.Milliseconds()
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
