package walk

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"time"
)

// request is an act that the program has taken.
type request struct {
	order *order
	path  string
	body  object
}

// act does something about an order's money, and returns the act's id, or "" if it was refused.
func (w *walk) act(o *order, do string, details object) string {
	body := object{"id": w.newID("A"), "do": do, "reason": "walk"}
	maps.Copy(body, details)
	return w.ask(o, do, o.path("/acts"), body)
}

func (w *walk) ask(o *order, name, path string, body object) string {
	w.tell(o, "the staff say %s %v", name, body)
	a := w.box.post(path, body)
	if !a.taken() {
		w.tell(o, "  refused: %.200s", a)
		w.counts.add("refused: " + name)
		return ""
	}
	w.counts.add("act: " + name)
	id, _ := body["id"].(string)
	if id != "" {
		w.requests = append(w.requests, request{o, path, body})
	}
	return id
}

func (w *walk) onTicket(o *order, t ticket, do string, body object) bool {
	return w.tryTicket(o, t, do, body).taken()
}

func (w *walk) tryTicket(o *order, t ticket, do string, body object) answer {
	w.tell(o, "the staff %s the ticket %s, which is %s %v", do, t.Key, t.Status, body)
	body["reason"] = "walk"
	a := w.box.post(fmt.Sprintf("/api/tickets/%d/%s", t.ID, do), body)
	if !a.taken() {
		w.tell(o, "  refused: %.200s", a)
	}
	return a
}

func (w *walk) repeatAct() bool {
	r := oneOf(w, w.requests[max(0, len(w.requests)-10):]...)
	if r.order != nil {
		w.tell(r.order, "the act %v is repeated: %d", r.body["id"], w.box.post(r.path, r.body).status)
	}
	return r.order != nil
}

func (w *walk) amount() int { return oneOf(w, 100, 200, 300, 300, 500) }

func (o *order) delivers() bool { return o.standing == accepted && o.whole == nil }

// part is sometimes paid in cash as it is entered. The staff rely on the program to refuse too much.
func (w *walk) part() bool {
	o := w.order(func(o *order) bool { return o.delivers() && (o.free() > 0 || o.onCredit()) })
	if o == nil {
		return false
	}
	amount, back := w.amount(), min(oneOf(w, 0, 0, 1, 2), mugs-o.mugsBack-o.mugsKept)
	if len(o.promises) > 0 && o.promises[0].amount > 0 && w.chance(40) {
		amount = o.promises[0].amount
	}
	body := object{"id": w.newID("R"), "amount": decimal(amount)}
	restock := o.soldOut || w.chance(70)
	if back > 0 {
		body["line_items"], body["restock"] = []line{{"MUG", back}}, restock
	}
	cash := w.chance(8) && !o.onCredit() && amount <= o.free()
	if cash {
		body["way"], o.eventful = "cash", true
	}
	w.tell(o, "the next refund will be %q", w.plan(o))
	if id := w.ask(o, "give back", o.path("/refunds"), body); id != "" {
		p := o.promise(id, amount)
		if restock || !o.taken { // mugs that have not left yet must not stay out
			p.mugs, o.mugsBack = back, o.mugsBack+back
		} else {
			p.kept, o.mugsKept = back, o.mugsKept+back
		}
		if cash {
			o.payCash(amount, p).act = id
		}
	}
	return true
}

func (w *walk) undo() bool {
	o := w.order(func(o *order) bool { return o.delivers() && len(o.promises) > 0 && (o.waits() || o.onCredit()) })
	if o == nil {
		return false
	}
	p := o.promises[len(o.promises)-1]
	if p.dropped > 0 || slices.ContainsFunc(o.payment.payouts, func(r *payout) bool { return r.pays == p }) {
		return false
	}
	w.undoPart(o, p)
	return true
}

func (w *walk) undoPart(o *order, p *promise) {
	if w.ask(o, "undo", o.path("/refunds/undo"), object{"id": p.id}) != "" {
		o.mugsBack, o.mugsKept = o.mugsBack-p.mugs, o.mugsKept-p.kept
		*p = promise{id: p.id, amount: p.amount, dropped: p.amount}
		if o.account != nil {
			w.tellAccount(o.account, "a part of %s is undone", o.id)
		}
	}
}

func (w *walk) cancelOrder() bool {
	o := w.order((*order).delivers)
	if o == nil {
		return false
	}
	w.tell(o, "the next refund will be %q", w.plan(o))
	if id := w.act(o, "cancel", nil); id != "" {
		o.cancel(id)
	}
	return true
}

func (w *walk) cancelLine() bool {
	o := w.order(func(o *order) bool { return o.delivers() && o.mugsBack+o.mugsKept == 0 })
	if o == nil {
		return false
	}
	amount := w.amount()
	if id := w.act(o, "cancel", object{"amount": decimal(amount), "line_items": []line{{"MUG", mugs}}}); id != "" {
		o.promise(id, amount).mugs, o.mugsBack = mugs, mugs
	}
	return true
}

// made is the refund that the gateway has under a ticket's key, or nil.
func (o *order) made(t ticket) *payout {
	made := those(o.payment.payouts, func(r *payout) bool { return r.key != "" && r.key == t.WireKey && r.stands() })
	if len(made) == 0 {
		return nil
	}
	return made[0]
}

func (o *order) questioned(t ticket) bool {
	return slices.ContainsFunc(o.statement.Questions, func(q question) bool { return q.TicketID == t.ID })
}

// retry is done by a colleague who sees the program's page alone, and knows of no refund by hand.
func (w *walk) retry() bool {
	o, t := w.ticket(func(o *order, t ticket) bool {
		return t.refund() && t.stopped() && (t.Status == "dead" || !o.questioned(t))
	})
	if o != nil {
		w.retryTicket(o, t)
	}
	return o != nil
}

func (w *walk) retryTicket(o *order, t ticket) bool {
	if r := o.made(t); r != nil {
		return w.onTicket(o, t, "resolve", object{"happened": true, "reference": r.id})
	}
	w.tell(o, "the next refund will be %q", w.plan(o))
	plain := w.tryTicket(o, t, "retry", object{})
	switch {
	case plain.taken() || t.Status == "dead" && o.questioned(t):
		return plain.taken()
	case bytes.Contains(plain.body, []byte("waits until it is known")):
		return false
	case bytes.Contains(plain.body, []byte("outside comanda")): // to confirm would be to say No
		return w.onTicket(o, t, "resolve", object{"happened": false})
	}
	return w.onTicket(o, t, "retry", object{"confirm": "send again"})
}

// unpaid reports whether a ticket's refund is not made, and will not be while the staff act.
func (w *walk) unpaid(o *order, t ticket) bool {
	p := o.promiseOf(t.Key)
	blocked := t.onRail() && t.AcceptedAt == 0 && !w.moves(t)
	return t.refund() && (t.stopped() || blocked) && o.made(t) == nil && p != nil && o.lacks(p) > 0 && o.covered() > 0
}

// untouched reports whether no money stands for a promise.
func (o *order) untouched(p *promise) bool {
	return o.payment.back(func(r *payout) bool { return r.pays == p }) == 0
}

func (w *walk) giveUp() bool {
	o, t := w.ticket(func(o *order, t ticket) bool {
		return t.stopped() && w.unpaid(o, t) && !o.questioned(t) && o.untouched(o.promiseOf(t.Key)) && w.told(o)
	})
	if o == nil {
		return false
	}
	if w.chance(50) && w.onTicket(o, t, "settle", object{"happened": false}) || w.act(o, "give_up", object{"return": t.Key}) != "" {
		o.giveUp(t.Key)
	}
	return true
}

func (w *walk) payForReal() bool {
	o := w.order(func(o *order) bool { return o.statement.Simulated > 0 })
	return o != nil && !w.simulated && w.makeReal(o)
}

func (w *walk) makeReal(o *order) bool {
	r := oneOf(w, those(o.statement.Returns, func(r stated) bool { return r.Simulated && int(r.Amount-r.ToAccount) <= o.covered() })...)
	if r.Key == "" {
		return false
	}
	w.tell(o, "the next refund will be %q", w.plan(o))
	id := w.act(o, "real", object{"return": r.Key})
	o.byID[id] = o.promiseOf(r.Key)
	return id != ""
}

func (o *order) payCash(amount int, p *promise) *payout {
	r := &payout{payment: o.payment, amount: amount, state: "succeeded", pays: p, at: time.Now()}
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
	if o == nil || w.simulated {
		return false
	}
	p := o.promiseOf(t.Key)
	if w.chance(20) {
		w.payInCash(o, t)
		return true
	}
	amount := min(o.lacks(p), o.covered())
	if amount%100 == 0 && w.chance(20) {
		amount /= 2
	}
	r := w.byHand(o, amount, p)
	if r.id != "" && w.chance(30) {
		details := object{"return": t.Key, "amount": decimal(amount), "way": "gateway"}
		if w.chance(50) || o.hasEqual(r) {
			details["reference"] = r.id
		}
		r.act = w.act(o, "paid", details)
	}
	return true
}

// hasEqual reports whether a refund could be taken for another by its amount. The staff then give its id.
func (o *order) hasEqual(r *payout) bool {
	return slices.ContainsFunc(o.payment.payouts, func(other *payout) bool { return other != r && other.amount == r.amount })
}

// ways are those in which the staff may give an amount back by hand.
func (w *walk) ways(o *order, amount int) []string {
	const recorded = "cash, recorded at the shop"
	switch sale := o.payment.sale; {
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
	way, sale := oneOf(w, w.ways(o, amount)...), o.payment.sale
	if p != nil && !o.payment.summed() && w.chance(5) {
		way = "cash"
	}
	switch way {
	case "dashboard", "admin":
		r = w.gateway.refund(o.payment, &payout{amount: amount, state: oneOf(w, "succeeded", "succeeded", "pending"), pays: p})
		if way == "admin" {
			w.shop.record(sale, &record{amount: amount, money: r, named: sale.names, sent: true})
		}
	case "cash":
		r = o.payCash(amount, p)
		r.unknown = untold
	default:
		r = o.payCash(amount, p)
		r.unknown = inTheMail
		w.shop.record(sale, &record{amount: amount, money: r, later: p != nil && w.chance(50)})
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
	if o == nil || w.simulated {
		return false
	}
	amount := min(w.amount(), o.free())
	if w.chance(20) && o.statement.Simulated == 0 {
		amount = oneOf(w, o.free(), o.covered())
	}
	if w.chance(20) && o.standing != held && amount <= o.free() {
		o.eventful = true
		if id := w.act(o, "note", object{"amount": decimal(amount), "way": "cash"}); id != "" {
			o.payCash(amount, nil).act = id
		}
	} else if r := w.byHand(o, amount, nil); r.id != "" && o.standing != held && w.chance(25) {
		details := object{"amount": decimal(amount), "way": "gateway"}
		if w.chance(50) || o.hasEqual(r) {
			details["reference"] = r.id
		}
		r.act = w.act(o, "note", details)
	}
	return true
}

// refundBeforeDelivery gives all the money back by hand while the order is held, or its goods wait.
func (w *walk) refundBeforeDelivery() bool {
	o := w.order(func(o *order) bool { return !o.taken && o.whole == nil && o.account == nil && o.free() == price })
	if o == nil || w.simulated {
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
	if o == nil || w.down || w.paused["refund"] || o.covered() < t.amount() {
		return false
	}
	var r *payout
	o.payment.onRead = func() {
		r = w.gateway.refund(o.payment, &payout{amount: t.amount(), state: "succeeded", pays: o.promiseOf(t.Key), unknown: moment})
		w.tell(o, "%d go back at the dashboard as %s, just after the program's read", r.amount, r.id)
	}
	w.onTicket(o, t, "retry", object{})
	w.rest()
	if o.payment.onRead = nil; r != nil {
		r.unknown = ""
	}
	return true
}

// impatient refunds at the dashboard although the program's own refund was made, and only its answer is missing. That is
// a person's doing, and a person must be told.
func (w *walk) impatient() bool {
	const amount = 120
	o := w.order(func(o *order) bool {
		return w.quiet(o) && !o.eventful && o.free() >= 2*amount && !o.onCredit() && !o.payment.summed()
	})
	if o == nil || w.simulated || w.paused["refund"] {
		return false
	}
	o.payment.plan = cuts
	w.tell(o, "the next refund will be %q", cuts)
	p := o.promise(w.ask(o, "give back", o.path("/refunds"), object{"id": w.newID("R"), "amount": decimal(amount)}), amount)
	w.rest()
	r := w.gateway.refund(o.payment, &payout{amount: amount, state: "succeeded", pays: p})
	o.eventful, o.mustAsk = true, "the customer was paid twice"
	w.tell(o, "%d go back at the dashboard as %s, for %s", r.amount, r.id, r.pays)
	for _, l := range those(w.post, func(l *letter) bool { return l.fate == written && l.payment == o.payment }) {
		if l.fate = late; l.about == "refund.created "+r.id {
			w.deliver(l)
		}
	}
	return true
}

// confess tells the program of cash that no system knew.
func (w *walk) confess() bool {
	secrets := func(o *order) []*payout {
		return those(o.payment.payouts, func(r *payout) bool { return r.unknown == untold && !r.counted })
	}
	o := w.order(func(o *order) bool { return len(secrets(o)) > 0 })
	if o == nil {
		return false
	}
	r := secrets(o)[0]
	details := object{"amount": decimal(r.amount), "way": "cash"}
	for _, t := range o.tickets {
		if r.act == "" && t.refund() && t.Status != "done" && t.Status != "discarded" && o.made(t) == nil && o.promiseOf(t.Key) == r.pays {
			r.act = w.act(o, "paid", object{"return": t.Key, "amount": details["amount"], "way": "cash"})
		}
	}
	if r.act == "" {
		r.act, r.pays = w.act(o, "note", details), nil
	}
	if r.counted = true; r.act != "" {
		r.unknown = ""
	}
	return true
}

// emptyRecord is a refund that is written down at the shop, and never made.
func (w *walk) emptyRecord() bool {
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
	o := w.order(func(o *order) bool { return o.door == "woo" && len(o.payment.sale.listed()) > 0 && w.told(o) })
	if o == nil {
		return false
	}
	rec := oneOf(w, o.payment.sale.listed()...)
	o.eventful, rec.deleted = true, true
	w.tell(o, "the shop's record %d of %d is deleted", rec.id, rec.amount)
	w.shop.change(o.payment.sale)
	return true
}

func (w *walk) noteByMistake() bool {
	o := w.order(func(o *order) bool { return w.quiet(o) && o.free() > 70 && o.account == nil })
	if o == nil {
		return false
	}
	id := w.act(o, "note", object{"amount": decimal(70), "way": "cash"})
	w.look(o)
	for _, r := range o.statement.Refunds {
		if r.Movements[0].OwnID == id {
			w.mustAct(o, "strike", object{"refund": r.ID})
		}
	}
	return id != ""
}

// partByMistake parts a shop's copy from its refund, and joins the two again.
func (w *walk) partByMistake() bool {
	joined := func(o *order) []statedRefund {
		return those(o.statement.Refunds, func(r statedRefund) bool { return r.Counts && len(r.Joined) > 0 && r.Joined[0] != r.ID })
	}
	o := w.order(func(o *order) bool {
		return w.quiet(o) && len(joined(o)) > 0 && !o.misleading() && int(joined(o)[0].Amount) < o.free()
	})
	if o == nil {
		return false
	}
	r := joined(o)[0]
	w.mustAct(o, "part", object{"refund": r.Joined[0]})
	w.mustAct(o, "join", object{"refund": r.Joined[0], "with": r.ID})
	return true
}

// quiet reports whether nothing of an order is open or untold.
func (w *walk) quiet(o *order) bool {
	return o.delivers() && w.told(o) && !o.asks() && !slices.ContainsFunc(o.tickets, ticket.onRail)
}

// mustAct is for an act that the program has offered, or must take.
func (w *walk) mustAct(o *order, do string, details object) string {
	id := w.act(o, do, details)
	if id == "" {
		w.fault(o, viewDiffers, "the act %s is refused", do)
	}
	return id
}
