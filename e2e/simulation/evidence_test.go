//go:build integration

package simulation

import (
	"slices"
	"time"
)

// evidence is what the world has given the program to place one of its own refunds among other payouts. All times are true.
type evidence struct {
	sentAt      time.Time
	respondedAt time.Time // zero unless the response that made the refund has left whole
	dated       bool      // that response had the vendor's date of the refund
	shopReadAt  time.Time // zero unless the read before the send had a Date header by the shop's own clock
}

// rounding covers two dates in whole seconds, and the latency of the requests that brought them.
const rounding = 3 * time.Second

// kept reports whether the program could store what it learnt between two times. The walk notices a power cut a little late.
func (w *walk) kept(from, till time.Time) bool {
	return !slices.ContainsFunc(w.lapses, func(at time.Time) bool { return !at.Before(from) && at.Before(till.Add(time.Minute)) })
}

func (w *walk) respondedBefore(e evidence, other time.Time) bool {
	return !e.respondedAt.IsZero() && w.kept(e.sentAt, e.respondedAt) && other.After(e.respondedAt.Add(rounding))
}

// laterByOneClock reports whether the vendor that made the program's refund dates another payout after it.
func (w *walk) laterByOneClock(e evidence, other time.Time) bool {
	return e.dated && w.respondedBefore(e, other)
}

// placedAtShop reports whether the program can tell when it sent a refund by the shop's clock.
func (w *walk) placedAtShop(e evidence) bool {
	return !e.shopReadAt.IsZero() && w.kept(e.shopReadAt, e.sentAt)
}

// laterByHeader reports whether the shop's Date header puts one of its records after the program's refund.
func (w *walk) laterByHeader(e evidence, recorded time.Time) bool {
	return w.placedAtShop(e) && w.respondedBefore(e, recorded)
}

// mayBeBehindProxy reports whether a record's date falls into our send by the gateway's clock, or else the box's. Cash that
// was paid during the send looks the same behind a slow proxy. A record that arrives within a minute tells the two apart.
func (w *walk) mayBeBehindProxy(rec *record, ours *payout) bool {
	const unnoticedError = 15 * time.Minute
	gateway := ours.payment.gateway
	otherAhead := gateway.clock.ahead
	if !ours.dated {
		otherAhead = w.box.bias
	}
	margin := ours.respondedAt.Sub(gateway.firstTry(ours.key)) + ours.sentAt.Sub(ours.shopReadAt) + time.Minute + rounding
	if otherAhead-w.shop.clock.ahead > unnoticedError {
		margin += unnoticedError
	}
	apart := w.shop.clock.at(rec.at).Sub(ours.at.Add(otherAhead)).Abs()
	cameLate := rec.heardAt.Sub(rec.at) > time.Minute-rounding
	return cameLate && apart <= margin
}

// loseEvidence is for a restore of a backup that was made at a time.
func (o *order) loseEvidence(backedUpAt time.Time) {
	for _, r := range o.payment.payouts {
		if r.at.After(backedUpAt.Add(-readLasts)) {
			r.evidence = evidence{}
		}
	}
}
