package db

import "comanda/store/db/postgres"

// BootClock tells which boot of the machine this is and how long it has been up, in milliseconds, time
// asleep included. Two readings of one boot give an age that no wall clock can falsify. "" means that
// the machine can't tell, and no age can be proven.
type BootClock func() (boot string, ms int64)

// Boot reads this machine's clock, for timers and leases.
func (db *DB) Boot() (boot string, ms int64) { return db.opt.Boot() }

// AgeClock reads the clock that measures the ages in the database: Boot for a file, and the server's own on a server.
func (db *DB) AgeClock() (boot string, ms int64) {
	if db.opt.sharedClock {
		return db.server.Boot()
	}
	return db.opt.Boot()
}

// AgeSlack is how many milliseconds two processes' readings of AgeClock may differ. It is 0 on one machine.
func (db *DB) AgeSlack() int64 {
	if db.opt.sharedClock {
		return postgres.JumpMS
	}
	return 0
}

// moment is one reading of the wall clock and the boot clock together, in milliseconds.
type moment struct {
	wall   int64
	boot   string // "" if the two clocks could not be compared
	offset int64  // of the wall clock from the boot clock
}

// The two clocks count as read together within togetherMS. A process that was paused in between reads them again.
const (
	togetherMS       = 100
	togetherAttempts = 3
)

func (db *DB) readClocks() (m moment) {
	for range togetherAttempts {
		_, before := db.AgeClock()
		m.wall = db.opt.Now().UnixMilli()
		if boot, after := db.AgeClock(); after-before <= togetherMS {
			return moment{m.wall, boot, m.wall - after}
		}
	}
	return m
}

// ClockOffset is the wall clock minus the boot clock at Now, in milliseconds. Within one boot it changes only when the
// wall clock is set. boot is "" if the machine can't tell.
func (tx *Tx) ClockOffset() (boot string, offset int64) { return tx.now.boot, tx.now.offset }
