package relay

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"comanda/relay/internal/background"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// lane sends the tickets of one real target, so that a slow or offline target holds up no other. It claims tickets for
// free workers only, so none queues while its lease runs. lane_prefetch.go has the one exception.
type lane struct {
	url           string // the target's address in full; remote.Address is its stored form
	remote        Remote
	r             *Runner
	log           *slog.Logger
	pace          *pacer
	backoff       func(ticketID, failures int64) time.Duration
	workers       workers
	prefetch      *prefetcher
	announced     atomic.Bool   // a notification has told of a ticket for the next claim
	poke          chan struct{} // a ticket may have become due
	halted        atomic.Value  // the outbox.Halt of the last poll
	pulse         pulse         // a beat for each pass that ended well
	failedPasses  background.Failures
	soon          atomic.Int64        // time until the next ticket is due, by the last poll; 0 if unknown
	looping       atomic.Bool         // run has begun
	nap           atomic.Pointer[nap] // nil unless the lane sleeps
	foundDue      atomic.Bool         // the lookout has made the poll of this pass
	failing       atomic.Bool         // the last pass failed, and the next waits for its backoff
	waitsForRoom  atomic.Bool         // a pass waits for a worker or a turn
	inTransitions atomic.Int64        // functions that run inside a transition, or hang
	waits         waits
	looks         *gathering // of refunds, for lookAhead
	back          backOfLine
	backlog       atomic.Pointer[backlog] // nil while claims are not full
	claiming      background.Lock         // one claim at a time, so that each knows the tickets of those before it
	claims        int64                   // so far; guarded by claiming
	freedAt       time.Time               // when it last searched for void leases; guarded by claiming

	loads, begins, results *gathering
	settles, returns       *gathering // of jobs without a worker: successes, and tickets that are given back
}

func newLane(r *Runner, remote Remote) *lane {
	hasOwnWaits := remote.RetryBase != 0 || remote.RetryMax != 0
	remote = remote.withDefaults().withRetriesOf(r.opt)
	url := remote.Address
	remote.Address = outbox.Address(remote.Name, url)
	l := &lane{
		remote: remote, url: url, r: r, log: r.opt.Log.With("target", remote.Name),
		pace:    newPacer(remote),
		workers: make(workers, remote.Concurrency),
		poke:    make(chan struct{}, 1),
		pulse:   newPulse(),

		claiming: background.NewLock(),
		looks:    newGathering(remote.Concurrency),
		loads:    newGathering(remote.Concurrency),
		begins:   newGathering(remote.Concurrency),
		results:  newGathering(remote.Concurrency),
		settles:  newGathering(mostPrefetched),
		returns:  newGathering(mostPrefetched),
	}
	l.prefetch = newPrefetcher(remote, l.workers)
	if remote.mayPrefetch() { // a whole queue must get its attempts before it has waited for too long
		l.loads = newGathering(max(remote.Concurrency, mostPrefetched))
		l.begins = newGathering(max(remote.Concurrency, mostPrefetched))
	}
	l.failedPasses.Log = l.log
	l.keepRefundClaimsTogether()
	l.backoff = r.opt.backoff
	if hasOwnWaits {
		own := Options{RetryBase: remote.RetryBase, RetryMax: remote.RetryMax, SeededJitter: r.opt.SeededJitter}
		l.backoff = own.backoff
	}
	return l
}

// run makes passes until its loop ends. fell is told of a panic.
func (l *lane) run(loop *scope, fell func(error)) {
	l.pulse.beat()
	l.looping.Store(true)
	var polled time.Time
	l.r.opt.DB.Jobs().Run(loop.ctx, wake.Job{Bell: l.poke, Recover: fell, Do: func(_ context.Context, why wake.Cause) wake.Next {
		if l.nap.Load() != nil && !why.Has(wake.Rung) { // a due time or the clock, which may concern other lanes too
			background.Ring(l.r.lookout.bell)
			return wake.Asleep()
		}
		return l.round(loop, &polled)
	}})
}

// round makes one pass, and says when the next ticket or probe is due.
func (l *lane) round(loop *scope, polled *time.Time) wake.Next {
	l.pulse.rouse()
	slept := l.nap.Swap(nil)
	l.foundDue.Store(l.announced.Load() || (slept != nil && slept.due.Load()))
	l.failing.Store(false)
	started, err := l.pass(loop, l.r.opt.Batch, polled, &tallies{})
	if loop.ctx.Err() != nil {
		return wake.End()
	}
	if err != nil {
		l.endBacklog(l.backlog.Load())
		l.prefetch.drop()
		l.failedPasses.Failed(err)
		l.failing.Store(true)
		return wake.Pause(l.failedPasses.Wait())
	}
	claimsAreFull := !polled.IsZero()
	if claimsAreFull {
		l.backlog.Store(&backlog{loop: loop, polled: *polled})
	} else {
		l.endBacklog(l.backlog.Load())
	}
	l.failedPasses.Passed()
	l.pulse.beat()
	if started > 0 {
		return wake.In(0)
	}
	l.pulse.asleep.Store(true)
	l.nap.Store(&nap{})
	return background.WhenDue(time.Duration(l.soon.Load()))
}

// limit is the longest healthy time of a pass, which waits for the target's pace and for a free worker, which
// may need a lookup and a send.
func (l *lane) limit() time.Duration {
	limit := leastLimit + 2*l.remote.Timeout
	if l.remote.Rate > 0 {
		limit += time.Duration(float64(time.Second) / l.remote.Rate)
	}
	return limit
}

// pass waits for room and for the target's pace, claims at most limit tickets for that room, and starts
// them. polled is when the lane last polled: while claims come back full, once in voidEvery is enough.
func (l *lane) pass(in *scope, limit int, polled *time.Time, sum *tallies) (started int, err error) {
	ctx := in.ctx
	mustPoll := time.Since(*polled) > voidEvery
	knowsNextDue := mustPoll && !l.foundDue.Load() // only a poll that reads tells that
	if mustPoll {
		due, err := l.poll(ctx, l.scope())
		if err != nil {
			return 0, err
		}
		if !due {
			return 0, nil
		}
	}
	if err := l.resumePace(ctx); err != nil {
		return 0, err
	}
	inBacklog := !polled.IsZero()
	room := l.takeRoom(ctx, limit, inBacklog)
	if room.size() == 0 {
		return 0, ctx.Err()
	}
	var n int
	defer func() { l.freeRoom(room, n) }()
	if l.r.closed.Load() { // the runner was stopped during that wait
		return 0, nil
	}

	claim, err := l.claimBy(room, func(want outbox.ClaimRequest) (claimed, error) { return l.freeAndClaim(ctx, want) })
	n = len(claim.Tickets)
	moreMayBeDue := n >= room.size() && !claim.Probe
	if !moreMayBeDue {
		*polled = time.Time{} // so the next pass polls
	} else if mustPoll {
		*polled = time.Now()
	}
	if err != nil {
		return 0, err
	}
	if n == 0 {
		if !knowsNextDue {
			background.Ring(l.poke) // the next pass polls, to learn when a ticket is due
		}
		return 0, nil
	}
	sum.add(Tally{Claimed: n})
	l.prefetch.enqueue(claim.jobs[min(n, room.workers):], claim.turnsAt)
	l.start(in, claim, sum)
	return n, nil
}

// start runs the job of each ticket of a claim.
func (l *lane) start(in *scope, claim claimed, sum *tallies) {
	l.r.opt.Crash("relay.claimed")
	sends, cancel := l.r.graceful(in.ctx, claim.Claim)
	var left sync.WaitGroup
	for _, j := range claim.jobs {
		j.scope = in
		left.Add(1)
		in.running.Go(func() {
			defer left.Done()
			defer l.pokeAfterTicket(j)
			defer l.freePlaceOf(j)
			defer l.back.end(j)
			sum.add(l.carry(sends, j))
		})
	}
	in.running.Go(func() {
		left.Wait()
		cancel()
		l.r.watch.Drop(claim.Token)
	})
}

// pokeAfterTicket wakes this lane, since a worker is free and its ticket may be pending again, and those in which the
// next ticket of its line may wait. After a step of a run it also wakes the planner, unless a transition has seen to all that.
func (l *lane) pokeAfterTicket(j *job) {
	if outbox.IsStepKey(j.ticket.Key) {
		store.TellOfTicket(l.r.opt.DB, j.ticket.Key)
		if j.result.hasTransition {
			return
		}
		l.r.transitions.Forget(j.ticket.Key)
		l.r.planner.StepEnded()
	}
	for _, other := range l.r.lanes {
		if other == l || (other.remote.Ordered && l.remote.Ordered) {
			background.Ring(other.poke)
		}
	}
}

// poll reports whether a claim would find a ticket. It only reads.
func (l *lane) poll(ctx context.Context, scope outbox.Scope) (due bool, err error) {
	outlook, err := l.outlook(ctx, scope)
	if err != nil {
		return false, err
	}
	if outlook.Due { // should the claim find none all the same
		outlook.NextIn = background.PollAfter
	}
	l.soon.Store(int64(outlook.NextIn))
	l.logHalt(outlook.Halted)
	return outlook.Due, nil
}

// outlook reads what a claim would find, unless the lookout has just found a ticket.
func (l *lane) outlook(ctx context.Context, scope outbox.Scope) (outlook outbox.Outlook, err error) {
	if l.foundDue.Swap(false) {
		return outbox.Outlook{Due: true}, nil
	}
	err = l.r.opt.DB.ViewOptimistic(ctx, func(tx *outbox.Tx) (err error) {
		outlook, err = tx.Outlook(scope, l.r.targetOf)
		return err
	})
	return outlook, err
}

// logHalt logs once why this process has stopped sending to the target.
func (l *lane) logHalt(why outbox.Halt) {
	before, _ := l.halted.Swap(why).(outbox.Halt)
	if before == why {
		return
	}
	switch why {
	case outbox.HaltOtherAddress:
		l.log.Error("another process was started with another address for this target; this one sends nothing there any more", "address", outbox.Redact(l.remote.Name, l.remote.Address, l.remote.Address))
	case outbox.HaltNotReal:
		l.log.Error("this target was made local; its effects are simulated in this file from now on")
	}
}

// veil is a text for the log, without the secret path of the target's address.
func (l *lane) veil(text string) string { return outbox.Redact(l.remote.Name, l.url, text) }
