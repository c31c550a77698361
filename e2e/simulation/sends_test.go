//go:build integration

package simulation

import (
	"slices"
	"time"
)

// The judging of each refund that the program sends, and of the notice that must follow a double payment.

// send is a refund that the program has asked the gateway for.
type send struct {
	order   *order
	refund  *payout
	before  []earlier
	beganAt time.Time // of the first try under its key
	dated   bool      // the box could trust its clock, and the shop's agreed
}

// earlier is money that the customer had got when a send began.
type earlier struct {
	*payout
	unknown pardon // why the program could not know of it; "" if it could
	hidden  bool   // the program knows its record, and may take that for a copy
}

// double is a send that was pardoned, with the other payment. The program has yet to tell a person.
type double struct {
	send
	other *payout
	why   pardon
}

// readLasts is the longest time from a read to the send that it was made for.
const readLasts = 2 * time.Minute

func lately(at time.Time) bool { return time.Since(at) < readLasts }

func (w *walk) noteSend(p *payment, r *payout) {
	o := p.order
	s := send{order: o, refund: r, beganAt: p.gateway.firstTry(r.key), dated: w.box.trustedSince(p.gateway.firstTry(r.key))}
	for _, other := range p.payouts {
		unheardDispute := other.dispute && !other.counted // a gateway lists no disputes beside its refunds, and refuses what they have taken
		if other.stands() && !unheardDispute {
			s.before = append(s.before, earlier{other, w.blindSpot(other), slices.Contains(w.hiddenCash(o), other)})
		}
	}
	p.readAt = time.Time{}
	r.sentAt = time.Now()
	if p.sale != nil && lately(p.sale.readAt) && w.shop.clock.showsInHeader() {
		r.shopReadAt = p.sale.readAt
	}
	for _, rec := range o.records() {
		if rec.heard() && rec.heardAt.Before(s.beganAt) {
			rec.apart = append(rec.apart, r)
		}
	}
	w.sends, w.sentAt = append(w.sends, s), append(w.sentAt[max(0, len(w.sentAt)-refundLimit):], time.Now())
	w.tell(o, "  the program sends %d", r.amount)
	if o.uncollected() {
		w.fault(o, paidTwice, "money goes back that the shop has not collected")
	}
	if w.restored {
		w.fault(o, paidTwice, "a refund that the gateway does not know is sent after a restore, before a person has caught up")
	}
}

// blindSpot says why the program can't know of a payout as it sends a refund now. It is "" if the program was told of it,
// or would have found it by reading first.
func (w *walk) blindSpot(r *payout) pardon {
	p := r.payment
	told := !r.toldAt.IsZero()
	switch {
	case r.key != "" || r.act != "" || r.counted:
		return ""
	case told && time.Since(r.toldAt) < 10*time.Millisecond: // the request had left the box
		return moment
	case told:
		return ""
	case r.secret:
		return untold
	case r.id != "" && p.gateway.lists:
		return p.missedAtGateway(r)
	case r.id != "" || p.summed():
		return inTheMail
	}
	return w.missedAtShop(r)
}

func (p *payment) missedAtGateway(r *payout) pardon {
	switch {
	case lately(p.readAt) && slices.Index(p.payouts, r) >= p.readUpTo:
		return moment
	case p.waived:
		return unread
	}
	return ""
}

// missedAtShop is about cash that the web shop has recorded.
func (w *walk) missedAtShop(cash *payout) pardon {
	sale := cash.payment.sale
	relayAlone := w.box.hasRelay() && (!w.box.up() || lately(w.box.startedAt)) // only the server reads a shop
	switch {
	case lately(sale.readAt) && sale.readAt.Before(cash.at):
		return moment
	case lately(sale.readAt):
		return ""
	case lately(sale.unreadAt), relayAlone:
		return unread
	}
	return ""
}

// judgeSends weighs each send against what the customer had got by then. It counts even if the gateway has refused it.
func (w *walk) judgeSends() {
	for _, s := range w.sends {
		if i := slices.IndexFunc(s.order.tickets, func(t ticket) bool { return t.WireKey == s.refund.key }); i >= 0 {
			s.refund.ticket = s.order.tickets[i].Key
			s.refund.pays = s.order.promiseOf(s.refund.ticket)
		}
	}
	for _, s := range w.sends {
		w.judgeSend(s)
		w.judgeConfirmed(s)
	}
	w.sends = nil
}

// beyondPromise reports whether a send pays its part twice, after some earlier money.
func (s send) beyondPromise(before []earlier) bool {
	p := s.refund.pays
	if p == nil || p == s.order.whole {
		return false
	}
	sum := s.refund.amount
	for _, r := range before {
		if r.pays == p {
			sum += r.amount
		}
	}
	return sum > p.amount-p.dropped
}

// beyondPayment reports whether a send gives back more than was paid, after some earlier money.
func (s send) beyondPayment(before []earlier) bool {
	sum := s.refund.amount
	for _, r := range before {
		sum += r.amount
	}
	return sum > s.order.payment.charged
}

func (w *walk) judgeSend(s send) {
	o, made := s.order, s.refund.id != ""
	if s.refund.pays == nil && (made || o.twin) { // a key that was refused may have been replaced since
		w.fault(o, paidTwice, "%d are sent that were never promised", s.refund.amount)
		return
	}
	known := those(s.before, func(r earlier) bool { return r.unknown == "" })
	// No guess may decide whether this very refund was paid already. One may decide whether the payment covers it.
	counted := those(known, func(r earlier) bool { return !r.hidden || r.pays == s.refund.pays })
	if s.beyondPromise(known) || s.beyondPayment(counted) {
		w.fault(o, paidTwice, "%d are sent although the customer has them", s.refund.amount)
		return
	}
	if !made {
		return
	}
	if s.beyondPayment(known) {
		w.pardon(o, lookalike)
		w.counts.add(unknowablePrefix + string(lookalike))
	}
	for _, r := range those(s.before, func(r earlier) bool { return r.unknown != "" }) {
		paidInItsPlace := r.pays == s.refund.pays && s.beyondPromise(s.before)
		if paidInItsPlace || s.beyondPayment(s.before) {
			w.pardon(o, r.unknown)
			o.doubles = append(o.doubles, double{s, r.payout, r.unknown})
		}
	}
}

// judgeNotices holds for an order of which the program has heard everything: a person is told of each double payment.
func (w *walk) judgeNotices(o *order) {
	for _, d := range o.doubles {
		switch {
		case !d.other.stands() || !d.refund.stands(): // it is no longer one
		case o.warnedAt.After(d.beganAt):
			w.counts.add(reportedPrefix + string(d.why))
		case d.other.act != "" && d.passesForGoodwill():
			w.counts.add(unknowablePrefix + "a person's note names no return, and has another amount")
		case d.other.pays != d.refund.pays && o.asShown().got() <= o.payment.charged: // judgeSums has pardoned the sum
			w.counts.add(unknowablePrefix + string(lookalike))
		case w.passesForCopy(d):
			w.pardon(o, lookalike)
			w.counts.add(unknowablePrefix + string(lookalike))
		default:
			w.counts.add(unreportedPrefix + string(d.why))
			w.fault(o, silence, "%d went back by hand before the program's %s, and no notice says so", d.other.amount, d.refund.id)
		}
	}
	o.doubles = nil
}

// passesForGoodwill reports whether only a person has told of the other payment, and nothing ties it to the return.
func (d double) passesForGoodwill() bool {
	withinPayment := d.order.got() <= d.order.payment.charged
	return d.other.toldAt.IsZero() && d.other.amount != d.refund.amount && withinPayment
}

// passesForCopy reports whether the other payment is cash whose record has come after the send, without a date that puts it
// before. The shop's dates have whole seconds.
func (w *walk) passesForCopy(d double) bool {
	rec := d.order.recordOf(d.other)
	if d.other.id != "" || rec == nil || w.copiesNothing(d.order) {
		return false
	}
	looksAlike := func(r *payout) bool { return r != d.other && r.amount == rec.amount }
	if !d.order.readAsSum() && !slices.ContainsFunc(d.order.payment.payouts, looksAlike) {
		return false
	}
	datedBefore := rec.dated && rec.at.Before(d.beganAt.Add(-2*time.Second))
	onOneClock := d.dated || w.placedAtShop(d.refund.evidence)
	return !datedBefore || !onOneClock
}
