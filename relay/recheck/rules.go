package recheck

import (
	"time"

	"comanda/store/shop"
)

const day = 24 * time.Hour

// checkAges are the ages of a round at which a check is made, after its first one. Most refunds fail early, if at all.
var checkAges = []time.Duration{6 * time.Hour, 2 * day, 7 * day, 14 * day, 24 * day}

// nextAge is the age of the check after this one. The last check of a round is made when its refunds can no longer
// fail.
func nextAge(age, canFailFor time.Duration) time.Duration {
	for _, next := range checkAges {
		if next > age {
			return min(next, canFailFor)
		}
	}
	return min(age+shop.LongestRecheckWait, canFailFor)
}

// Budget is how often in a row a check may bring no usable answer before its round is given up: for some five weeks.
const Budget = 40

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
func (g Gateway) canRecheck(s shop.StandingRefund) bool {
	if g.FailsWithin == 0 {
		return false
	}
	if g.List != nil {
		return true
	}
	byKey := g.CanLookup && s.Outgoing.Key != ""
	byReceipt := g.CanFollow && s.Outgoing.Receipt != ""
	return !s.Pending && (byKey || byReceipt)
}

// canFailFor is how long after its last news a refund can fail at the target.
func (g Gateway) canFailFor(s shop.StandingRefund) time.Duration {
	if s.Pending {
		return g.PendingFor + g.FailsWithin
	}
	return g.FailsWithin
}

// gap is the least time between two checks at the target.
func (g Gateway) gap() time.Duration {
	const least = 500 * time.Millisecond
	if g.Rate == 0 {
		return least
	}
	return max(least, time.Duration(float64(time.Second)/g.Rate))
}
