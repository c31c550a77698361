//go:build integration

package simulation

import (
	"fmt"
	"slices"
	"strings"
)

// The staff of a shelf answer what the program shows them, by what they find at the shop. Each such click is counted.

// seeToShelf sees to each thing that waits for a person, and reports whether there was any.
func (w *walk) seeToShelf() (found bool) {
	if w.down {
		return false
	}
	w.noteTrouble()
	for _, p := range w.shelf.purchases {
		if p.unjudged && w.upToDate(p) {
			found = w.seeToPurchase(p) || found
		}
	}
	if found { // an answer may have ended a ticket's wait
		return true
	}
	for _, t := range w.ticketsIn("review", "dead") {
		found = w.seeToTicket(t) || found
	}
	return found
}

func (w *walk) purchaseOf(id string) *purchase {
	return firstOf(w.shelf.purchases, func(p *purchase) bool { return p.id == id })
}

// click counts a matter of an order once, and holds that it has a cause.
func (w *walk) click(p *purchase, topic, text string, needed bool) {
	if w.countClick(p, topic, text, needed) && !needed {
		w.faultOf(p, needlessQuestion, "%s: %s", topic, text)
	}
}

// countClick reports whether the matter is new.
func (w *walk) countClick(p *purchase, topic, text string, needed bool) bool {
	if p.sighted[topic+text] {
		return false
	}
	p.sighted[topic+text] = true
	w.tellOf(p, "  the program asks (%s): %s", topic, text)
	w.countQuestion(topic, needed)
	return true
}

func (w *walk) seeToPurchase(p *purchase) bool {
	page, decided := w.pageOf(p)
	if !decided {
		return w.seeToUndecided(p)
	}
	if len(page.Questions) == 0 {
		return false
	}
	q := page.Questions[0]
	w.readQuestion(p, page, q)
	do := firstOf([]string{"seen", "no"}, func(do string) bool { return slices.Contains(q.Answers, do) })
	if q.Topic == "ours" { // the refunds of the shop's button are no answer that was lost
		do = "seen"
	}
	a := w.box.post(p.path("/acts"), object{"id": w.newID("A"), "do": do, "question": q.ID, "reason": "asked"})
	w.tellOf(p, "the staff answer %q to %s: %d", do, q.ID, a.status)
	return true
}

// needs reports whether there is money to decide about.
func (p *purchase) needs(page orderPage, q question) bool {
	switch q.Topic {
	case "cheaper":
		return p.repriced && p.mostBeyond() > 0
	case "dearer":
		return p.repriced
	case "stopped":
		return p.wasTrashed || (p.paid && p.wasCancelled) || (p.byButton > 0 && !p.goesOn())
	case "doubt":
		return p.promised > 0 && (p.wasCancelled || p.wasTrashed || p.byButton > 0)
	case "instead":
		return slices.ContainsFunc(p.refundsBehind(page, q), func(r *webRefund) bool { return !r.byProgram })
	case "record":
		return p.cash > 0 && p.web.mayPayOnRecord()
	case "ours":
		return p.shaken
	}
	return false
}

// seeToUndecided is for an order of which the program has first heard in a state that it does not accept. Before the
// stock is taken, the staff end its hold or take it out of the trash.
func (w *walk) seeToUndecided(p *purchase) bool {
	var story struct{ Sale listedSale }
	w.box.get(p.path(""), &story)
	switch {
	case p.cancelled:
		return false
	case p.trashed:
		w.untrash(p)
	case p.onHold && p.web.status == "on-hold":
		w.setHold(p, false)
	case story.Sale.State == "held":
		w.click(p, "an order is held", story.Sale.Cause, p.byButton > 0 || p.wasCancelled || p.wasTrashed)
		a := w.box.post("/api/orders/decide", object{"orders": []string{p.id}, "choice": "accept"})
		w.tellOf(p, "the staff accept it: %.200v", a)
	default:
		return false
	}
	return true
}

// seeToTicket has the staff look at the shop or ask the courier, and send again what has not arrived and is still wanted.
func (w *walk) seeToTicket(t ticket) bool {
	p := w.purchaseOf(t.OrderID)
	on := func(do string, body object) bool {
		body["reason"] = "asked"
		a := w.postOnTicket(t, do, body)
		w.tellShelf("the staff %s %s, which is %s (%s): %.200v", do, t.Key, t.Status, t.Detail, a)
		return a.taken()
	}
	if p == nil {
		w.countQuestion("a line of a sale has stopped", !w.troubledAt.IsZero())
		if w.troubledAt.IsZero() {
			w.shelfFault(needlessQuestion, "%s is in %s: %s", t.Key, t.Status, t.Detail)
		}
	} else if !w.upToDate(p) {
		return false
	} else {
		moneyToDecide := p.needs(orderPage{}, question{Topic: "stopped"}) || (t.refund() && p.byButton > 0)
		w.click(p, "a stopped ticket of the target "+t.target(), t.Key+": "+t.Detail, p.shaken || moneyToDecide)
		p.unjudged = true
	}
	made := w.shelf.carriedOut[t.WireKey]
	switch {
	case made != 0 && t.refund():
		return on("resolve", object{"happened": true, "reference": fmt.Sprint(made)})
	case made != 0 || w.courier.done[t.Key]:
		return on("resolve", object{"happened": true})
	case p != nil && p.trashed && strings.Contains(t.Detail, "trash"):
		w.untrash(p)
		return true
	}
	if t.inReview() {
		on("resolve", object{"happened": false})
	}
	movesStock := t.target() == "inventory" || t.target() == "release"
	stoppedLine := t.target() == "inventory" && strings.Count(t.Key, ":") == 2
	if p != nil && stoppedLine && p.isAllOnShelf(t.Key) {
		return on("discard", object{})
	}
	if p != nil && p.cancelled && movesStock && (stoppedLine || strings.Contains(t.Detail, "counts only")) {
		return on("discard", object{})
	}
	return on("retry", object{}) || on("retry", object{"confirm": "send again"})
}

// isAllOnShelf reports whether every piece of the line with a key has come back, and can be sold again.
func (p *purchase) isAllOnShelf(key string) bool {
	sku := key[strings.LastIndex(key, ":")+1:]
	return slices.ContainsFunc(p.items, func(b *bought) bool { return slices.Contains(b.ware.names, sku) && b.restocked == b.quantity })
}
