package page

import (
	"math"
	"os"
	"runtime/debug"
	"sync"
)

// bytesToPlan is about twice the memory that a list takes while it is planned, for each byte of its file.
const bytesToPlan = 100

// memoryLimit orders the changes of the process's soft limit of memory.
var memoryLimit sync.Mutex

// MakeRoom raises the soft limit of memory by what a list needs, and returns the function that lowers it again. A server
// keeps that limit low, and above it Go collects without a pause, so the work would grow with the square of the list.
// A limit that the operator has set stays.
func MakeRoom(file *Upload) (giveBack func()) {
	room := bytesToPlan * int64(len(file.Data))
	hasLimit := debug.SetMemoryLimit(-1) < math.MaxInt64-room
	if !hasLimit || os.Getenv("GOMEMLIMIT") != "" {
		return func() {}
	}
	moveLimit(room)
	return func() { moveLimit(-room) }
}

func moveLimit(by int64) {
	memoryLimit.Lock()
	defer memoryLimit.Unlock()
	debug.SetMemoryLimit(debug.SetMemoryLimit(-1) + by)
}
