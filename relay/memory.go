package relay

import (
	"math"
	"os"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

const (
	// reservedMemory is for everything but plans.
	reservedMemory = 128 << 20
	// leastPlanMemory is for a box that has little more than reservedMemory.
	leastPlanMemory = 32 << 20
	// leastSoftLimit leaves room on a box of 128 MB for SQLite, for some 50 MiB of the program's own pages, and for a collector
	// that falls behind on a busy machine.
	leastSoftLimit = 44 << 20
)

// availableMemory is the lowest of the machine's memory, the cgroup's limit and `ulimit -d`.
func availableMemory() int64 {
	limit := uint64(math.MaxInt) // a 32-bit program can address no more
	for _, source := range []memlimit.Provider{memlimit.FromSystem, memlimit.FromCgroup, dataLimit} {
		bytes, err := source()
		if err != nil { // this system has no such limit
			continue
		}
		limit = min(limit, bytes)
	}
	return int64(limit)
}

// planMemory is the memory budget of a plan: half of what the process may use beyond its ordinary needs. The other half is
// for garbage, and for the smaller plans that run meanwhile.
func planMemory() int64 { return max(leastPlanMemory, (availableMemory()-reservedMemory)/2) }

// softLimit has room for the ordinary needs and for the largest plan.
func softLimit(available int64) int64 { return leastSoftLimit + max(0, available-reservedMemory)/2 }

// LimitMemory has Go collect sooner as the process nears what its machine can spare, unless GOMEMLIMIT is set. Otherwise the
// bodies of a rush would take three times their size on a small box too.
func LimitMemory() {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(softLimit(availableMemory()))
	}
}
