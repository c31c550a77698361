package listimport

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

// usualHeap is how far the heap may grow during an import. With SQLite and the program's own pages, the process then stays
// under 200 MB.
const usualHeap = 96 << 20

// neededLimit is the soft limit of memory under which the heap may grow to usualHeap, or else by a fifth of what is in
// use. With less room the collector would run without a pause, and the CPU time would grow with the square of the list.
func neededLimit() int64 {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
	}
	metrics.Read(samples)
	bytes := func(i int) int64 { return int64(samples[i].Value.Uint64()) }
	live := bytes(0)
	overhead := bytes(1) - bytes(2) - bytes(3) - bytes(4) // stacks, the runtime's own, and the gaps between objects
	return overhead + max(usualHeap, live+live/5)
}

// limiting is held while an import has the process's limit, so that each gives back the one that it has found.
var limiting sync.Mutex

// MakeRoom is LimitMemory for a server on a small box, whose own limit is too low for a long list. It leaves a higher limit
// alone.
func MakeRoom() (restore func()) {
	if debug.SetMemoryLimit(-1) >= neededLimit() {
		return func() {}
	}
	return LimitMemory()
}

// LimitMemory keeps the process's soft limit of memory just above what an import needs, until the returned function is
// called. Without a limit, Go takes three times what is in use. One that the operator has set stays. Of two imports at
// once, the first sets the limit for both.
func LimitMemory() (restore func()) {
	if os.Getenv("GOMEMLIMIT") != "" || !limiting.TryLock() {
		return func() {}
	}
	before := debug.SetMemoryLimit(neededLimit())
	stop := make(chan struct{})
	var following sync.WaitGroup
	following.Go(func() {
		ticker := time.NewTicker(100 * time.Millisecond)
		defer ticker.Stop()
		for {
			select {
			case <-ticker.C:
				debug.SetMemoryLimit(neededLimit())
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
