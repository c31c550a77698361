package relay

import (
	"context"
	"slices"
	"sync"
	"time"

	"comanda/relay/internal/background"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/wake"
)

// rechecker asks the gateways again about refunds that count, since those can still fail. The store has the schedule.
//
// It gives way to sends. It takes no worker and no turn of a target's pace, and begins a check only while the target's
// lane is idle. A check that fails never makes a target offline or paused.
type rechecker struct {
	r        *Runner
	gateways []*recheckedGateway
	running  sync.Mutex // held during a pass; it guards the gateways' rests
}

// recheckedGateway is a target of refunds.
type recheckedGateway struct {
	*lane
	restsUntil time.Time // no check begins before
	outages    int64     // checks in a row that it has not answered
}

func newRechecker(r *Runner) *rechecker {
	k := &rechecker{r: r}
	for _, l := range r.lanes {
		if outbox.Family(l.remote.Name) == outbox.LedgerRefund {
			k.gateways = append(k.gateways, &recheckedGateway{lane: l})
		}
	}
	return k
}

const (
	// noticeRoundsWithin is how soon after a commit the schedule is read. A round's first check waits longer than that.
	noticeRoundsWithin = time.Minute
	// busyGatewayWait is how soon a gateway is tried again whose lane was sending.
	busyGatewayWait = 2 * time.Second
	// A check whose gateway takes none is put aside, so that the checks of other gateways go on. That costs a write, so it
	// is for shortestAside at least, and for closedGatewayWait at most.
	shortestAside     = time.Minute
	closedGatewayWait = 15 * time.Minute
)

// run makes passes until ctx ends. fell is told of a panic.
func (k *rechecker) run(ctx context.Context, fell func(error)) {
	if len(k.gateways) == 0 {
		return
	}
	failedPasses := background.Failures{Log: k.r.opt.Log}
	do := func(ctx context.Context, why wake.Cause) wake.Next {
		next, err := k.pass(ctx, why.Has(wake.Clock))
		if ctx.Err() != nil {
			return wake.End()
		}
		if err != nil {
			failedPasses.Failed(err)
			return wake.Pause(noticeRoundsWithin)
		}
		failedPasses.Passed()
		return next
	}
	k.r.opt.DB.Jobs().Run(ctx, wake.Job{Own: noticeRoundsWithin, Others: noticeRoundsWithin, Recover: fell, Do: do})
}

// pass makes one check if one is due, and says when to come again. After the clock was set it opens a transaction in any
// case, in which the waits follow the clock.
func (k *rechecker) pass(ctx context.Context, clockWasSet bool) (wake.Next, error) {
	if len(k.gateways) == 0 || !k.running.TryLock() {
		return wake.In(busyGatewayWait), nil
	}
	defer k.running.Unlock()
	var next wake.Next
	var due bool
	err := k.r.opt.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		next, due, err = k.outlook(tx, clockWasSet)
		return err
	})
	if err != nil {
		return next, err
	}
	if !due {
		return next, nil
	}
	var c recheck
	err = k.r.opt.DB.Update(ctx, func(tx *outbox.Tx) (err error) {
		c, err = k.take(tx)
		return err
	})
	if err != nil {
		return next, err
	}
	if c.givenUp {
		k.r.opt.Log.Warn("the gateway does not say whether this order's refunds still stand, and is not asked again", "order_id", c.OrderID)
	}
	if len(c.asks) == 0 {
		return wake.In(c.startsIn), nil
	}
	return wake.In(0), k.carryOut(ctx, c)
}

// outlook reports whether a check is due and some gateway takes one, or else when that may be so. It only reads.
func (k *rechecker) outlook(tx *outbox.Tx, clockWasSet bool) (next wake.Next, due bool, err error) {
	wait, planned, err := shop.In(tx).NextRecheckIn()
	if err != nil {
		return next, false, err
	}
	if !planned {
		return wake.Asleep(), false, nil
	}
	if clockWasSet {
		return next, true, nil
	}
	if wait > 0 {
		return wake.In(wait), false, nil
	}
	soonest := shop.LongestRecheckWait
	for _, g := range k.gateways {
		closed, err := g.closedFor(tx)
		if err != nil {
			return next, false, err
		}
		soonest = min(soonest, closed)
	}
	return wake.In(soonest), soonest == 0, nil
}

// closedFor is how long the gateway takes no check, or 0. A pause ends by a commit, which wakes the rechecker.
func (g *recheckedGateway) closedFor(tx *outbox.Tx) (time.Duration, error) {
	allPaused, err := tx.Paused()
	if err != nil {
		return 0, err
	}
	target, err := tx.Target(g.remote.Name)
	if err != nil {
		return 0, err
	}
	if allPaused || target.Paused != nil { // not even as a probe: a wrong credential may lock an account
		return time.Hour, nil
	}
	tickets, err := tx.Outlook(g.scope(), g.r.targetOf)
	if err != nil {
		return 0, err
	}
	if tickets.Halted != outbox.NotHalted {
		return max(tickets.NextIn, closedGatewayWait), nil
	}
	sending := tickets.Due || len(g.workers) > 0
	rateIsSpent := g.pace.next() > 0
	if sending || rateIsSpent {
		return busyGatewayWait, nil
	}
	return max(0, time.Until(g.restsUntil)), nil
}

// recheck is a check that this relay has taken.
type recheck struct {
	shop.Recheck
	asks       []ask         // none if it needs no request
	canFailFor time.Duration // the age at which its round ends
	pendingFor time.Duration // how long a refund may be pending before a person is told
	startsIn   time.Duration // it is not taken yet, since its gateway rests for so long
	givenUp    bool
}

// take takes the check that is due, if there is one, and returns the requests that it needs. The check counts as missed
// from here on. So no other relay makes it meanwhile, and it is made again if this process dies.
func (k *rechecker) take(tx *outbox.Tx) (c recheck, err error) {
	stored, due, err := shop.In(tx).DueRecheck()
	if err != nil {
		return c, err
	}
	if !due {
		return c, nil
	}
	c = k.plan(stored)
	cannotFollow := c.Pending > 0 && len(c.Refunds) > 0 && len(c.asks) == 0 // its gateway has left the settings
	budgetIsSpent := len(c.asks) > 0 && c.Misses >= recheckBudget
	if cannotFollow || budgetIsSpent {
		return recheck{Recheck: stored, givenUp: true}, c.giveUp(tx)
	}
	if len(c.asks) == 0 {
		return c, c.advance(tx)
	}
	for _, a := range c.asks {
		closed, err := a.gateway.closedFor(tx)
		if err != nil {
			return c, err
		}
		if closed >= busyGatewayWait {
			return recheck{}, shop.In(tx).MoveRecheck(stored, min(max(closed, shortestAside), closedGatewayWait))
		}
		if closed > 0 {
			return recheck{startsIn: closed}, nil
		}
	}
	c.Misses++
	return c, shop.In(tx).MoveRecheck(c.Recheck, waitAfterMisses(c.Misses))
}

// plan chooses the requests of a check. A refund whose failure a webhook would tell is asked about only at the end, in
// case that one webhook was lost.
func (k *rechecker) plan(stored shop.Recheck) recheck {
	c := recheck{Recheck: stored}
	var possible []ask
	for _, refund := range stored.Refunds {
		g := k.gatewayOf(refund.Outgoing.Refs())
		if g != nil && g.remote.canRecheck(refund) {
			possible = append(possible, ask{g, refund})
			c.canFailFor = max(c.canFailFor, g.remote.canFailFor(refund))
			c.pendingFor = max(c.pendingFor, g.remote.PendingFor)
		}
	}
	for _, a := range possible {
		needed := !a.refund.Announced || c.Age >= c.canFailFor || c.Pending > 0
		if needed && !slices.ContainsFunc(c.asks, a.sharesList) {
			c.asks = append(c.asks, a)
		}
	}
	return c
}

// gatewayOf returns the gateway that has the payment with these ids, or nil.
func (k *rechecker) gatewayOf(refs map[string]string) *recheckedGateway {
	for _, g := range k.gateways {
		if g.remote.Knows == nil || g.remote.Knows(refs) {
			return g
		}
	}
	return nil
}

// giveUp ends a round whose refunds may have failed unnoticed, and tells a person.
func (c recheck) giveUp(tx *outbox.Tx) error {
	const stillPending = false
	if err := shop.In(tx).AskOfRecheck(c.Recheck, stillPending); err != nil {
		return err
	}
	return shop.In(tx).EndRechecks(c.Recheck)
}

// advance plans the next check after one that is complete and has found nothing pending, or ends the round.
func (c recheck) advance(tx *outbox.Tx) error {
	next := c.Recheck
	next.Misses = 0
	switch {
	case c.canFailFor == 0:
		return shop.In(tx).EndRechecks(next)
	case c.Pending > 0: // a refund has just ended, and can fail for as long as a new one
		next.Pending = 0
		next.Age = nextRecheckAge(0, c.canFailFor)
		return shop.In(tx).MoveRecheck(next, next.Age)
	case c.Untimely: // its wait may not have passed, so it is made once more
		return shop.In(tx).MoveRecheck(next, min(c.Age, shop.LongestRecheckWait))
	case c.Age >= c.canFailFor:
		return shop.In(tx).EndRechecks(next)
	}
	next.Age = nextRecheckAge(c.Age, c.canFailFor)
	return shop.In(tx).MoveRecheck(next, next.Age-c.Age)
}

// carryOut makes a check's requests, and books what they bring. The check stays a miss unless each got a usable answer.
func (k *rechecker) carryOut(ctx context.Context, c recheck) error {
	var answers []answer
	complete := true
	for i, a := range c.asks {
		if i > 0 {
			if err := wake.Sleep(ctx, a.gateway.remote.recheckGap()); err != nil {
				return ctx.Err()
			}
		}
		got := a.request(ctx)
		a.gateway.rest(got)
		answers = append(answers, got)
		if got.incomplete {
			complete = false
			a.warn(ctx, c.Misses, got)
			break
		}
	}
	return k.r.opt.DB.Update(ctx, func(tx *outbox.Tx) error {
		for i, got := range answers {
			if err := c.asks[i].book(tx, got); err != nil {
				return err
			}
		}
		if !complete {
			return nil
		}
		if c.findsPending(answers) {
			return c.followPending(tx)
		}
		return c.advance(tx)
	})
}

// rest has the gateway rest after a request. If it is away, the checks of all its orders wait, for a minute at first and an
// hour at most, or for as long as it asks.
func (g *recheckedGateway) rest(got answer) {
	wait := g.remote.recheckGap()
	if got.away {
		g.outages++
		backoff := min(time.Minute<<min(g.outages-1, 6), time.Hour)
		wait = max(wait, backoff, got.retryAfter)
	} else {
		g.outages = 0
	}
	g.restsUntil = time.Now().Add(wait)
}
