package relay

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"comanda/relay/internal/background"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Each step of a send that reads or writes takes a set of jobs, and costs one statement for each table of the outbox. A set is
// the jobs that have reached the step while the set before it was served, so a slow request holds up another job by
// milliseconds at most. If a set fails, each of its jobs repeats the step as a set of one, and only the faulty one gets an error.

// sendsRefunds reports whether the lane's tickets have books. They read news before each send, and depend on one another.
func (l *lane) sendsRefunds() bool { return outbox.Family(l.remote.Name) == outbox.LedgerRefund }

// gathering forms the sets of one step.
type gathering struct {
	most    int             // jobs in a set
	serving background.Lock // held while a set is served
	took    time.Duration   // to serve the last set; guarded by serving

	keepsClaims bool // awaitClaims precedes every set, since a refund has four steps in sets

	mu   sync.Mutex
	next *jobSet
}

// newGathering gives a set at most half of the workers, so that the other half can send while it is written. Smaller sets
// than leastHalf would cost more in commits than that saves.
func newGathering(workers int) *gathering {
	const leastHalf = 16
	half := max(leastHalf, (workers+1)/2)
	return &gathering{serving: background.NewLock(), most: min(workers, half)}
}

// keepRefundClaimsTogether sets keepsClaims for each step of a lane that sends refunds.
func (l *lane) keepRefundClaimsTogether() {
	for _, g := range []*gathering{l.loads, l.looks, l.begins, l.results} {
		g.keepsClaims = l.sendsRefunds()
	}
}

type jobSet struct {
	jobs   []*job
	bytes  int
	joined chan struct{} // signalled by each job
	sealed chan struct{} // no further job joins it
	served chan struct{}
	err    error
}

// mostSetBytes bounds the payloads of a set that has several jobs. A larger set could not go as a draft, and would
// hold PostgreSQL's write lock across many round trips.
const mostSetBytes = 48 << 10

var errSetPanicked = errors.New("another ticket of the set has caused a panic")

// unforeseen is the othersIn of a job that can't tell when others will reach its step.
const unforeseen = time.Duration(math.MaxInt64)

// join adds a job with so many bytes to the next set, and returns that set's error. The set's first job runs serve for all.
// othersIn is how soon the other workers are likely to join.
func (g *gathering) join(j *job, bytes int, othersIn time.Duration, serve func([]*job) error) error {
	set, isFirst := g.add(j, bytes)
	if !isFirst {
		<-set.served
		return set.err
	}
	defer close(set.served)
	g.serving.Lock()
	defer g.serving.Unlock()
	g.awaitOthers(set, othersIn)
	g.seal(set)
	began := time.Now()
	set.err = serve(set.jobs)
	g.took = time.Since(began)
	return set.err
}

// longestLinger bounds what a slow request can cost the results of others.
const longestLinger = 2 * time.Millisecond

// awaitOthers lets a set grow, if that is likely to be quicker than serving a second one. Quick requests soon fill it. Of slow
// ones only those are awaited that began together.
func (g *gathering) awaitOthers(set *jobSet, othersIn time.Duration) {
	linger := min(g.took, longestLinger)
	switch {
	case othersIn < linger:
		select {
		case <-set.sealed:
		case <-time.After(linger):
		}
	case othersIn != unforeseen, g.keepsClaims:
		g.awaitClaims(set)
	}
}

// longestClaimWait bounds what a slow request can cost the other tickets of its claim, at each step.
const longestClaimWait = 10 * time.Millisecond

// awaitClaims waits until no job of a set's claims is still to come, but no longer than a second set would take. The first job of
// a claim would otherwise go alone, until every ticket has a transaction of its own.
func (g *gathering) awaitClaims(set *jobSet) {
	timeout := time.After(min(g.took, longestClaimWait))
	for !g.hasWholeClaims(set) {
		select {
		case <-set.joined:
		case <-set.sealed:
			return
		case <-timeout:
			return
		}
	}
}

func (g *gathering) hasWholeClaims(set *jobSet) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	isToCome := func(j *job) bool { return j.lastJoined.Load() != g && !j.hasEnded.Load() }
	return !slices.ContainsFunc(set.jobs, func(j *job) bool { return slices.ContainsFunc(j.ofClaim, isToCome) })
}

func (g *gathering) add(j *job, bytes int) (set *jobSet, isFirst bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.next != nil && g.next.bytes+bytes > mostSetBytes {
		g.sealNext()
	}
	if g.next == nil {
		g.next = &jobSet{joined: make(chan struct{}, 1), sealed: make(chan struct{}), served: make(chan struct{}), err: errSetPanicked}
	}
	set = g.next
	set.jobs = append(set.jobs, j)
	j.lastJoined.Store(g)
	set.bytes += bytes
	background.Ring(set.joined)
	if len(set.jobs) == g.most {
		g.sealNext()
	}
	return set, len(set.jobs) == 1
}

// seal lets no further job join a set.
func (g *gathering) seal(set *jobSet) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.next == set {
		g.sealNext()
	}
}

// sealNext closes the set that is being gathered. The caller holds mu.
func (g *gathering) sealNext() {
	close(g.next.sealed)
	g.next = nil
}

// viewInSet reads for a job, with other jobs if it can.
func (l *lane) viewInSet(g *gathering, j *job, read func(*outbox.Tx, []*job) error) error {
	view := func(jobs []*job) error {
		return l.r.opt.DB.ViewOptimistic(context.Background(), func(tx *outbox.Tx) error { return read(tx, jobs) })
	}
	err := g.join(j, 0, unforeseen, view)
	if err == nil {
		return nil
	}
	return view([]*job{j})
}

// eachOfSet calls fn for each job, up to an error. Refunds share their reads of the shop. Few other tickets have a book, so
// those of a whole set would be read in vain.
func (l *lane) eachOfSet(tx *outbox.Tx, jobs []*job, fn func(*job) error) error {
	if l.sendsRefunds() {
		return preloading(tx, jobs, fn)
	}
	return eachJob(jobs, fn)
}

func preloading(tx *outbox.Tx, jobs []*job, fn func(*job) error) error {
	return shop.In(tx).Preload(ticketsOf(jobs), func() error { return eachJob(jobs, fn) })
}

func eachJob(jobs []*job, fn func(*job) error) error {
	for _, j := range jobs {
		if err := fn(j); err != nil {
			return err
		}
	}
	return nil
}

// updateSet is update for a set. After a failover it only fails, and leaves the rest to each job's own update.
func (l *lane) updateSet(jobs []*job, fn func(*outbox.Tx) error) error {
	return l.r.opt.DB.UpdateOptimistic(context.Background(), aggregatesOf(jobs), func(tx *outbox.Tx) error {
		if anyOutlived(tx, jobs) {
			return errOutlived
		}
		return fn(tx)
	})
}

func anyOutlived(tx *outbox.Tx, jobs []*job) bool {
	return slices.ContainsFunc(jobs, func(j *job) bool { return tx.Outlived(j.claim) })
}

// mayBeWritten reports whether a transaction that has failed may be on disk all the same.
func mayBeWritten(err error) bool {
	return errors.Is(err, db.ErrUnknownOutcome) && !outbox.IsRowFault(err)
}

func aggregatesOf(jobs []*job) []string {
	all := make([]string, len(jobs))
	for i, j := range jobs {
		all[i] = j.ticket.AggregateID
	}
	return all
}

func idsOf(jobs []*job) []int64 {
	all := make([]int64, len(jobs))
	for i, j := range jobs {
		all[i] = j.ticket.ID
	}
	return all
}

func ticketsOf(jobs []*job) []outbox.Ticket {
	all := make([]outbox.Ticket, len(jobs))
	for i, j := range jobs {
		all[i] = j.ticket
	}
	return all
}
