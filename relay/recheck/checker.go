package recheck

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"comanda/relay/internal/background"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/wake"
)

// Checker makes the checks of one relay. The store has the schedule.
type Checker struct {
	db       *store.DB
	log      *slog.Logger
	gateways []*restingGateway
	running  sync.Mutex // held during a pass; it guards the gateways' rests
}

// New returns a Checker for some gateways. It starts nothing.
func New(db *store.DB, log *slog.Logger, gateways ...Gateway) *Checker {
	k := &Checker{db: db, log: log}
	for _, g := range gateways {
		k.gateways = append(k.gateways, &restingGateway{Gateway: g})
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

// Run makes passes until ctx ends. onPanic is told of a panic.
func (k *Checker) Run(ctx context.Context, onPanic func(error)) {
	if len(k.gateways) == 0 {
		return
	}
	failedPasses := background.Failures{Log: k.log}
	do := func(ctx context.Context, cause wake.Cause) wake.Next {
		next, err := k.Pass(ctx, cause.Has(wake.Clock))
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
	k.db.Jobs().Run(ctx, wake.Job{Own: noticeRoundsWithin, Others: noticeRoundsWithin, Recover: onPanic, Do: do})
}

// Pass makes one check if one is due, and says when to come again. After the clock was set it opens a transaction in any
// case, in which the waits follow the clock.
func (k *Checker) Pass(ctx context.Context, clockWasSet bool) (wake.Next, error) {
	if len(k.gateways) == 0 || !k.running.TryLock() {
		return wake.In(busyGatewayWait), nil
	}
	defer k.running.Unlock()
	var next wake.Next
	var due bool
	err := k.db.View(ctx, func(tx *outbox.Tx) (err error) {
		next, due, err = k.outlook(tx, clockWasSet)
		return err
	})
	if err != nil {
		return next, err
	}
	if !due {
		return next, nil
	}
	var c check
	err = k.db.Update(ctx, func(tx *outbox.Tx) (err error) {
		c, err = k.take(tx)
		return err
	})
	if err != nil {
		return next, err
	}
	if c.givenUp {
		k.log.Warn("the gateway does not say whether this order's refunds still stand, and is not asked again", "order_id", c.OrderID)
	}
	if len(c.asks) == 0 {
		return wake.In(c.startsIn), nil
	}
	return wake.In(0), k.carryOut(ctx, c)
}

// outlook reports whether a check is due and some gateway takes one, or else when that may be so. It only reads.
func (k *Checker) outlook(tx *outbox.Tx, clockWasSet bool) (next wake.Next, due bool, err error) {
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

// check is a check that this relay has taken.
type check struct {
	shop.Recheck
	asks       []ask         // none if it needs no request
	canFailFor time.Duration // the age at which its round ends
	pendingFor time.Duration // how long a refund may be pending before a person is told
	startsIn   time.Duration // it is not taken yet, since its gateway rests for so long
	givenUp    bool
}

// take takes the check that is due, if there is one, and returns the requests that it needs. The check counts as missed
// from here on. So no other relay makes it meanwhile, and it is made again if this process dies.
func (k *Checker) take(tx *outbox.Tx) (c check, err error) {
	stored, due, err := shop.In(tx).DueRecheck()
	if err != nil {
		return c, err
	}
	if !due {
		return c, nil
	}
	c = k.plan(stored)
	cannotFollow := c.Pending > 0 && len(c.Refunds) > 0 && len(c.asks) == 0 // its gateway has left the settings
	budgetIsSpent := len(c.asks) > 0 && c.Misses >= Budget
	if cannotFollow || budgetIsSpent {
		return check{Recheck: stored, givenUp: true}, c.giveUp(tx)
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
			return check{}, shop.In(tx).MoveRecheck(stored, min(max(closed, shortestAside), closedGatewayWait))
		}
		if closed > 0 {
			return check{startsIn: closed}, nil
		}
	}
	c.Misses++
	return c, shop.In(tx).MoveRecheck(c.Recheck, waitAfterMisses(c.Misses))
}

// plan chooses the requests of a check. A refund whose failure a webhook would tell is asked about only at the end, in
// case that one webhook was lost.
func (k *Checker) plan(stored shop.Recheck) check {
	c := check{Recheck: stored}
	var possible []ask
	for _, refund := range stored.Refunds {
		g := k.gatewayOf(refund.Outgoing.Refs())
		if g != nil && g.canRecheck(refund) {
			possible = append(possible, ask{g, refund})
			c.canFailFor = max(c.canFailFor, g.canFailFor(refund))
			c.pendingFor = max(c.pendingFor, g.PendingFor)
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
func (k *Checker) gatewayOf(refs map[string]string) *restingGateway {
	for _, g := range k.gateways {
		if g.Knows == nil || g.Knows(refs) {
			return g
		}
	}
	return nil
}

// giveUp ends a round whose refunds may have failed unnoticed, and tells a person.
func (c check) giveUp(tx *outbox.Tx) error {
	const stillPending = false
	if err := shop.In(tx).AskOfRecheck(c.Recheck, stillPending); err != nil {
		return err
	}
	return shop.In(tx).EndRechecks(c.Recheck)
}

// advance plans the next check after one that is complete and has found nothing pending, or ends the round.
func (c check) advance(tx *outbox.Tx) error {
	next := c.Recheck
	next.Misses = 0
	switch {
	case c.canFailFor == 0:
		return shop.In(tx).EndRechecks(next)
	case c.Pending > 0: // a refund has just ended, and can fail for as long as a new one
		next.Pending = 0
		next.Age = nextAge(0, c.canFailFor)
		return shop.In(tx).MoveRecheck(next, next.Age)
	case c.Untimely: // its wait may not have passed, so it is made once more
		return shop.In(tx).MoveRecheck(next, min(c.Age, shop.LongestRecheckWait))
	case c.Age >= c.canFailFor:
		return shop.In(tx).EndRechecks(next)
	}
	next.Age = nextAge(c.Age, c.canFailFor)
	return shop.In(tx).MoveRecheck(next, next.Age-c.Age)
}

// carryOut makes a check's requests, and books what they bring. The check stays a miss unless each got a usable answer.
func (k *Checker) carryOut(ctx context.Context, c check) error {
	var answers []answer
	complete := true
	for i, a := range c.asks {
		if i > 0 {
			if err := wake.Sleep(ctx, a.gateway.gap()); err != nil {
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
	return k.db.Update(ctx, func(tx *outbox.Tx) error {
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
