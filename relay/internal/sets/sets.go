// Package sets lets the jobs that reach one step of a send together share its transaction.
//
// A set costs one statement for each table of the outbox, and a lone ticket is a set of one. A set is the jobs that have reached
// the step while the set before it was served, so a slow request holds up another job by milliseconds at most. If a set fails,
// each of its jobs repeats the step alone, and only the faulty one gets an error.
package sets

import (
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"comanda/relay/internal/background"
)

// Batcher forms the sets of one step.
type Batcher[T joiner] struct {
	most    int             // jobs in a set
	serving background.Lock // held while a set is served
	took    time.Duration   // to serve the last set; guarded by serving

	keepsClaims bool // awaitClaims precedes every set, since a refund has four steps in sets

	mu   sync.Mutex
	next *jobSet[T]
}

// New gives a set at most half of the workers, so that the other half can send while it is written. Smaller sets
// than leastHalf would cost more in commits than that saves.
func New[T joiner](workers int, keepsClaims bool) *Batcher[T] {
	const leastHalf = 16
	half := max(leastHalf, (workers+1)/2)
	return &Batcher[T]{keepsClaims: keepsClaims, serving: background.NewLock(), most: min(workers, half)}
}

type jobSet[T joiner] struct {
	jobs   []T
	bytes  int
	joined chan struct{} // signalled by each job
	sealed chan struct{} // no further job joins it
	served chan struct{}
	err    error
}

// MostSetBytes bounds the payloads of a set that has several jobs. A larger set could not be an optimistic transaction, and would
// hold PostgreSQL's write lock across many round trips.
const MostSetBytes = 48 << 10

var errSetPanicked = errors.New("another ticket of the set has caused a panic")

// Unforeseen is the othersIn of a job that can't tell when others will reach its step.
const Unforeseen = time.Duration(math.MaxInt64)

// Join adds a job with so many bytes to the next set, and returns that set's error. The set's first job runs serve for all.
// othersIn is how soon the other workers are likely to join.
func (b *Batcher[T]) Join(j T, bytes int, othersIn time.Duration, serve func([]T) error) error {
	set, isFirst := b.add(j, bytes)
	if !isFirst {
		<-set.served
		return set.err
	}
	defer close(set.served)
	b.serving.Lock()
	defer b.serving.Unlock()
	b.awaitOthers(set, othersIn)
	b.seal(set)
	began := time.Now()
	set.err = serve(set.jobs)
	b.took = time.Since(began)
	return set.err
}

// longestLinger bounds what a slow request can cost the results of others.
const longestLinger = 2 * time.Millisecond

// awaitOthers lets a set grow, if that is likely to be quicker than serving a second one. Quick requests soon fill it. Of slow
// ones only those are awaited that began together.
func (b *Batcher[T]) awaitOthers(set *jobSet[T], othersIn time.Duration) {
	linger := min(b.took, longestLinger)
	switch {
	case othersIn < linger:
		select {
		case <-set.sealed:
		case <-time.After(linger):
		}
	case othersIn != Unforeseen, b.keepsClaims:
		b.awaitClaims(set)
	}
}

// These bound what a slow request can cost the other tickets of its claim, at each step. A claim that must be kept together is
// awaited for longer, since its parts would each pay for every step from then on.
const (
	longestClaimWait = 10 * time.Millisecond
	longestKeptWait  = 50 * time.Millisecond
)

// awaitClaims waits until no job of a set's claims is still to come, but no longer than a second set would take. The first job of
// a claim would otherwise go alone, until every ticket has a transaction of its own.
func (b *Batcher[T]) awaitClaims(set *jobSet[T]) {
	wait := min(b.took, longestClaimWait)
	if b.keepsClaims {
		wait = min(2*b.took, longestKeptWait)
	}
	timeout := time.After(wait)
	for !b.hasWholeClaims(set) {
		select {
		case <-set.joined:
		case <-set.sealed:
			return
		case <-timeout:
			return
		}
	}
}

func (b *Batcher[T]) hasWholeClaims(set *jobSet[T]) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	isToCome := func(m *Member) bool { return m.lastJoined.Load() != b && !m.hasEnded.Load() }
	return !slices.ContainsFunc(set.jobs, func(j T) bool { return slices.ContainsFunc(j.inSets().ofClaim, isToCome) })
}

func (b *Batcher[T]) add(j T, bytes int) (set *jobSet[T], isFirst bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next != nil && b.next.bytes+bytes > MostSetBytes {
		b.sealNext()
	}
	if b.next == nil {
		b.next = &jobSet[T]{joined: make(chan struct{}, 1), sealed: make(chan struct{}), served: make(chan struct{}), err: errSetPanicked}
	}
	set = b.next
	set.jobs = append(set.jobs, j)
	j.inSets().lastJoined.Store(b)
	set.bytes += bytes
	background.Ring(set.joined)
	if len(set.jobs) == b.most {
		b.sealNext()
	}
	return set, len(set.jobs) == 1
}

// seal lets no further job join a set.
func (b *Batcher[T]) seal(set *jobSet[T]) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next == set {
		b.sealNext()
	}
}

// sealNext closes the set that is being formed. The caller holds mu.
func (b *Batcher[T]) sealNext() {
	close(b.next.sealed)
	b.next = nil
}

// Member is embedded by a job. The jobs of one claim wait for each other: see awaitClaims.
type Member struct {
	ofClaim    []*Member
	lastJoined atomic.Value // a *Batcher
	hasEnded   atomic.Bool
}

type joiner interface{ inSets() *Member }

func (m *Member) inSets() *Member { return m }

// LeaveSets says that the job will join no further set.
func (m *Member) LeaveSets() { m.hasEnded.Store(true) }

// KeepTogether notes that some jobs are of one claim.
func KeepTogether[T joiner](jobs []T) {
	all := make([]*Member, len(jobs))
	for i, j := range jobs {
		all[i] = j.inSets()
		all[i].ofClaim = all
	}
}
