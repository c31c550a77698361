//go:build integration

package simulation

import (
	"bytes"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
)

// request is an act that the program has taken.
type request struct {
	order *order
	path  string
	body  object
}

// act does something about an order's money, and returns the act's id, or "" if it was refused.
func (w *walk) act(o *order, do string, details object) string {
	body := object{"id": w.newID("A"), "do": do, "reason": "asked"}
	maps.Copy(body, details)
	return w.ask(o, do, o.path("/acts"), body)
}

func (w *walk) ask(o *order, name, path string, body object) string {
	w.tell(o, "the staff say %s %v", name, body)
	a := w.postAct(o, path, body)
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
	if w.gap != nil {
		w.gap.requests = append(w.gap.requests, request{o, path, body})
	}
	return id
}

func (w *walk) onTicket(o *order, t ticket, do string, body object) bool {
	return w.tryTicket(o, t, do, body).taken()
}

func (w *walk) tryTicket(o *order, t ticket, do string, body object) answer {
	w.tell(o, "the staff %s the ticket %s, which is %s %v", do, t.Key, t.Status, body)
	body["reason"] = "asked"
	if do == "retry" || body["retry"] == true {
		o.confirm(t.Key)
	}
	a := w.postOnTicket(t, do, body)
	if wanted := map[any]string{true: "done", false: "discarded"}[body["happened"]]; do == "settle" && a.repeated {
		var now ticket // the first try may have been committed, and its answer lost
		w.box.get(fmt.Sprint("/api/tickets/", t.ID), &now)
		if now.Status == wanted {
			a.status = http.StatusOK
		}
	}
	if a.taken() {
		w.counts.add("act: " + do)
	} else {
		w.tell(o, "  refused: %.300s", a)
	}
	return a
}

func (w *walk) repeatAct() bool {
	r := oneOf(w, w.requests[max(0, len(w.requests)-10):]...)
	if r.order == nil {
		return false
	}
	a := w.box.post(r.path, r.body)
	w.tell(r.order, "the act %v is repeated: %d", r.body["id"], a.status)
	if a.status == http.StatusCreated {
		w.fault(r.order, lostAcknowledged, "the repeat of the act %v counts as new", r.body["id"])
	} else if strings.HasSuffix(r.path, "/refunds") && r.body["amount"] == nil && !a.taken() && r.order.byID[r.body["id"].(string)].dropped == 0 {
		w.fault(r.order, refusesWork, "the repeat of a return without an amount gets %v", a)
	}
	return true
}

func (w *walk) amount() int { return oneOf(w, 100, 200, 300, 300, 500) }

// delivers reports whether the customer keeps the goods. The staff leave an order alone while the program may take it back.
func (o *order) delivers() bool {
	return o.standing == accepted && o.whole == nil && !(o.soldOut && o.taken && slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.target() == "inventory" && t.onRail() }))
}

// part is sometimes paid in cash as it is entered. The staff rely on the program to refuse too much.
func (w *walk) part() bool {
	o := w.order(func(o *order) bool { return o.delivers() && (o.free() > 0 || o.onCredit()) })
	if o != nil {
		w.givePart(o)
	}
	return o != nil
}

// givePart often leaves the amount for the web shop's mugs to the program.
func (w *walk) givePart(o *order) {
	amount, back := w.amount(), min(oneOf(w, 0, 0, 1, 2), mugs-o.mugsBack-o.mugsKept)
	if o.refundedByLine() { // the customer has no mugs left
		back = 0
	}
	if len(o.promises) > 0 && o.promises[0].amount > 0 && w.chance(40) {
		amount = o.promises[0].amount
	}
	body := object{"id": w.newID("R"), "amount": decimal(amount)}
	sumsAreRight := w.told(o) && !o.unjudged && o.misread == 0
	coversMugs := min(o.free(), int(o.statement.Left)) >= back*mugPrice // the program proposes no more than its page has left
	if o.door == "woo" && back > 0 && sumsAreRight && coversMugs && w.chance(60) {
		amount = back * mugPrice
		delete(body, "amount")
		w.counts.add("an amount is proposed")
	}
	restock := o.soldOut || w.gap != nil || (w.settings.ownStock && !o.taken) || slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.mugs() && t.Status != "done" && (o.shaken || o.taken) }) || w.chance(70)
	if back > 0 {
		body["line_items"], body["restock"] = []line{{"MUG", back}}, restock
	}
	cash := w.chance(8) && !o.onCredit() && !o.uncollected() && amount <= o.free()
	if cash {
		body["way"], o.eventful = "cash", true
	}
	w.tell(o, "the next refund will be %q", w.plan(o))
	alreadyBack := back > 0 && !restock && w.showsCancellation(o)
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
		if p.kept > 0 {
			p.afterCancellation = alreadyBack || w.cancellationOvertook(o, p)
		}
	}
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
		if w.gap != nil {
			w.gap.undone[p.id] = *p
		}
		o.mugsBack, o.mugsKept = o.mugsBack-p.mugs, o.mugsKept-p.kept
		*p = promise{id: p.id, amount: p.amount, dropped: p.amount, undone: true}
		if o.account != nil {
			w.tellAccount(o.account, "a part of %s is undone", o.id)
		}
	}
}

func (w *walk) cancelOrder() bool {
	o := w.order(func(o *order) bool { return o.delivers() && !o.refundedByLine() })
	if o != nil {
		w.cancel(o)
	}
	return o != nil
}

func (w *walk) cancel(o *order) bool {
	w.tell(o, "the next refund will be %q", w.plan(o))
	id := w.act(o, "cancel", nil)
	if id != "" {
		o.cancel(id)
	}
	return id != ""
}

func (w *walk) cancelLine() bool {
	o := w.order(func(o *order) bool { return o.delivers() && o.mugsBack+o.mugsKept == 0 && !o.refundedByLine() })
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
	made := those(o.payment.payouts, func(r *payout) bool { return r.key != "" && r.ticket == t.Key && r.stands() })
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
		return r.state == succeeded && w.onTicket(o, t, "resolve", object{"happened": true, "reference": r.id})
	}
	if w.mustSettleByHand(o, t) {
		return w.settleByHand(o, t)
	}
	w.tell(o, "the next refund will be %q", w.plan(o))
	if t.awaitsCatchUp() && !w.restored && w.chance(50) {
		w.releaseList()
		return true
	}
	plain := w.tryTicket(o, t, "retry", object{})
	switch {
	case plain.taken() || (t.Status == "dead" && o.questioned(t)):
		return plain.taken()
	case bytes.Contains(plain.body, []byte("in the ledger")) && !o.untouched(o.promiseOf(t.Key)):
		return w.onTicket(o, t, "resolve", object{"happened": true})
	case bytes.Contains(plain.body, []byte("waits until it is known")):
		return false
	case t.inReview() && strings.Contains(t.Detail, "look there, and resolve it"), bytes.Contains(plain.body, []byte("resolve it first")),
		bytes.Contains(plain.body, []byte("stored answer again")),
		bytes.Contains(plain.body, []byte("outside comanda")): // to confirm would be to say No
		return w.onTicket(o, t, "resolve", object{"happened": false, "retry": true})
	}
	if o.payment.gateway.garbledLong() {
		return w.waiveRead(o, t)
	}
	return w.onTicket(o, t, "retry", object{"confirm": "send again"})
}

// waiveRead answers whether a refund is to go although the gateway's list makes no sense. The staff look at the dashboard
// first, and note what the order's page lacks.
func (w *walk) waiveRead(o *order, t ticket) bool {
	for _, r := range o.payment.payouts {
		outside := r.id != "" && r.key == "" && !r.dispute
		if outside && r.stands() && r.act == "" && !o.counts(r) {
			w.sayOf(r, o, "note", object{"amount": decimal(r.amount), "way": "gateway", "reference": r.id})
			return true
		}
	}
	o.payment.waived = w.onTicket(o, t, "retry", object{"confirm": "send again"})
	return o.payment.waived
}

func (w *walk) seeToOneLine() bool {
	o := w.order(func(o *order) bool {
		return slices.ContainsFunc(o.tickets, func(t ticket) bool { return !t.refund() && t.stopped() })
	})
	return o != nil && w.seeToLines(o)
}

// seeToLines has the staff ask the warehouse about a ticket in doubt, or cancel an order with a line that is sold out.
func (w *walk) seeToLines(o *order) bool {
	for _, t := range those(o.tickets, func(t ticket) bool { return !t.refund() && t.stopped() }) {
		wanted := (!t.mugs() && (t.target() == "release" || !o.cancelled)) || (!o.stopped && !o.takenBack)
		switch {
		case w.warehouse.done[t.Key]:
			return w.onTicket(o, t, "resolve", object{"happened": true})
		case !t.mugs() && t.target() == "inventory" && t.Status == "dead" && strings.Contains(t.Detail, "out_of_stock"):
			if o.delivers() && w.cancel(o) {
				return true
			}
		case w.hidesSoldOut(o, t):
			return w.onTicket(o, t, "retry", object{"confirm": "send again"})
		case t.mugs() && !t.inReview() && strings.Contains(t.Detail, "may have gone back") && w.stillWanted(o):
			if !w.onTicket(o, t, "retry", object{"confirm": "send again"}) {
				w.fault(o, refusesWork, "its mugs can't be sent after all")
			}
			w.counts.add("a stopped line is sent after all")
			return true
		case t.Status == "review" && (o.shaken || o.compared) && w.onTicket(o, t, "resolve", object{"happened": false}):
			o.eventful = true
			_ = wanted && w.onTicket(o, t, "retry", object{})
			return true
		}
	}
	return false
}

// hidesSoldOut reports whether a restored file has put a sold-out line before a person. It learns only by sending that line
// that the order is to be taken back.
func (w *walk) hidesSoldOut(o *order, t ticket) bool {
	isDeadUnsent := t.Status == "dead" && t.Failures == 0
	isSoldOut := o.takenBack && strings.HasSuffix(t.Key, ":GONE")
	if !o.compared || !isSoldOut || !isDeadUnsent {
		return false
	}
	// The API does not show a ticket's cause.
	query := fmt.Sprintf(`SELECT json_extract(cause_args, '$.ground') FROM outbox WHERE id = %d AND cause = 'goods_stopped'`, t.ID)
	cells := strings.Fields(w.box.mustRun("sql", query))
	return slices.Contains(cells, "held") || slices.Contains(cells, "all_back") || slices.Contains(cells, "perhaps_all_back")
}

// stillWanted reports whether the staff find, at the shop and the gateway, that the customer has paid for all the mugs.
func (w *walk) stillWanted(o *order) bool {
	keepsAll := o.delivers() && o.mugsBack+o.mugsKept == 0
	return keepsAll && w.told(o) && !o.stopped && !o.goneAtShop()
}

// unpaid reports whether a ticket's refund is not made, and will not be while the staff act.
func (w *walk) unpaid(o *order, t ticket) bool {
	p := o.promiseOf(t.Key)
	blocked := t.onRail() && t.AcceptedAt == 0 && ((!w.moves(t) && !o.compared) || w.box.dark())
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
	if (w.chance(50) && w.onTicket(o, t, "settle", object{"happened": false})) || w.act(o, "give_up", object{"return": t.Key}) != "" {
		o.giveUp(t.Key)
	}
	return true
}

func (w *walk) sendLate() bool {
	o := w.order(func(o *order) bool { return len(o.awaitingGateway()) > 0 })
	return o != nil && !w.settings.noGateway && w.sendLateOf(o)
}

// sendLateOf retries one of an order's refunds that were held before the gateway was connected.
func (w *walk) sendLateOf(o *order) bool {
	t := oneOf(w, o.awaitingGateway()...)
	return t.Key != "" && w.retryTicket(o, t)
}

func (o *order) awaitingGateway() []ticket {
	return those(o.tickets, func(t ticket) bool { return t.awaitsGateway() && !o.questioned(t) })
}

func (t ticket) awaitsGateway() bool {
	return t.inReview() && strings.Contains(t.Detail, "no gateway is connected")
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
