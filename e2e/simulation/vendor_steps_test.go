//go:build integration

package simulation

import (
	"fmt"
	"slices"
	"time"
)

// The steps in which a gateway or a bank changes its mind about money.

// payout chooses among the newest of the gateways' refunds and disputes.
func (w *walk) payout(fits func(*payout) bool) (*order, *payout) {
	fitting := func(o *order) []*payout {
		return those(o.payment.payouts, func(r *payout) bool { return r.id != "" && fits(r) })
	}
	o := w.order(func(o *order) bool { return len(fitting(o)) > 0 })
	if o == nil {
		return nil, nil
	}
	return o, oneOf(w, fitting(o)...)
}

func (w *walk) finish() bool {
	o, r := w.payout(func(r *payout) bool { return !r.dispute && r.state == pending })
	if o != nil {
		w.end(o, r, succeeded)
	}
	return o != nil
}

// failsWithin is how long after it was made a refund can fail at a gateway without webhooks.
const failsWithin = 13 * day

func (w *walk) fail() bool {
	o, r := w.payout(func(r *payout) bool {
		tooOld := r.payment.gateway.source == byMouth && time.Since(r.at) > failsWithin
		rec := r.payment.order.recordOf(r)
		namesMugs := rec != nil && rec.mugs() > 0 // the world has no rule for where those would be afterwards
		return !r.dispute && r.stands() && !tooOld && !namesMugs
	})
	if o == nil {
		return false
	}
	w.failRefund(o, r)
	return true
}

func (w *walk) failRefund(o *order, r *payout) {
	o.eventful, r.noticed = true, w.chance(40)
	if r.counted {
		o.mustAsk = r.id + " has failed"
	}
	if sale := o.payment.sale; !o.cancelled && (sale == nil || !sale.cancelled) {
		o.stopped = false // its money is left again
	}
	w.end(o, r, failed)
}

// returnRefund is a bank that sends a refund back, at a gateway without webhooks.
func (w *walk) returnRefund() bool {
	o, r := w.payout(func(r *payout) bool {
		isFresh := r.state == succeeded && !r.pendingAgain && time.Since(r.at) < day
		return isFresh && r.counted && r.payment.gateway.source == byMouth && w.told(r.payment.order)
	})
	if o == nil {
		return false
	}
	o.eventful = true
	r.pendingAgain = true
	w.tell(o, "%s of %d is pending again", r.id, r.amount)
	return true
}

// returnedFor is longer than the program looks at a refund that stays finished.
const returnedFor = 16 * day

// failReturned lets a refund that is pending again fail in the end.
func (w *walk) failReturned(o *order, r *payout) {
	if !w.settings.byList { // a list that is relied on makes idle days cost too much CPU time
		w.pass(max(0, time.Until(r.at.Add(returnedFor))))
	}
	w.failRefund(o, r)
}

func (w *walk) end(o *order, r *payout, next state) {
	w.tell(o, "%s of %d is %s", r.id, r.amount, next)
	if r.dispute && !r.counted {
		o.mustAsk = "" // a dispute that the program hears of only when it is over
	}
	o.payment.gateway.end(r, next)
}

func (w *walk) dispute() bool {
	o := w.order(func(o *order) bool {
		return o.standing != held && o.account == nil && o.covered() > 0 && o.payment.gateway == w.stripe.gateway
	})
	if o == nil || w.settings.noGateway {
		return false
	}
	amount := min(o.covered(), oneOf(w, 250, price))
	o.eventful, o.mustAsk = true, "a payment is disputed"
	w.tell(o, "the customer disputes %d", amount)
	w.stripe.openDispute(o.payment, amount)
	return true
}

// bookDispute has the staff book Stripe's statement, twice. Its dispute counts once, whether or not Stripe has told of it.
func (w *walk) bookDispute() bool {
	opened := w.chance(50) && w.dispute()
	o, r := w.payout(func(r *payout) bool {
		others := slices.ContainsFunc(r.payment.payouts, func(other *payout) bool { return other.dispute && other != r })
		return r.dispute && r.stands() && !others && !r.payment.order.twinned
	})
	if o == nil || w.box.impaired() {
		return opened
	}
	name := o.payment.id
	if o.door == "woo" {
		name = otherName(name)
	}
	w.look(o)
	if o.statement.ToCollect > 0 || (o.onDelivery && !w.told(o)) { // the program does not know its payment yet
		return opened
	}
	w.box.save("statement.csv", fmt.Sprintf("type,payment id,amount,date\nchargeback,%s,-%d,%s\n", name, r.amount, r.at.Format(time.DateOnly)))
	for range 2 {
		said, _ := w.box.run("reconcile", w.box.path("statement.csv"), "--book-disputes")
		w.tell(o, "the staff book a statement with %s: %.200q", r.id, said)
	}
	w.look(o)
	booked := those(o.statement.Refunds, func(said statedRefund) bool { return said.Counts && said.Movements[0].Kind == "chargeback" })
	if len(booked) != 1 && w.box.fullTill.IsZero() {
		w.fault(o, viewDiffers, "its statement has %d chargebacks", len(booked))
	} else if slices.ContainsFunc(booked, func(said statedRefund) bool { return said.Movements[0].ToldBy == "person" }) {
		r.act, r.counted = "statement", true
		w.counts.add("a dispute is booked before its report")
	}
	o.changed = true
	return true
}

func (w *walk) endDispute() bool {
	o, r := w.payout(func(r *payout) bool { return r.dispute && r.state == pending })
	if o != nil {
		w.end(o, r, oneOf(w, succeeded, failed))
	}
	return o != nil
}
