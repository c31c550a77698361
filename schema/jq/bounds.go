package jq

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/metrics"
	"time"
)

// Bounds limit one run. Results is required; any other bound that is 0 does not apply.
type Bounds struct {
	Results int
	Time    time.Duration
	Steps   int   // instructions of jq
	Memory  int64 // bytes by which the heap of the whole process may grow meanwhile
	Output  int   // bytes of all results as JSON, roughly; it also limits their depth

	// Comparisons is how many values one instruction may compare, or work that takes as long. More is ErrTime.
	Comparisons int64
	// Collect has garbage collected before Memory counts as exceeded, so that only the run's own live values count.
	// The expression may then run several times.
	Collect bool
	// Spent has the run's instructions added to it, for a bound on several runs together. It may be nil.
	Spent *int64
}

// The errors of the bounds. No try of jq can catch them.
var (
	ErrResults = errors.New("too many results")
	ErrTime    = errors.New("too much time")
	ErrSteps   = errors.New("too many steps")
	ErrMemory  = errors.New("too much memory")
	ErrValue   = fmt.Errorf("would make a text or an array of more than %d MiB", MostValue>>20)
	ErrOutput  = errors.New("too much output")
)

// watch is the context of one run. jq asks for Done before each of its instructions, in the run's own goroutine: so a
// run needs no timer and no second goroutine, and one that takes memory ends before it has taken all. A single
// instruction can't be interrupted, so those that can make a huge value are checked before (guard.go).
type watch struct {
	context.Context
	bounds  Bounds
	steps   int
	begun   time.Time
	checked time.Duration // after begun
	heap    int64         // the fewest bytes seen
	latest  int64         // the bytes at the last check
	isLarge bool          // the heap has grown so far that a few instructions could exhaust the memory
	over    chan struct{}
	why     error
}

func newWatch(ctx context.Context, b Bounds) *watch {
	w := &watch{Context: ctx, bounds: b, begun: time.Now()}
	if b.Memory > 0 {
		w.heap = heapBytes()
	}
	return w
}

// Done is closed once a bound is passed, or soon after the caller's context has ended. Until then it is nil.
func (w *watch) Done() <-chan struct{} {
	w.steps++
	isTimeToCheck := w.steps%8 == 0 || w.isLarge
	if isTimeToCheck && w.why == nil {
		if w.why = w.check(); w.why != nil {
			w.over = make(chan struct{})
			close(w.over)
		}
	}
	return w.over
}

// Err is why Done is closed.
func (w *watch) Err() error { return w.why }

func (w *watch) check() error {
	if w.bounds.Steps > 0 && w.steps > w.bounds.Steps {
		return ErrSteps
	}
	elapsed := time.Since(w.begun) // it reads one clock, where time.Now reads two
	if elapsed-w.checked < time.Millisecond {
		return nil
	}
	w.checked = elapsed
	if err := w.Context.Err(); err != nil {
		return err
	}
	if w.bounds.Memory > 0 && w.exceedsMemory() {
		return ErrMemory
	}
	if w.bounds.Time > 0 && elapsed > w.bounds.Time {
		return ErrTime
	}
	return nil
}

func (w *watch) exceedsMemory() bool {
	most := w.bounds.Memory
	grown := w.growth()
	w.isLarge = grown > most/4
	if !w.bounds.Collect {
		return grown > most
	}
	if grown <= most+most/4 { // without this margin, a run near its bound would do little but collect
		return false
	}
	runtime.GC()
	return w.growth() > most
}

// growthWasOwn follows a run that has exceeded its memory. It reports whether most of that memory has gone with the run.
func (w *watch) growthWasOwn() bool {
	runtime.GC()
	return w.latest-heapBytes() > w.bounds.Memory*3/4
}

func (w *watch) growth() int64 {
	heap := heapBytes()
	w.latest = heap
	w.heap = min(w.heap, heap) // garbage from before the run is no allowance
	return heap - w.heap
}

func heapBytes() int64 {
	sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

// maxDepth is how deep arrays and objects of a result may lie in one another.
const maxDepth = 1_000

// size is about how many bytes a value has as JSON. It stops counting beyond most.
func size(v any, most, depth int) (n int) {
	if depth > maxDepth {
		return most + 1
	}
	switch v := v.(type) {
	case string:
		return len(v) + 2
	case []any:
		for _, item := range v {
			if n += 1 + size(item, most-n, depth+1); n > most {
				return n
			}
		}
	case map[string]any:
		for name, item := range v {
			if n += len(name) + 4 + size(item, most-n, depth+1); n > most {
				return n
			}
		}
	case fmt.Stringer: // json.Number and *big.Int
		return len(v.String())
	}
	return n + 2
}
