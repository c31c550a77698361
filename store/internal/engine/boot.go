package engine

// BootClock tells which boot of the machine this is and how long it has been up, in milliseconds, time
// asleep included. Two readings of one boot give an age that no wall clock can falsify. "" means that
// the machine can't tell, and no age can be proven.
type BootClock func() (boot string, ms int64)

// Boot reads the clock that measures the ages in this file.
func (db *DB) Boot() (boot string, ms int64) { return db.opt.Boot() }

// moment is one reading of the wall clock and the boot clock together, in milliseconds.
type moment struct {
	wall   int64
	boot   string // "" if the two clocks could not be compared
	offset int64  // of the wall clock from the boot clock
}

// The two clocks count as read together within togetherMS. A process that was paused in between reads them again.
const (
	togetherMS    = 100
	togetherTries = 3
)

func (db *DB) readClocks() (m moment) {
	for range togetherTries {
		_, before := db.opt.Boot()
		m.wall = db.opt.Now().UnixMilli()
		if boot, after := db.opt.Boot(); after-before <= togetherMS {
			return moment{m.wall, boot, m.wall - after}
		}
	}
	return m
}

// ClockOffset is the wall clock minus the boot clock at Now, in milliseconds. Within one boot it changes only when the
// wall clock is set. boot is "" if the machine can't tell.
func (tx *Tx) ClockOffset() (boot string, offset int64) { return tx.now.boot, tx.now.offset }
