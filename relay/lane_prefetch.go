package relay

import (
	"context"
	"slices"
	"sync"
	"time"

	"comanda/relay/internal/background"
	"comanda/store/outbox"
)

// A worker of an at-least-once effect need not wait for the database. Its lane claims tickets and writes their attempts ahead
// of the workers, and a success gives up its worker before it is recorded. A crash then repeats more sends, which that mode
// allows.
//
// A ticket that has no worker holds a spare slot instead, whether it waits in the queue or is being recorded.

const (
	// mostPrefetched bounds the queue. The store prefetches no payload above 16 KiB, so the queue has 4 MiB of them at most.
	mostPrefetched = 256
	// largestPrefetchedBody bounds their requests, since a formula may make a large one of a small payload.
	largestPrefetchedBody = 32 << 10

	// prefetchFor is the work that the queue aims to hold, which is a few times the latency of a claim.
	prefetchFor = 50 * time.Millisecond
	// slowestPrefetched is the latency of a target above which a worker's wait for the database hardly counts.
	slowestPrefetched = 100 * time.Millisecond
	// longestQueued bounds the age of a claim's checks at its send. So a pause by another process stops the queue within it.
	longestQueued = 250 * time.Millisecond
	// sendsPerSlot is how many timely sends let the queue grow by one, after a ticket has waited for too long. If it came back
	// at its full length, an overloaded machine would give back much of what it claims.
	sendsPerSlot = 8
)

// prefetcher is a lane's queue of claimed tickets that wait for a worker.
type prefetcher struct {
	workers workers       // the lane's
	spare   workers       // has no room unless the lane may prefetch
	shrunk  chan struct{} // rings when a job has left the queue

	mu      sync.Mutex
	queue   []*job        // oldest first
	latency time.Duration // a moving average of the target's responses
	timely  int           // sends since a ticket has waited for too long, up to those for a full queue
}

// queued is a job's place in the queue.
type queued struct {
	since  time.Time
	turnAt time.Time    // of its turn of the pace
	place  chan holding // gets a worker, or the spare slot again if the queue is dropped
}

// mayPrefetch reports whether the settings of a target allow it.
func (r Remote) mayPrefetch() bool {
	// The wait in the queue is taken from a send's timeout.
	hasTimeToSpare := r.Timeout >= 10*longestQueued
	// A crash counts against the budget of each function call that it leaves in doubt, and a prefetched one was never made.
	survivesACrash := !r.inCode() || r.RetryBudget > 1
	return r.isAtLeastOnce() && r.LettersAskNothing && hasTimeToSpare && survivesACrash
}

func newPrefetcher(r Remote, own workers) *prefetcher {
	p := &prefetcher{workers: own, spare: make(workers), shrunk: make(chan struct{}, 1), latency: longestQueued, timely: sendsPerSlot * mostPrefetched}
	if r.mayPrefetch() {
		p.spare = make(workers, 2*mostPrefetched) // as many again may be waiting for their results to be written
	}
	return p
}

// observe adds a response to the average. A target must answer quickly several times before its tickets are prefetched.
func (p *prefetcher) observe(j *job, policy doubtPolicy) {
	if cap(p.spare) == 0 || outbox.IsStepKey(j.ticket.Key) {
		return
	}
	if policy != repeatAlways || len(j.next.attempt.Letter.Body) > largestPrefetchedBody {
		p.backOff()
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.latency += (min(j.answeredIn, time.Second) - p.latency) / 8
	p.timely = min(p.timely+1, sendsPerSlot*mostPrefetched)
}

// backOff ends the prefetch until the target has proved quick again.
func (p *prefetcher) backOff() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.latency = max(p.latency, longestQueued)
}

// startSlowly is backOff, after which the queue begins with one ticket for each worker.
func (p *prefetcher) startSlowly() {
	p.backOff()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timely = 0
}

// depth returns the length that the queue should have, which is 0 while nothing is prefetched, and its present length.
func (p *prefetcher) depth() (wanted, present int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.latency > slowestPrefetched {
		return 0, len(p.queue)
	}
	// Workers tend to finish together, so each has at least one ticket waiting.
	perWorker := 1 + prefetchFor/max(p.latency, time.Microsecond)
	return min(cap(p.workers)*int(perWorker), cap(p.workers)+p.timely/sendsPerSlot, mostPrefetched), len(p.queue)
}

// isActive reports whether tickets are prefetched, or some still wait.
func (p *prefetcher) isActive() bool {
	wanted, present := p.depth()
	return wanted > 0 || present > 0
}

// awaitRoom waits until half of the queue is free, so that claims are large. It returns false if nothing is prefetched.
func (p *prefetcher) awaitRoom(ctx context.Context) bool {
	for {
		wanted, present := p.depth()
		if wanted == 0 {
			return false
		}
		if present <= wanted/2 {
			return true
		}
		select {
		case <-p.shrunk:
		case <-ctx.Done():
			return false
		}
	}
}

// enqueue adds jobs that hold spare slots.
func (p *prefetcher) enqueue(jobs []*job, turnsAt time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	for _, j := range jobs {
		j.holds = aSpareSlot
		j.queued = &queued{since: now, turnAt: turnsAt, place: make(chan holding, 1)}
		p.queue = append(p.queue, j)
	}
	for len(p.queue) > 0 && p.workers.tryTake() {
		p.handToFirst()
	}
}

// freeWorker gives a worker to the oldest queued job, or else back to the lane.
func (p *prefetcher) freeWorker() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.queue) == 0 {
		p.workers.free(1)
		return
	}
	p.handToFirst()
}

// handToFirst trades a worker for the spare slot of the oldest queued job. The caller holds mu.
func (p *prefetcher) handToFirst() {
	first := p.queue[0]
	p.queue = slices.Delete(p.queue, 0, 1)
	p.spare.free(1)
	first.queued.place <- aWorker
	background.Ring(p.shrunk)
}

// drop has all queued jobs give their tickets back.
func (p *prefetcher) drop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, j := range p.queue {
		j.queued.place <- aSpareSlot
	}
	p.queue = nil
	background.Ring(p.shrunk)
}

// leave takes a job out of the queue, if it was there, and notes whether it has got a worker.
func (p *prefetcher) leave(j *job) {
	if j.queued == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if at := slices.Index(p.queue, j); at >= 0 {
		p.queue = slices.Delete(p.queue, at, at+1)
		background.Ring(p.shrunk)
	}
	select {
	case j.holds = <-j.queued.place:
	default:
	}
	j.queued = nil
}

// passWorkerOn lets a job that has only its success left to record do so without its worker, and reports whether it has.
func (p *prefetcher) passWorkerOn(j *job) bool {
	if outbox.IsStepKey(j.ticket.Key) || !p.isActive() || !p.spare.tryTake() {
		return false
	}
	j.holds = aSpareSlot
	p.freeWorker()
	return true
}

// isTooLargeToWait reports whether a prefetched job must be released before its attempt, since its formula has made a large request.
func (p *prefetcher) isTooLargeToWait(j *job) bool {
	if j.queued == nil || len(j.letter.Body) <= largestPrefetchedBody {
		return false
	}
	p.backOff()
	return true
}

// awaitWorker reports whether a job may send. A prefetched one first waits for its worker.
func (l *lane) awaitWorker(j *job) bool {
	if j.queued == nil {
		return true
	}
	since := j.queued.since
	turnAt := j.queued.turnAt
	expiry := time.NewTimer(longestQueued - time.Since(since))
	defer expiry.Stop()
	select {
	case j.holds = <-j.queued.place:
	case <-expiry.C:
	case <-j.scope.ctx.Done():
	}
	l.prefetch.leave(j)
	if time.Since(since) >= longestQueued {
		l.prefetch.startSlowly()
		return false
	}
	isStopping := j.scope.ctx.Err() != nil || l.r.closed.Load()
	if j.holds != aWorker || j.claim.Interrupted() || isStopping {
		return false
	}
	l.pace.postpone(1, turnAt)
	return true
}

// giveBack ends a prefetched job whose request has not left. Its ticket is pending again, with no doubt and no charge.
func (l *lane) giveBack(j *job) *end {
	err := l.returns.join(j, 0, unforeseen, func(jobs []*job) error {
		return l.updateSet(jobs, func(tx *outbox.Tx) error { return giveBackIn(tx, jobs) })
	})
	if err == nil {
		return &end{outcome: outcomeReleased}
	}
	err = l.write(j, func(tx *outbox.Tx) error { return giveBackIn(tx, []*job{j}) })
	return &end{outcome: outcomeReleased, err: err}
}

func giveBackIn(tx *outbox.Tx, jobs []*job) error {
	why := outbox.NewReason("it was claimed ahead of a worker, and given back unsent", outbox.CauseUnanswered, "kind", "prefetched")
	var attempts []outbox.Ended
	var tokens []string
	byToken := map[string][]int64{}
	for _, j := range jobs {
		attempts = append(attempts, outbox.Ended{ID: j.next.attempt.ID, Outcome: string(outbox.NotSent), Detail: why.Detail, Cause: why.Cause})
		token := j.claim.Token
		if byToken[token] == nil {
			tokens = append(tokens, token)
		}
		byToken[token] = append(byToken[token], j.ticket.ID)
	}
	if err := tx.EndAttempts(attempts); err != nil {
		return err
	}
	for _, token := range tokens {
		if _, err := tx.Release(token, byToken[token]); err != nil {
			return err
		}
	}
	return nil
}
