//go:build integration

package simulation

import (
	"slices"
	"strings"
	"time"
)

// beginAnewAndRestore loses the file just after a backup. A new shop trades and refunds for a while, and the backup then
// replaces it. Senders repeat that time's orders and the staff its returns, but the staff do not enter a refund's outcome again.
func (w *walk) beginAnewAndRestore() bool {
	if w.settings.reports { // the centre would take the new shop for another box
		return false
	}
	w.box.heal()
	w.comeToRest()
	w.oweRefunds()
	w.box.heal()
	backup := w.box.backUp()
	before := w.beginGap()
	clear(w.paused) // goBack resumes them
	w.box.stop()
	older := w.setShopAside()

	w.beginAnew()
	w.tradeMeanwhile(older)
	closed := w.closedRefunds()

	w.box.restore(backup, false)
	w.loseDeeds(counter{})
	w.till = before.till
	w.box.remove(backup + "*")
	w.takeShopUp(older)
	w.gap.requests = those(w.gap.requests, func(r request) bool { return !strings.HasSuffix(r.path, "/acts") })
	w.goBack(before, false)
	for !w.rest() {
		w.pass(time.Hour)
	}
	w.judgeStillClosed(closed)
	return true
}

// olderShop is the walk's record of the lost shop, which the interim shop lacks.
type olderShop struct {
	name   string // in keys
	orders []*order
	post   []*letter
}

func (w *walk) setShopAside() *olderShop {
	older := &olderShop{name: w.settings.shop, orders: w.orders, post: w.post}
	w.orders = nil
	w.post = nil
	w.till = counter{}
	return older
}

func (w *walk) takeShopUp(older *olderShop) {
	for _, l := range older.post {
		l.listed = false // to the interim shop
	}
	w.orders = append(older.orders, w.orders...)
	w.post = append(older.post, w.post...)
	w.settings.shop = older.name
	w.box.save("comanda.toml", w.settings.text(w))
	w.box.newName = ""
}

// beginAnew starts a shop beside the traces of the lost one, mostly with another name in its keys.
func (w *walk) beginAnew() {
	w.box.remove("comanda.db")
	w.box.remove("comanda.db-*")
	w.pass(w.box.bias.Abs() + mostVendorError) // an old order that looks new is refunded again, as the manual warns
	if w.chance(70) {
		w.settings.shop = strings.ToLower(w.newID("anew"))
	}
	w.box.newName = w.settings.shop
	w.restart()
	w.setCustomersLimits()
	w.openTills()
	w.must(w.box.post("/api/targets/refund/resume", object{}))
	w.awaitGoLive()
	w.rest()
}

// tradeMeanwhile has refunds sent, paid in cash and given up, some of which the backup still owes.
func (w *walk) tradeMeanwhile(older *olderShop) {
	for round := range 1 + w.dice.IntN(5) {
		end := w.turn("round ", round)
		w.pass(w.upTo(time.Hour))
		w.live(inGap)
		end()
	}
	w.box.heal()
	w.comeToRest()
	w.oweRefunds()
	w.repeatRefusedOrders(older)
	for range 1 + w.dice.IntN(2) {
		w.closeRefund()
	}
	w.comeToRest()
}

// repeatRefusedOrders has the till send the orders again whose customers have got nothing yet.
func (w *walk) repeatRefusedOrders(older *olderShop) {
	isOwedAll := func(o *order) bool {
		isUnsent := len(o.payment.payouts) == 0 && len(o.payment.refused) == 0 && o.waits()
		return o.judged() && o.door == "till" && o.standing == refused && isUnsent && o.owed() == price
	}
	for _, l := range older.post {
		o := l.payment.order
		if !l.first || !isOwedAll(o) || !slices.Contains(older.orders, o) {
			continue
		}
		w.tell(o, "the till sends it to the interim shop")
		w.counts.add("anew: an older order comes again")
		older.orders = those(older.orders, func(other *order) bool { return other != o })
		w.orders = append(w.orders, o)
		o.arrived = false
		o.acknowledged = false
		o.eventful = true
		o.tickets = nil
		o.confirmed = nil
		l.known = false
		l.fate = written
		w.post = append(w.post, l)
	}
	older.post = those(older.post, func(l *letter) bool { return !slices.Contains(w.post, l) })
	w.settle()
}

// closedRefunds lists the refunds that have ended for good. One that has failed since is owed again.
func (w *walk) closedRefunds() (closed []ticket) {
	for _, o := range those(w.orders, (*order).judged) {
		w.readTickets(o)
		for _, t := range those(o.tickets, ticket.refund) {
			switch {
			case o.payment.turnedDown(t):
				continue
			case t.Status == "done" && o.made(t) != nil:
				w.counts.add("anew: a refund is sent")
			case t.Status == "done":
				w.counts.add("anew: a refund is paid in cash")
			case t.Status == "discarded":
				w.counts.add("anew: a refund is closed")
			default:
				continue
			}
			closed = append(closed, t)
		}
	}
	return closed
}

func (w *walk) judgeStillClosed(closed []ticket) {
	for _, was := range closed {
		o := w.byID[was.OrderID]
		w.readTickets(o)
		for _, t := range o.tickets {
			isOpenAgain := t.Status != "done" && t.Status != "discarded"
			isSentAfterAll := was.Status == "discarded" && o.made(t) != nil
			if t.Key == was.Key && (isOpenAgain || isSentAfterAll) {
				w.fault(o, reopened, "%s was %s in the interim shop, and is %s: %s", t.Key, was.Status, t.Status, t.Detail)
			}
		}
	}
}
