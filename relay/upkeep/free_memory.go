package upkeep

import (
	"context"
	"os"
	"runtime/debug"
	"time"

	"comanda/store"
	"comanda/store/wake"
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

// The timing of FreeMemory. A process is idle below idleBelow commits between two checks.
const (
	firstIdleCheck = 3 * time.Second
	idleCheckAfter = 30 * time.Second // a commit
	idleBelow      = 50
)

// FreeMemory returns the unused heap to the system whenever the process has become idle, until ctx ends. Go by itself
// keeps the heap of a start or a rush, and collects only from 8 MB on. With store.Options.Idle it returns at once.
func FreeMemory(ctx context.Context, db *store.DB) {
	if db.Options().Idle > 0 {
		return
	}
	before, freedAt := db.Commits(), int64(-1)
	db.Jobs().Run(ctx, wake.Job{After: firstIdleCheck, Own: idleCheckAfter, Do: func(context.Context, wake.Cause) wake.Next {
		commits := db.Commits() - before
		if before += commits; commits >= idleBelow {
			return wake.In(idleCheckAfter)
		}
		if collections() != freedAt {
			debug.FreeOSMemory()
			freedAt = collections()
		}
		return wake.Asleep()
	}})
}

// collections counts garbage collections. While it is unchanged, the heap has not grown enough to be worth freeing.
func collections() int64 {
	var s debug.GCStats
	debug.ReadGCStats(&s)
	return s.NumGC
}
