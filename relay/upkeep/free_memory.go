package upkeep

import (
	"context"
	"os"
	"runtime/debug"
	"time"

	"comanda/store"
)

// softLimit leaves room for SQLite and the program's own pages on a box of 128 MB.
const softLimit = 64 << 20

// LimitMemory has Go collect sooner as it nears softLimit, unless GOMEMLIMIT is set. Otherwise the bodies of a rush
// would take three times their size.
func LimitMemory() {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(softLimit)
	}
}

// The timing of FreeMemory. A process is idle below idleBelow commits between two checks; the schedule alone makes a
// few.
const (
	firstIdleCheck = 3 * time.Second
	idleCheckEvery = 30 * time.Second
	idleBelow      = 50
)

// FreeMemory returns the unused heap to the system whenever the process has become idle, until ctx ends. Go by itself
// keeps the heap of a start or a rush, and collects only from 8 MB on.
func FreeMemory(ctx context.Context, db *store.DB) {
	if db.Idle(0) > 0 {
		return
	}
	timer := time.NewTimer(firstIdleCheck)
	defer timer.Stop()
	for before, freedAt := db.Commits(), int64(-1); ; timer.Reset(idleCheckEvery) {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		now, collected := db.Commits(), collections()
		if now-before < idleBelow && collected != freedAt {
			debug.FreeOSMemory()
			freedAt = collections()
		}
		before = now
	}
}

// collections counts garbage collections. While it is unchanged, the heap has not grown enough to be worth freeing.
func collections() int64 {
	var s debug.GCStats
	debug.ReadGCStats(&s)
	return s.NumGC
}
