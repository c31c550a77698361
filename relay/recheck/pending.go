package recheck

import (
	"time"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// A refund that was done can be pending again: at Stripe, when the buyer's bank sends the money back. In the book its state
// only advances, so the schedule of the checks remembers this. A round does not end while one of its refunds is pending.

// The waits between two checks of a pending refund grow from the first of these to the second.
const (
	shortestPendingWait = 6 * time.Hour
	longestPendingWait  = 7 * day
)

// findsPending reports whether a refund is pending by the responses to a check. One that was pending has not ended merely
// because the gateway shows no refund any more.
func (c check) findsPending(answers []answer) bool {
	someShown := false
	for _, got := range answers {
		if got.found == outbox.FoundPending {
			return true
		}
		someShown = someShown || got.found == outbox.Found
		for _, refund := range c.Refunds {
			state, shown := got.stateOf(refund)
			followedByTicket := refund.Pending && refund.Outgoing.Key != ""
			if state == book.Pending && !followedByTicket {
				return true
			}
			someShown = someShown || shown
		}
	}
	return c.Pending > 0 && !someShown
}

// stateOf finds a refund among the rows of a response, which may also have those of other payments.
func (got answer) stateOf(refund shop.StandingRefund) (state book.Progress, shown bool) {
	for _, row := range got.rows {
		for _, m := range row.Movements {
			sameKey := m.Key != "" && m.Key == refund.Outgoing.Key
			sameID := refund.Reference != "" && (m.GatewayID == refund.Reference || m.OwnID == refund.Reference)
			if sameKey || sameID {
				return m.State, true
			}
		}
	}
	return "", false
}

// followPending plans the next check of a pending refund, and tells a person once it has taken too long.
func (c check) followPending(tx *outbox.Tx) error {
	if c.Pending > c.pendingFor {
		const stillPending = true
		if err := shop.In(tx).AskOfRecheck(c.Recheck, stillPending); err != nil {
			return err
		}
	}
	wait := min(max(c.Pending, shortestPendingWait), longestPendingWait)
	next := c.Recheck
	next.Misses = 0
	next.Pending += wait
	return shop.In(tx).MoveRecheck(next, wait)
}
