package relay

import "context"

// workers limits how many tickets a lane has claimed and not yet settled. It is a counting channel: its capacity is
// the target's concurrency, its length the number of busy workers.
type workers chan struct{}

// take waits for a free worker. It returns false if ctx ends first.
func (w workers) take(ctx context.Context) bool {
	if w.tryTake() {
		return true
	}
	select {
	case w <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// tryTake takes a worker if one is free.
func (w workers) tryTake() bool {
	select {
	case w <- struct{}{}:
		return true
	default:
		return false
	}
}

// takeAll waits for every worker to finish and keeps them. Two callers would block each other for ever.
func (w workers) takeAll() {
	for range cap(w) {
		w <- struct{}{}
	}
}

// free gives n workers back.
func (w workers) free(n int) {
	for range n {
		<-w
	}
}
