package receipt

import (
	"slices"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// ways counts how effects came about.
type ways struct{ once, confirmed, again, byOperator, unmoved, byShop int }

// ways counts the ledger's rows of some kinds; "" is all. A simulated refund that was paid for real is left out.
func (f facts) ways(kinds ...string) (w ways) {
	for _, l := range f.Ledger {
		switch {
		case (kinds[0] != "" && !slices.Contains(kinds, f.kindOf(l))) || f.money.paidForReal(l.EffectKey):
		case f.Simulated[l.EffectKey], l.How == outbox.Unkept:
			w.unmoved++
		case l.How == shop.ByShop:
			w.byShop++
		case l.How == "local" && f.effects[l.EffectKey] == 1 && !f.wasUnclear(f.tickets[l.EffectKey].ID):
			w.once++
		case l.How == "remote" && f.sentAgain(l.EffectKey):
			w.again++
		case l.How == "remote":
			w.confirmed++
		default: // also a ticket that was simulated after an operator said that no target had done it
			w.byOperator++
		}
	}
	return w
}

// refundWays counts the shares of the order's own refund. One that was paid otherwise in part has no ledger row.
func (f facts) refundWays() ways {
	w := f.ways(outbox.LedgerRefund, restOfWhole)
	for _, r := range f.money.Returns {
		if f.tickets[r.Key].Replaced() && !r.Paid.IsZero() && (isWhole(r) || f.money.ofWhole(r.Key)) {
			w.byOperator++
		}
	}
	return w
}

func (w ways) none() bool { return w == ways{} }

// sentAgain reports whether an operator had a ticket with an unknown outcome sent again.
func (f facts) sentAgain(key string) bool {
	t := f.tickets[key]
	for _, act := range f.Acts {
		confirmedRetry := act.Code == outbox.LogRetried && act.Confirmed
		if act.Subject == outbox.TicketSubject(t.ID) && confirmedRetry && f.risked(t.ID, act.Seq) {
			return true
		}
	}
	return false
}

// risked reports whether a retry at a sequence number may have repeated an effect. It can't if the effect was known to
// have failed, or if it was pending at the target and no send followed.
func (f facts) risked(ticket, retry int64) bool {
	var doubt, accepted, sent bool
	for _, a := range f.Attempts {
		switch {
		case a.TicketID != ticket:
		case a.Seq >= retry:
			sent = sent || a.Kind == "send"
		case is(a, shop.FailedLater) || (a.Kind == "lookup" && is(a, outbox.Evidence(outbox.FoundFailed))):
			doubt, accepted = false, false
		default:
			doubt, accepted = doubt || unclear(a), accepted || is(a, outbox.Accepted)
		}
	}
	return doubt && (sent || !accepted)
}

// wasUnclear reports whether a ticket had an unclear send.
func (f facts) wasUnclear(ticket int64) bool {
	for _, a := range f.Attempts {
		if a.TicketID == ticket && unclear(a) {
			return true
		}
	}
	return false
}

func (w ways) code() string {
	switch n := w.once + w.confirmed + w.again + w.byOperator + w.unmoved + w.byShop; n {
	case w.once:
		return "once"
	case w.confirmed:
		return "confirmed"
	case w.again:
		return "sent_again"
	case w.byOperator:
		return "by_hand"
	case w.unmoved:
		return "not_moved"
	case w.byShop:
		return "by_shop"
	}
	return "mixed"
}

// say says of a deed how it came about; of is its object, or "".
func (w ways) say(deed, of string) string {
	if of != "" {
		of = " for " + of
	}
	switch w.code() {
	case "once":
		return deed + " exactly once" + of
	case "confirmed":
		return deed + " effectively once" + of + ", confirmed by the target"
	case "sent_again":
		return deed + of + ", confirmed by the target after it was sent again by hand: it may have happened before"
	case "by_hand":
		return deed + of + ", noted by hand"
	case "by_shop":
		return deed + of + " by the shop itself"
	case "not_moved":
		return "accepted" + of + ": stock not moved by comanda"
	}
	return deed + of + ": " + counted{{w.once, "exactly once"}, {w.confirmed, "confirmed by the target"},
		{w.again, "sent again by hand and may have happened before"}, {w.byOperator, "noted by hand"}, {w.unmoved, "not moved by comanda"}, {w.byShop, "by the shop itself"}}.String()
}
