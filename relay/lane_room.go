package relay

import "context"

// room is what a pass has taken for its claim. Each place comes with a turn of the pace.
type room struct {
	workers int
	spare   int // slots for prefetched tickets
}

func (r room) size() int { return r.workers + r.spare }

// holding is the place that a job has in its lane.
type holding int

const (
	aWorker holding = iota
	aSpareSlot
	neither // its worker has gone to a ticket that was claimed with its result
)

// takeRoom waits for room for at least one ticket, and takes room for at most limit. It is empty if ctx ends first.
//
// A claim without a worker is made only in a backlog. After a claim that was not full, the next ticket may be one that can't be
// prefetched.
func (l *lane) takeRoom(ctx context.Context, limit int, inBacklog bool) room {
	var r room
	if inBacklog && l.prefetch.awaitRoom(ctx) {
		r.workers = l.takeFree(l.workers, limit)
		r.spare = l.takeSpare(limit - r.workers)
	}
	if r.size() > 0 || !l.awaitFirstWorker(ctx, limit) {
		return r
	}
	r.workers = 1 + l.takeFree(l.workers, limit-1)
	r.spare = l.takeSpare(limit - r.workers)
	return r
}

// awaitFirstWorker takes one worker and its turn.
func (l *lane) awaitFirstWorker(ctx context.Context, limit int) bool {
	l.waitsForRoom.Store(true)
	defer l.waitsForRoom.Store(false)
	if limit < 1 || !l.workers.take(ctx) {
		return false
	}
	if !l.pace.await(ctx) {
		l.prefetch.freeWorker()
		return false
	}
	return true
}

// takeSpare takes the slots that the queue lacks, at most limit.
func (l *lane) takeSpare(limit int) int {
	if !l.looping.Load() { // a single pass has no use for a queue
		return 0
	}
	wanted, present := l.prefetch.depth()
	return l.takeFree(l.prefetch.spare, min(limit, wanted-present))
}

// takeFree takes as many free places as the pace allows now, at most limit.
func (l *lane) takeFree(places workers, limit int) (n int) {
	for ; n < limit && places.tryTake(); n++ {
		if l.pace.take(1) == 0 {
			places.free(1)
			return n
		}
	}
	return n
}

// freeRoom gives back the places that the first n tickets of a claim have not filled.
func (l *lane) freeRoom(r room, n int) {
	for range r.workers - n {
		l.prefetch.freeWorker()
	}
	l.prefetch.spare.free(min(r.spare, r.size()-n))
}

// freePlaceOf follows the end of a job.
func (l *lane) freePlaceOf(j *job) {
	l.prefetch.leave(j)
	switch j.holds {
	case aWorker:
		l.prefetch.freeWorker()
	case aSpareSlot:
		l.prefetch.spare.free(1)
	case neither:
	}
}
