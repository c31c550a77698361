// Package seats limits how many tickets of a lane are under way: each holds a worker, or a slot of the prefetch queue.
package seats

// Seat is a job's place in its lane. The zero value holds a worker, as a ticket does that was claimed for one.
type Seat struct {
	holds  holding
	queued *queued // nil unless it was prefetched, and may still be in the queue
}

type holding int

const (
	aWorker holding = iota
	aSpareSlot
	nothing // it has not taken a worker yet, or has passed its own on
)

// Empty returns the seat of a job that has no worker yet.
func Empty() Seat { return Seat{holds: nothing} }

// HasWorker reports whether the job holds a worker.
func (s *Seat) HasWorker() bool { return s.holds == aWorker }

// IsQueued reports whether the job was prefetched, and has not left the queue.
func (s *Seat) IsQueued() bool { return s.queued != nil }

// TryTake gives an empty seat a worker if one is free.
func (s *Seat) TryTake(from Workers) bool {
	if !from.TryTake() {
		return false
	}
	s.holds = aWorker
	return true
}

// PassTo gives the job's worker to the next job, so that the lane need not find it one.
func (s *Seat) PassTo(next *Seat) {
	s.holds = nothing
	next.holds = aWorker
}
