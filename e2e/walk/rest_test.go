package walk

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// mail gives each new webhook its fate, in any order, and reports whether there was one.
func (w *walk) mail() bool {
	fresh := those(w.post, func(l *letter) bool { return l.fate == written })
	w.dice.Shuffle(len(fresh), func(i, j int) { fresh[i], fresh[j] = fresh[j], fresh[i] })
	for _, l := range fresh {
		if l.fate = oneOf(w, arrived, arrived, arrived, arrived, late, late, lost); l.fate == arrived || w.closing {
			w.deliver(l)
		} else if l.payment.summed() { // the kiosk has no list
			l.fate = late
		} else if l.fate == lost {
			w.counts.add("webhook lost")
		}
	}
	return len(fresh) > 0
}

func (w *walk) deliver(l *letter) {
	l.fate = arrived
	if l.copies != nil {
		before := len(l.payment.sale.listed())
		if w.shop.hear(l.copies); len(l.payment.sale.listed()) != before {
			w.tell(w.orderOf(l.payment), "the shop's plug-in follows %s, which is %s", l.copies.id, l.copies.state)
		}
		return
	}
	w.box.hook(l.source, l.body)
	w.counts.add("webhook delivered")
	w.tell(w.orderOf(l.payment), "  a webhook comes: %s", l.about)
	w.learn(l)
}

// learn notes that the program has a letter's content.
func (w *walk) learn(l *letter) {
	if l.known || l.copies != nil {
		return
	}
	l.known, w.orderOf(l.payment).changed = true, true
	l.reveal()
	for _, rec := range l.records {
		rec.told = true
	}
}

// reveal takes away the excuse for the cash in a shop's letter.
func (l *letter) reveal() {
	for _, rec := range l.records {
		if rec.money != nil && rec.money.unknown == inTheMail {
			rec.money.unknown = ""
		}
	}
}

func (w *walk) named(id string) *order {
	return w.orders[slices.IndexFunc(w.orders, func(o *order) bool { return o.id == id })]
}

func (w *walk) orderOf(p *payment) *order {
	return w.orders[slices.IndexFunc(w.orders, func(o *order) bool { return o.payment == p })]
}

// told reports whether the program has heard all that there is to hear of an order.
func (w *walk) told(o *order) bool {
	return !w.down && !slices.ContainsFunc(w.post, func(l *letter) bool { return l.payment == o.payment && l.copies == nil && !l.known }) &&
		o.payment.back(func(r *payout) bool { return r.unknown == untold }) == 0
}

// started follows each start, at which the program reads the vendors' lists.
func (w *walk) started() {
	if w.down {
		return
	}
	w.listsFrom = w.box.startedAt.UnixMilli()
	for _, l := range those(w.post, func(l *letter) bool { return l.source != "kiosk" }) {
		w.learn(l)
	}
}

// rest waits until the program has nothing to do by itself. It ends the program's own pauses, so that none is waited for.
func (w *walk) rest() {
	for deadline, pause := time.Now().Add(patience), time.Millisecond; ; pause = min(2*pause, 50*time.Millisecond) {
		server, sends := w.box.server, len(w.sends)
		busy := w.busy()
		if busy == "" && server == w.box.server && !w.box.killed && sends == len(w.sends) {
			break
		}
		if time.Now().After(deadline) {
			w.t.Fatalf("seed %d, step %d: the program does not come to rest: %s", w.seed, w.n, busy)
		}
		w.meanwhile(func() { time.Sleep(pause) })
	}
	for _, o := range w.orders {
		if o.soldOut && w.warehouse.soldOut[o.id] && o.whole == nil {
			w.tell(o, "a line is sold out, so the order is taken back")
			o.oweAll()
		}
	}
	w.judgeSends()
}

// busy names work that is left, or is "". It asks in the order in which work flows.
func (w *walk) busy() string {
	if w.listsFrom != 0 {
		for _, s := range items[source](w.box, "/api/sources?") {
			if s.Name != "kiosk" && s.PulledAt < w.listsFrom {
				return "the list of " + s.Name + " is not read"
			}
		}
		w.listsFrom = 0
	}
	for _, d := range items[delivery](w.box, "/api/deliveries?state=waiting&") {
		if d.Tries > 0 && w.down {
			continue
		}
		if d.Tries > 0 {
			w.box.post(fmt.Sprintf("/api/deliveries/%d/retry", d.ID), object{})
		}
		return fmt.Sprintf("the delivery %+v waits", d)
	}
	tickets := items[ticket](w.box, "/api/tickets?")
	for _, o := range w.orders {
		own := those(tickets, func(t ticket) bool { return t.OrderID == o.id })
		if !slices.EqualFunc(own, o.tickets, func(a, b ticket) bool { return a.ID == b.ID && a.Status == b.Status }) {
			o.changed = true
		}
		o.tickets = own
	}
	for _, t := range tickets {
		if w.moves(t) {
			if t.DueAt > time.Now().Add(time.Second/4).UnixMilli() {
				w.box.post("/api/targets/"+t.target()+"/resume", object{})
			}
			return fmt.Sprintf("the ticket %+v is open\n%s", t, strings.Join(w.named(t.OrderID).story, "\n"))
		}
	}
	return ""
}

// moves reports whether a ticket will get on by itself.
func (w *walk) moves(t ticket) bool {
	switch {
	case !t.onRail() || t.AcceptedAt != 0:
		return false
	case t.refund() && w.down && !w.simulated:
		return t.Status == "processing"
	case t.target() == "release" && w.paused["inventory"]: // it follows its line
		return false
	}
	return !w.paused[t.target()] || t.Status == "processing"
}

// look reads the program's side of an order.
func (w *walk) look(o *order) {
	o.changed, o.statement, o.listed = false, statement{}, listedSale{}
	o.stated = w.box.get(o.path("/statement"), &o.statement)
	list := "/api/sales?cause=notice&"
	if o.standing == held {
		list = "/api/sales?"
	}
	for _, s := range items[listedSale](w.box, list) {
		if s.OrderID == o.id {
			o.listed = s
		}
	}
}
