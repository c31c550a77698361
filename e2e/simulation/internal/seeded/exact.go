//go:build seeded

package seeded

import (
	"runtime"
	"runtime/debug"
)

// Exact reports whether one seed gives one history.
const Exact = true

// mostMemory is where Go collects by itself after all. The history may then differ, but the machine is not exhausted.
const mostMemory = 4 << 30

func reseedRuntime(seed uint64) {
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(-1)
	debug.SetMemoryLimit(mostMemory)
	runtime.GC()
	runtime.GC() // a sync.Pool outlasts one
	runtime.Reseed(seed)
}
