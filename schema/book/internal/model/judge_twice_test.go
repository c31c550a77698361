package model

import (
	"slices"

	"comanda/schema/book"
)

// fate is what the design says of a second payment of a return.
type fate string

const (
	mustBeTold fate = "a person must be told"

	// What remains, by the design.
	toldToNoSystem  fate = "no report of it has reached comanda"
	looksLikeCopy   fate = "its record came after our send, with a later date or none"
	datedAfter      fate = "only its late copy has come, which is dated after our answer"
	takenForShops   fate = "it looks like the refund that we had the shop make"
	awaitsAnswer    fate = "the answer to a send in doubt may yet name the gateway's refund as ours"
	paidAfterAnswer fate = "it was paid after our send was answered"
)

// eachPaidTwice calls a function for each payment by hand of a return that a refund of ours has also paid.
func (w *world) eachPaidTwice(do func(ours, byHand *payout)) {
	for _, byHand := range w.payouts {
		if byHand.isOurs() || byHand.pays == nil || !byHand.stands() || w.paidFor(byHand.pays) <= byHand.pays.amount {
			continue
		}
		var last *payout
		for _, ours := range w.payouts {
			if ours.knownAsOurs() && ours.pays == byHand.pays && ours.stands() {
				last = ours
			}
		}
		if last != nil && !w.isCountedIn(byHand, last) {
			do(last, byHand)
		}
	}
}

// isCountedIn reports whether our refund is only the rest that a payment by hand has left.
func (w *world) isCountedIn(byHand, ours *payout) bool {
	return byHand.credited && byHand.amount+ours.amount <= ours.pays.amount
}

func (w *world) judgeTwice(s *book.Statement) {
	w.eachPaidTwice(func(ours, byHand *payout) {
		due, since := w.fateOf(ours, byHand)
		if due == mustBeTold && !w.twiceWasTold(s, byHand, since) {
			w.breaks(twiceIsTold, "The customer has got %v and %v, both for %v. comanda has heard of both, and tells nobody.", ours, byHand, ours.pays)
		}
	})
}

// twiceWasTold wants a notice about the return or about that money, or one that too much has gone back.
func (w *world) twiceWasTold(s *book.Statement, byHand *payout, since int64) bool {
	return w.wasTold(s, since, func(q book.Question) bool {
		if q.Topic == book.AskTwice {
			return (q.Return != "" && w.promiseWithKey(q.Return).first == byHand.pays) || w.shows(q, byHand)
		}
		return q.Topic == book.AskOverpaid
	})
}

// fateOf says whether a second payment must be told, and since which row comanda has known of it.
func (w *world) fateOf(ours, byHand *payout) (fate, int64) {
	if byHand.madeAt > ours.answered.truly {
		return paidAfterAnswer, 0
	}
	all := toldToNoSystem
	for i := range w.told {
		t := &w.told[i]
		if !slices.Contains(t.tellsOf, byHand) {
			continue
		}
		all = w.fateByRow(ours, byHand, t)
		if all == mustBeTold {
			return all, byHand.heard
		}
	}
	return all, 0
}

func (w *world) fateByRow(ours, byHand *payout, t *told) fate {
	switch {
	case t.seq < ours.began.seq: // it can't be a copy
		return mustBeTold
	case t.teller == book.Person:
		if t.seq < ours.answered.seq || byHand.credited {
			return mustBeTold
		}
		return paidAfterAnswer
	case t.gatewayID != "":
		if t.date != 0 && t.record != nil && t.record.madeAt > ours.answered.truly {
			return datedAfter
		}
		if w.mayBeSendInDoubt(byHand) { // to tell now would be to tell of an echo that has a name
			return awaitsAnswer
		}
		if w.mayPassForShops(byHand) {
			return takenForShops
		}
		return mustBeTold
	case w.plugIn == copiesNothing:
		return mustBeTold
	case t.date != 0 && t.record.madeAt+max(0, w.shopsLead(ours))+3*second <= ours.began.truly: // both dates are rounded, and clocks drift
		return mustBeTold
	}
	return looksLikeCopy
}

// mayPassForShops reports whether a gateway's refund can be the one that we had the shop make, whose id there we lack.
func (w *world) mayPassForShops(byHand *payout) bool {
	if !w.throughShop {
		return false
	}
	return slices.ContainsFunc(w.payouts, func(ours *payout) bool {
		hasID := slices.ContainsFunc(w.told, func(t told) bool { return t.of == ours && t.gatewayID != "" })
		return ours.isOurs() && ours.amount == byHand.amount && ours.began.seq < byHand.named && !hasID
	})
}

func (w *world) mayBeSendInDoubt(byHand *payout) bool {
	return slices.ContainsFunc(w.promises, func(r *promise) bool {
		return w.ticket(r).Unknown && !r.accepted && r.amount == byHand.amount && r.firstTried.seq < byHand.named
	})
}
