package simulation

import (
	"cmp"
	"net/http"
	"slices"
	"time"
)

// mail gives each new letter its fate, in any order, and reports whether it has delivered one.
func (w *walk) mail() (delivered bool) {
	fresh := those(w.post, func(l *letter) bool { return l.fate == written })
	rank := map[*letter]int{}
	for _, l := range fresh {
		rank[l] = l.dice.Int()
	}
	slices.SortFunc(fresh, func(a, b *letter) int { return cmp.Compare(rank[a], rank[b]) })
	for _, l := range fresh {
		l.fate = pick(l.dice, arrived, arrived, arrived, arrived, late, late, lost)
		switch {
		case l.source == byMouth:
			l.fate = late
		case l.fate == arrived || w.calm || l.source == fromTill || l.first && chance(l.dice, 70):
			delivered = w.deliver(l) || delivered
		case !l.inAList() && (l.source != toPlugIn || l.payment.summed()):
			l.fate = late
		case l.fate == lost:
			w.counts.add("webhook lost")
		}
	}
	return delivered
}

// deliver tries a letter once, and reports whether it was taken. WooCommerce never repeats a webhook that has failed.
func (w *walk) deliver(l *letter) bool {
	o := l.payment.order
	switch l.source {
	case toPlugIn:
		l.fate = arrived
		w.copyToShop(o, l.payout)
		return true
	case byMouth:
		return w.passOn(l)
	case "woo":
		if w.silent() {
			l.fate = lost
			return false
		}
	}
	var a answer
	if !w.offline || l.source == fromTill {
		a = w.box.hook(l.source, l.body)
	}
	if l.source == "woo" {
		if w.shop.failures++; a.taken() {
			w.shop.failures = 0
		}
	}
	switch misdated := a.status == http.StatusUnauthorized && w.box.skew != 0; {
	case a.taken():
		l.fate = arrived
		w.counts.add("webhook delivered")
		w.tell(o, "  a webhook comes: %s", l.about)
		w.learn(l)
		return true
	case a.status/100 == 4 && !misdated:
		w.fault(o, refusesWork, "the webhook %s gets %v", l.about, a)
	case a.status/100 != 4 && !w.offline && !w.box.impaired() && !w.rough && w.box.up() && time.Since(w.box.startedAt) > time.Minute:
		w.fault(o, refusesWork, "the webhook %s gets %v, although nothing is wrong", l.about, a)
	}
	w.counts.add("webhook refused")
	switch o.changed = true; {
	case l.known:
	case l.source == fromTill:
		l.fate = written
	case l.source == "woo":
		l.fate = lost
	default:
		l.fate = late
	}
	return false
}

// copyToShop lets the shop's plug-in follow a refund.
func (w *walk) copyToShop(o *order, r *payout) {
	before := len(o.payment.sale.listed())
	if w.shop.hear(r); len(o.payment.sale.listed()) != before {
		w.tell(o, "the shop's plug-in follows %s, which is %s", r.id, r.state)
	}
}

// passOn has the staff tell the program what a gateway without webhooks shows, unless the program can find that itself.
func (w *walk) passOn(l *letter) bool {
	o, r := l.payment.order, l.payout
	if w.box.impaired() || w.gap != nil || !o.arrived {
		return false
	}
	if w.look(o); l.known {
		return false
	}
	if r.key == "" {
		r.act = w.act(o, "note", object{"amount": decimal(r.amount), "way": "gateway", "reference": r.id})
		return true
	}
	i := slices.IndexFunc(o.tickets, func(t ticket) bool { return t.Key == r.ticket && t.Status == "done" })
	counted := slices.ContainsFunc(o.statement.Refunds, func(said statedRefund) bool { return said.Counts && o.money(said) == r })
	switch {
	case r.stands():
	case i >= 0 && !counted && !o.untouched(r.pays) && o.lacks(r.pays) == 0: // other money has finished its ticket
		l.fate = arrived
		w.learn(l)
		return true
	case i >= 0:
		return w.onTicket(o, o.tickets[i], "fail", object{})
	case o.compared && counted && o.judged() && !slices.ContainsFunc(o.tickets, func(t ticket) bool { return t.Key == r.ticket && (t.onRail() || t.stopped()) }):
		w.excuse(o, failedUnheard)
	}
	return false
}

// learn notes that the program has a letter's content.
func (w *walk) learn(l *letter) {
	if l.known || l.source == toPlugIn {
		return
	}
	o := l.payment.order
	l.known, o.changed, o.acknowledged = true, true, o.acknowledged || l.first
	l.reveal()
	for _, rec := range l.records {
		if !rec.told {
			rec.told, rec.toldAt = true, time.Now()
		}
		o.eventful = o.eventful || rec.longAfterItsMoney()
	}
	if w.gap != nil {
		w.gap.letters = append(w.gap.letters, l)
	}
}

// reveal takes away the excuse for the money in a letter.
func (l *letter) reveal() {
	if l.payout != nil && l.payout.unknown == inTheMail {
		l.payout.unknown, l.payout.toldAt = "", time.Now()
	}
	for _, rec := range l.records {
		if rec.money != nil && rec.money.unknown == inTheMail {
			rec.money.unknown, rec.money.toldAt = "", time.Now()
		}
	}
}

// revealShop is for the moments after which the program must read the shop's list before it sends a refund.
func (w *walk) revealShop() {
	if !w.down && w.shop.flaky == 0 && time.Now().After(w.shop.leftAloneTill) && !w.box.hasRelay() && w.box.skew == 0 {
		for _, l := range those(w.post, func(l *letter) bool { return l.source == "woo" }) {
			l.reveal()
		}
	}
}

// unknown lists the letters about an order whose content the program lacks.
func (w *walk) unknown(o *order) []*letter {
	return those(w.post, func(l *letter) bool { return l.payment == o.payment && l.source != toPlugIn && !l.known })
}

// told reports whether the program has heard all that there is to hear of an order.
func (w *walk) told(o *order) bool {
	return !w.down && !w.unread && len(w.unknown(o)) == 0 && o.payment.back(func(r *payout) bool { return r.unknown == untold }) == 0
}

func (w *walk) lateLetter() bool {
	l := oneOf(w, those(w.post, func(l *letter) bool { return l.fate == late })...)
	return l != nil && w.deliver(l)
}

// letterAgain changes a byte, so that the program can't tell the repeat by its digest.
func (w *walk) letterAgain() bool {
	l := oneOf(w, those(w.post, func(l *letter) bool { return l.fate == arrived && l.source != byMouth && !l.payment.order.forgotten })...)
	if l != nil {
		l.body = append(l.body, ' ')
		w.deliver(l)
	}
	return l != nil
}
