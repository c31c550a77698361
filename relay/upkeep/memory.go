package upkeep

import (
	"os"
	"runtime/debug"
)

// softLimit leaves room on a box of 128 MB for SQLite, for some 40 MiB of the program's own pages, and for a collector that
// falls behind on a busy machine.
const softLimit = 52 << 20

// LimitMemory has Go collect sooner as it nears softLimit, unless GOMEMLIMIT is set. Otherwise the bodies of a rush
// would take three times their size.
func LimitMemory() {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(softLimit)
	}
}
