package relay

import (
	"math"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

const (
	// reservedMemory is for everything but plans.
	reservedMemory = 128 << 20
	// leastPlanMemory is for a box that has little more than reservedMemory.
	leastPlanMemory = 32 << 20
)

// planMemory is the memory budget of a plan: half of what the process may use beyond its ordinary needs. The other half is
// for garbage, and for the smaller plans that run meanwhile.
func planMemory() int64 {
	limit := uint64(math.MaxInt) // a 32-bit program can address no more
	for _, source := range []memlimit.Provider{memlimit.FromSystem, memlimit.FromCgroup, dataLimit} {
		bytes, err := source()
		if err != nil { // this system has no such limit
			continue
		}
		limit = min(limit, bytes)
	}
	return max(leastPlanMemory, (int64(limit)-reservedMemory)/2)
}
