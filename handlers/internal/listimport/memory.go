package listimport

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

// usualLimit is the soft limit of memory during an import. With SQLite and the program's own pages, the process then stays
// under 200 MB.
const usualLimit = 128 << 20

// limitFor leaves the collector a fifth of the live heap to work with. With less it would run without a pause, and the CPU
// time would grow with the square of the list.
func limitFor(live int64) int64 {
	const runtimesOwn = 10 << 20
	return max(usualLimit, live+live/5+runtimesOwn)
}

// limiting is held while an import has the process's limit, so that each gives back the one that it has found.
var limiting sync.Mutex

// LimitMemory keeps the process's soft limit of memory just above what an import needs, until the returned function is
// called. A server's own limit is too low for a long list, and without one Go takes three times what is in use. A limit
// that the operator has set stays. Of two imports at once, the first sets the limit for both.
func LimitMemory() (restore func()) {
	if os.Getenv("GOMEMLIMIT") != "" || !limiting.TryLock() {
		return func() {}
	}
	limit := limitFor(liveHeap())
	before := debug.SetMemoryLimit(limit)
	stop := make(chan struct{})
	var following sync.WaitGroup
	following.Go(func() {
		ticker := time.NewTicker(20 * time.Millisecond)
		defer ticker.Stop()
		for {
			select {
			case <-ticker.C:
				if needed := limitFor(liveHeap()); needed != limit { // setting it stops the world
					limit = needed
					debug.SetMemoryLimit(limit)
				}
			case <-stop:
				return
			}
		}
	})
	return func() {
		close(stop)
		following.Wait()
		debug.SetMemoryLimit(before)
		limiting.Unlock()
	}
}

// liveHeap is what the last collection has found in use.
func liveHeap() int64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}
