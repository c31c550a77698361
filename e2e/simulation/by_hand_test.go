//go:build integration

package simulation

import (
	"slices"
	"strings"
	"time"
)

// The steps in which money goes back without the program, or a shop only says so.

func (o *order) payCash(amount int, p *promise) *payout {
	r := &payout{payment: o.payment, amount: amount, state: succeeded, pays: p, at: time.Now()}
	o.payment.payouts = append(o.payment.payouts, r)
	return r
}

// payInCash opens the drawer only once the program has taken the staff's word.
func (w *walk) payInCash(o *order, t ticket) {
	p := o.promiseOf(t.Key)
	amount := min(o.lacks(p), o.covered())
	o.eventful = true
	if t.stopped() && amount == t.amount() && w.chance(40) && w.onTicket(o, t, "settle", object{"happened": true, "way": "cash"}) {
		o.payCash(amount, p).act = t.Key
	} else if id := w.act(o, "paid", object{"return": t.Key, "amount": decimal(amount), "way": oneOf(w, "cash", "transfer")}); id != "" {
		o.payCash(amount, p).act = id
	}
}

// payByHand pays a refund that the program has not got through, sometimes only half of it.
func (w *walk) payByHand() bool {
	o, t := w.ticket(func(o *order, t ticket) bool { return w.unpaid(o, t) && w.ways(o, 0) != nil })
	if o == nil || w.settings.noGateway {
		return false
	}
	p := o.promiseOf(t.Key)
	if w.chance(20) && !w.box.impaired() {
		w.payInCash(o, t)
		return true
	}
	amount := min(o.lacks(p), o.covered())
	if amount%100 == 0 && w.chance(20) {
		amount /= 2
	}
	r := w.byHand(o, amount, p)
	if w.chance(10) {
		w.garbleAt(o.payment.gateway)
	}
	if r.id != "" && w.chance(30) && !w.box.impaired() {
		details := object{"return": t.Key, "amount": decimal(amount), "way": "gateway"}
		if w.chance(50) || o.hasEqual(r) {
			details["reference"] = r.id
		}
		w.sayOf(r, o, "paid", details)
	}
	return true
}

// sayOf tells the program of a refund at the dashboard.
func (w *walk) sayOf(r *payout, o *order, do string, details object) {
	r.act = w.act(o, do, details)
}

// payCashAtOnce is for a customer who will not wait. The program must refuse if its own refund may have left.
func (w *walk) payCashAtOnce() bool {
	o, t := w.ticket(func(o *order, t ticket) bool { return t.onRail() && o.mayGetCash(t) })
	if o != nil && !w.settings.noGateway {
		w.payInCash(o, t)
	}
	return o != nil && !w.settings.noGateway
}

// mayGetCash reports whether the customer lacks all of a ticket's refund.
func (o *order) mayGetCash(t ticket) bool {
	p := o.promiseOf(t.Key)
	return t.refund() && p != nil && o.untouched(p) && o.lacks(p) == t.amount() && o.covered() >= t.amount()
}

// hasEqual reports whether a refund could be taken for another by its amount. The staff then give its id.
func (o *order) hasEqual(r *payout) bool {
	return slices.ContainsFunc(o.payment.payouts, func(other *payout) bool { return other != r && other.amount == r.amount })
}

// ways are those in which the staff may give an amount back by hand.
func (w *walk) ways(o *order, amount int) []string {
	const recorded = "cash, recorded at the shop"
	switch sale := o.payment.sale; {
	case amount == 0 && len(o.payment.payouts) >= 12:
		return nil
	case sale == nil || amount > sale.unrecorded():
	case !sale.kiosk:
		return []string{"dashboard", "dashboard", "admin", recorded, recorded}
	// A sum shows cash only if it is the last thing in it, and everything before it is known to be there.
	case slices.ContainsFunc(sale.records, func(rec *record) bool { return rec.money.id == "" }):
		return nil
	case len(sale.records) == len(o.payment.payouts) && w.told(o) && o.standing == accepted:
		return []string{"dashboard", recorded}
	}
	return []string{"dashboard"}
}

// byHand gives money back without the program: at the dashboard, in the shop's admin, or in cash.
func (w *walk) byHand(o *order, amount int, p *promise) (r *payout) {
	o.eventful = true
	if p != nil && strings.HasSuffix(o.mustAsk, "has failed") { // the staff make up for it
		o.mustAsk = ""
	}
	way, sale, begins := oneOf(w, w.ways(o, amount)...), o.payment.sale, oneOf(w, succeeded, succeeded, pending)
	if o.payment.gateway != w.stripe.gateway {
		begins = succeeded
	}
	if p != nil && !o.payment.summed() && w.chance(5) {
		way = "cash"
	}
	switch way {
	case "dashboard", "admin":
		r = o.payment.gateway.refund(o.payment, &payout{amount: amount, state: begins, pays: p})
		if way == "admin" {
			w.shop.record(sale, &record{amount: amount, money: r, named: sale.names, sent: true})
		}
	case "cash":
		r = o.payCash(amount, p)
		r.secret = true
	default:
		r = o.payCash(amount, p)
		w.shop.record(sale, &record{amount: amount, money: r})
	}
	w.counts.add("by hand: " + way)
	w.tell(o, "%d go back by hand (%s) %s %s, for %s", amount, way, r.id, r.state, p)
	return r
}

func (p *promise) String() string {
	switch {
	case p == nil:
		return "goodwill"
	case p.id == "":
		return "the whole order"
	}
	return p.id
}

// goodwill is money beside all promises. Now and then it takes what a waiting refund needs.
func (w *walk) goodwill() bool {
	o := w.order(func(o *order) bool { return o.whole == nil && o.account == nil && o.free() > 0 && w.ways(o, 0) != nil })
	if o == nil || w.settings.noGateway {
		return false
	}
	amount := min(w.amount(), o.free())
	if w.chance(20) {
		amount = oneOf(w, o.free(), o.covered())
	}
	if w.chance(20) && o.standing != held && amount <= o.free() && !w.box.impaired() {
		w.noteCash(o, amount)
	} else if r := w.byHand(o, amount, nil); r.id != "" && o.standing != held && w.chance(25) && !w.box.impaired() {
		details := object{"amount": decimal(amount), "way": "gateway"}
		if w.chance(50) || o.hasEqual(r) {
			details["reference"] = r.id
		}
		w.sayOf(r, o, "note", details)
	}
	return true
}

// noteCash pays goodwill from the drawer, once the program has taken the note.
func (w *walk) noteCash(o *order, amount int) {
	o.eventful = true
	if id := w.act(o, "note", object{"amount": decimal(amount), "way": "cash"}); id != "" {
		o.payCash(amount, nil).act = id
	}
}

// refundBeforeDelivery gives all the money back by hand while the order is held, or its goods wait.
func (w *walk) refundBeforeDelivery() bool {
	if !w.settings.noGateway && len(w.paused) == 0 && w.chance(25) {
		w.must(w.box.post("/api/targets/inventory/pause", object{}))
		w.paused["inventory"] = true
		w.sell()
		w.settle()
	}
	o := w.order(func(o *order) bool { return !o.taken && o.whole == nil && o.account == nil && o.free() == price })
	if o == nil || w.settings.noGateway {
		return false
	}
	w.byHand(o, price, nil)
	return true
}

// race makes a refund at the dashboard just after the program has read the payment's list for its own.
func (w *walk) race() bool {
	o, t := w.ticket(func(o *order, t ticket) bool {
		return t.Status == "dead" && w.unpaid(o, t) && o.lacks(o.promiseOf(t.Key)) == t.amount()
	})
	if o == nil || w.down || !o.payment.gateway.lists || w.paused["refund"] || o.covered() < t.amount() {
		return false
	}
	o.payment.onRead = func() {
		r := o.payment.gateway.refund(o.payment, &payout{amount: t.amount(), state: succeeded, pays: o.promiseOf(t.Key)})
		w.tell(o, "%d go back at the dashboard as %s, just after the program's read", r.amount, r.id)
	}
	w.onTicket(o, t, "retry", object{})
	w.rest()
	o.payment.onRead = nil
	return true
}

// impatient refunds at the dashboard although the program's own refund was made, and only its answer is missing. That is
// a person's doing, and a person must be told.
func (w *walk) impatient() bool {
	const amount = 120
	o := w.order(func(o *order) bool {
		return w.quiet(o) && !o.eventful && o.free() >= 2*amount && !o.onCredit() && !o.payment.summed() && o.payment.gateway == w.stripe.gateway
	})
	if o == nil || w.settings.noGateway || w.paused["refund"] {
		return false
	}
	o.payment.plan, o.shaken = cuts, true
	w.tell(o, "the next refund will be %q", cuts)
	p := o.promise(w.ask(o, "give back", o.path("/refunds"), object{"id": w.newID("R"), "amount": decimal(amount)}), amount)
	if !w.rest() || !w.down || o.lacks(p) > 0 {
		return true
	}
	r := o.payment.gateway.refund(o.payment, &payout{amount: amount, state: succeeded, pays: p})
	ours := o.payment.payouts[len(o.payment.payouts)-2]
	o.eventful, o.doubles = true, append(o.doubles, double{send{order: o, refund: ours, beganAt: ours.at}, r, moment})
	w.tell(o, "%d go back at the dashboard as %s, for %s", r.amount, r.id, r.pays)
	for _, l := range those(w.post, func(l *letter) bool { return l.fate == written && l.payment == o.payment }) {
		l.fate = late
		if l.payout == r && l.source == "stripe" {
			w.deliver(l)
		}
	}
	return true
}

// confess tells the program of cash that no system knew. If the program no longer takes it for its return, the staff
// note it. It has paid that return all the same.
func (w *walk) confess() bool {
	secrets := func(o *order) []*payout {
		return those(o.payment.payouts, func(r *payout) bool { return r.secret && !r.counted })
	}
	o := w.order(func(o *order) bool { return len(secrets(o)) > 0 })
	if o == nil {
		return false
	}
	r := secrets(o)[0]
	details := object{"amount": decimal(r.amount), "way": "cash"}
	for _, shown := range o.statement.Returns {
		if r.act == "" && shown.Lacks > 0 && o.promiseOf(shown.Key) == r.pays {
			r.act = w.act(o, "paid", object{"return": shown.Key, "amount": details["amount"], "way": "cash"})
		}
	}
	if r.act == "" {
		r.act = w.act(o, "note", details)
	}
	r.counted, r.secret = true, r.act == ""
	return true
}

// recordWithoutMoney is a refund that is written down at the shop, and never made.
func (w *walk) recordWithoutMoney() bool {
	o := w.order(func(o *order) bool { return o.door == "woo" && o.standing != held && o.payment.sale.unrecorded() > 300 })
	if o == nil {
		return false
	}
	rec := &record{amount: oneOf(w, 50, 300)}
	o.eventful = true
	w.tell(o, "the shop records a refund of %d, and no money moves", rec.amount)
	w.shop.record(o.payment.sale, rec)
	return true
}

// deleteRecord deletes one that the program knows. The money stays with the customer.
func (w *walk) deleteRecord() bool {
	o := w.order(func(o *order) bool {
		return o.door == "woo" && len(o.payment.sale.listed()) > 0 && !o.refundedByLine() && w.told(o)
	})
	if o == nil {
		return false
	}
	rec := oneOf(w, o.payment.sale.listed()...)
	o.eventful, rec.deleted = true, true
	w.tell(o, "the shop's record %d of %d is deleted", rec.id, rec.amount)
	w.shop.change(o.payment.sale)
	return true
}
