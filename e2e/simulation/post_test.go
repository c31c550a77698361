//go:build integration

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
		case l.fate == arrived || w.calm || l.source == fromTill || (l.first && chance(l.dice, 70)):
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
		w.shop.failures++
		if a.taken() {
			w.shop.failures = 0
		}
	}
	switch misdated := a.status == http.StatusUnauthorized && (w.box.skew != 0 || w.refusesStripe()); {
	case a.taken():
		l.fate = arrived
		w.counts.add("webhook delivered")
		w.tell(o, "  a webhook comes: %s", l.about)
		w.learn(l)
		l.noteSum()
		return true
	case a.status/100 == 4 && !misdated:
		w.fault(o, refusesWork, "the webhook %s gets %v", l.about, a)
	case a.status/100 != 4 && !w.offline && !w.box.impaired() && !w.rough && w.box.up() && time.Since(w.box.startedAt) > time.Minute:
		w.fault(o, refusesWork, "the webhook %s gets %v, although nothing is wrong", l.about, a)
	}
	w.counts.add("webhook refused")
	o.changed = true
	switch {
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

// noteSum follows the sums that the program gets from the kiosk. A letter that comes late looks like a fall.
func (l *letter) noteSum() {
	if l.source != "kiosk" {
		return
	}
	sale := l.payment.sale
	if l.sum < sale.toldSum {
		sale.fellAt = time.Now()
	}
	sale.toldSum = l.sum
}

// copyToShop lets the shop's plug-in follow a refund.
func (w *walk) copyToShop(o *order, r *payout) {
	before := len(o.payment.sale.listed())
	w.shop.hear(r)
	if len(o.payment.sale.listed()) != before {
		w.tell(o, "the shop's plug-in follows %s, which is %s", r.id, r.state)
	}
}

// passOn has the staff tell the program what a gateway without webhooks shows. They leave most failures for it to find.
func (w *walk) passOn(l *letter) bool {
	o, r := l.payment.order, l.payout
	if w.box.impaired() || w.gap != nil || !o.arrived {
		return false
	}
	w.look(o)
	if l.known {
		return false
	}
	if r.key == "" && r.stands() {
		r.act = w.act(o, "note", object{"amount": decimal(r.amount), "way": "gateway", "reference": r.id})
		return true
	}
	i := slices.IndexFunc(o.tickets, func(t ticket) bool { return t.Key == r.ticket && t.Status == "done" })
	if r.stands() || i < 0 || !r.noticed || !o.counts(r) {
		return false
	}
	return w.onTicket(o, o.tickets[i], "fail", object{})
}

// followsWithin is the longest time between two looks at a refund that can still fail, with a day for a late one.
const followsWithin = 12 * day

// awaitLook lets the program find a failure that no webhook tells of, and reports whether it has.
func (w *walk) awaitLook(o *order) bool {
	unfound := func() bool {
		return slices.ContainsFunc(w.unknown(o), func(l *letter) bool { return l.source == byMouth && l.state == failed })
	}
	if !unfound() {
		return false
	}
	for began, pause := time.Now(), 10*time.Minute; unfound(); pause = min(3*pause, 12*time.Hour) {
		if time.Since(began) > followsWithin {
			w.fault(o, neverPaid, "a refund has failed at its gateway, and the program goes on counting it")
			return false
		}
		w.pass(pause)
		w.readTickets(o)
		w.look(o)
	}
	o.changed = true
	return true
}

// learn notes that the program has a letter's content.
func (w *walk) learn(l *letter) {
	if l.known || l.source == toPlugIn {
		return
	}
	o := l.payment.order
	l.known, o.changed, o.acknowledged = true, true, o.acknowledged || l.first
	l.reveal()
	if w.gap != nil {
		w.gap.letters = append(w.gap.letters, l)
	}
}

// reveal notes that the program has heard of the money in a letter.
func (l *letter) reveal() {
	if l.payout != nil && l.source != byMouth {
		l.payout.toldAt = cmp.Or(l.payout.toldAt, time.Now())
	}
	for _, rec := range l.records {
		rec.heardAt, rec.heardIn = cmp.Or(rec.heardAt, time.Now()), cmp.Or(rec.heardIn, l)
		if rec.money != nil && rec.money.id == "" {
			rec.money.toldAt = rec.heardAt
		}
	}
}

// unknown lists the letters about an order whose content the program lacks.
func (w *walk) unknown(o *order) []*letter {
	return those(w.post, func(l *letter) bool { return l.payment == o.payment && l.source != toPlugIn && !l.known })
}

// told reports whether the program has heard all that there is to hear of an order.
func (w *walk) told(o *order) bool {
	return !w.down && !w.unread && len(w.unknown(o)) == 0 && o.payment.back(func(r *payout) bool { return r.secret }) == 0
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
