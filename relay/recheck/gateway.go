package recheck

import (
	"context"
	"log/slog"
	"time"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// Gateway is a target of refunds. Its settings are documented in config.Remote.
type Gateway struct {
	Name                    string
	Rate                    float64
	FailsWithin, PendingFor time.Duration
	CanLookup, CanFollow    bool
	Knows                   func(refs map[string]string) bool // nil for a gateway that has every payment

	// List is nil if the gateway can't list a payment's refunds. Both requests end at the gateway's timeout.
	List   func(context.Context, outbox.Outgoing) shop.Listing
	Lookup func(context.Context, outbox.Outgoing) outbox.Finding

	Tickets func(*outbox.Tx) (outbox.Outlook, error) // of the gateway's lane
	IsBusy  func() bool                              // the lane is sending, or has spent its rate
	Redact  func(text string) string                 // takes the gateway's secrets out of a text
	Log     *slog.Logger
}

type restingGateway struct {
	Gateway
	restsUntil time.Time // no check begins before
	outages    int64     // checks in a row that it has not answered
}

// closedFor is how long the gateway takes no check, or 0. A pause ends by a commit, which wakes the Checker.
func (g *restingGateway) closedFor(tx *outbox.Tx) (time.Duration, error) {
	allPaused, err := tx.Paused()
	if err != nil {
		return 0, err
	}
	target, err := tx.Target(g.Name)
	if err != nil {
		return 0, err
	}
	if allPaused || target.Paused != nil { // not even as a probe: a wrong credential may lock an account
		return time.Hour, nil
	}
	tickets, err := g.Tickets(tx)
	if err != nil {
		return 0, err
	}
	if tickets.Halted != outbox.NotHalted {
		return max(tickets.NextIn, closedGatewayWait), nil
	}
	if tickets.Due || g.IsBusy() {
		return busyGatewayWait, nil
	}
	return max(0, time.Until(g.restsUntil)), nil
}

// rest has the gateway rest after a request. If it is away, the checks of all its orders wait, for a minute at first and an
// hour at most, or for as long as it asks.
func (g *restingGateway) rest(got answer) {
	wait := g.gap()
	if got.away {
		g.outages++
		backoff := min(time.Minute<<min(g.outages-1, 6), time.Hour)
		wait = max(wait, backoff, got.retryAfter)
	} else {
		g.outages = 0
	}
	g.restsUntil = time.Now().Add(wait)
}
