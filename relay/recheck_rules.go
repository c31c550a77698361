package relay

import (
	"time"

	"comanda/store/shop"
)

const day = 24 * time.Hour

// recheckAges are the ages of a round at which a check is made, after its first one. Most refunds fail early, if at all.
var recheckAges = []time.Duration{6 * time.Hour, 2 * day, 7 * day, 14 * day, 24 * day}

// nextRecheckAge is the age of the check after this one. The last check of a round is made when its refunds can no longer
// fail.
func nextRecheckAge(age, canFailFor time.Duration) time.Duration {
	for _, next := range recheckAges {
		if next > age {
			return min(next, canFailFor)
		}
	}
	return min(age+shop.LongestRecheckWait, canFailFor)
}

// recheckBudget is how often in a row a check may bring no usable answer before its round is given up: for some five weeks.
const recheckBudget = 40

// waitAfterMisses is the wait before a check is tried again: 5 minutes, 15, 45 and so on, up to a day.
func waitAfterMisses(misses int64) time.Duration {
	wait := 5 * time.Minute
	for ; misses > 1 && wait < day; misses-- {
		wait *= 3
	}
	return min(wait, day)
}

// canRecheck reports whether the target can be asked about a refund. A list shows all of a payment's, and a lookup only
// ours. While ours is pending, its own ticket looks it up.
func (r Remote) canRecheck(s shop.StandingRefund) bool {
	if r.FailsWithin == 0 {
		return false
	}
	if r.canList() {
		return true
	}
	byKey := r.CanLookup && s.Outgoing.Key != ""
	byReceipt := r.CanFollow && s.Outgoing.Receipt != ""
	return !s.Pending && (byKey || byReceipt)
}

// canFailFor is how long after its last news a refund can fail at the target.
func (r Remote) canFailFor(s shop.StandingRefund) time.Duration {
	if s.Pending {
		return r.PendingFor + r.FailsWithin
	}
	return r.FailsWithin
}

// recheckGap is the least time between two checks at the target.
func (r Remote) recheckGap() time.Duration {
	const least = 500 * time.Millisecond
	if r.Rate == 0 {
		return least
	}
	return max(least, time.Duration(float64(time.Second)/r.Rate))
}
