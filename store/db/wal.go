package db

import (
	"context"
	"fmt"
	"time"
)

// SQLite appends each commit to the -wal and restarts it only when no reader uses it. With overlapping reads and
// steady commits that moment never comes. So from walLong on, every process shortens its reads and the writer keeps
// trying to empty the -wal. From walFull on, commits wait too: once the -wal is copied into the file, new reads use
// the file alone and the -wal can be emptied (TestWALStaysShort).
const (
	walPages     = 3000                   // pages in the -wal at which a commit checkpoints
	walLong      = 24 << 20               // bytes at which the writer tries to empty it
	walFull      = 48 << 20               // bytes at which commits wait
	walHurry     = time.Second            // how long a read may last meanwhile
	walTry       = 100 * time.Millisecond // pause between tries, and the longest wait of one, which holds the write lock
	walPatience  = 12 * time.Second       // how long commits wait: more than two reads of 5 s in another process
	walFirstRest = 30 * time.Second       // pause after commits waited in vain; doubles each time
	walLastRest  = 10 * time.Minute       // the longest such pause: an endless reader must not stop the orders
)

const walWhy = " while the -wal had to be emptied"

// walKeeper is the writer's part in keeping the -wal short. Only the writer uses it.
type walKeeper struct {
	db     *DB
	long   bool          // it was due at the last look
	held   bool          // and commits must wait
	full   time.Time     // since when commits wait; zero if they don't
	rest   time.Time     // no try before this time
	waited time.Time     // when the last try began that waited for readers
	pause  time.Duration // length of the last rest
}

// look decides what the next turn does about the -wal.
func (k *walKeeper) look() {
	k.long = k.due()
	k.held = k.long && k.holdsUp()
}

// due reports whether the -wal should be emptied. It is false during a check or a copy of the whole file, which
// can't be cut short.
func (k *walKeeper) due() bool {
	if !k.db.WALReaches(walLong) {
		k.full, k.pause = time.Time{}, 0 // another process may have restarted it
		return false
	}
	return !time.Now().Before(k.rest) && !k.db.reads.endless() && !k.db.beingCopied()
}

// holdsUp reports whether commits must wait until the -wal is empty.
func (k *walKeeper) holdsUp() bool {
	if !k.db.WALReaches(walFull) {
		return false
	}
	if k.full.IsZero() {
		k.full = time.Now()
	}
	return true
}

// empty tries once. A reader in another process can make it fail. Only one try in walHurry waits for readers:
// Litestream ends its read only once it has the write lock, which a waiting try holds.
func (k *walKeeper) empty() {
	k.db.reads.hurry(walHurry, walWhy)
	var wait time.Duration
	if time.Since(k.waited) >= walHurry {
		wait, k.waited = walTry, time.Now()
	}
	switch {
	case k.db.emptyWAL(wait):
		k.full, k.pause = time.Time{}, 0
	case !k.full.IsZero() && time.Since(k.full) > walPatience:
		k.pause = min(max(2*k.pause, walFirstRest), walLastRest)
		k.full, k.rest = time.Time{}, time.Now().Add(k.pause)
	}
}

// emptyWAL checkpoints the whole -wal and reports whether it is empty.
func (db *DB) emptyWAL(wait time.Duration) bool {
	if db.CheckPath() != nil { // the open -wal may not belong to the files at the path
		return false
	}
	defer db.activity.enter(Idle)
	db.activity.enter(Syncing)
	db.writerWaits(wait)
	defer db.writerWaits(0)
	return checkpoint(context.Background(), db.writer.sql, sqlEmptyWAL) == nil
}

// writerWaits sets SQLite's busy timeout on the writer's connection. It is normally 0, because begin polls by itself.
func (db *DB) writerWaits(d time.Duration) {
	_, _ = db.writer.sql.ExecContext(context.Background(), fmt.Sprintf(`PRAGMA busy_timeout = %d`, d.Milliseconds()))
}
