package book

import (
	"cmp"
	"slices"
)

// askHeld parks the refund of an order that is held.
func (w *work) askHeld(p *Promised) *Question {
	h := w.hold(p.Key, p)
	if h.Seq == 0 {
		return nil
	}
	return &Question{Topic: AskHeld, Hold: Hold(h.Word), Outcome: outcomeOf(h), Amount: p.Money(), Answers: []Action{ActNo, ActGiveUp}, Text: holdText(h)}
}

// hold returns the remark for which a ticket waits, or an empty one. p is its return, or nil for goods.
//
// A payment is decided once: a second order that names the payment of 1,000 would get those 1,000, or their goods, again.
// An order that a stranger may have sent causes no real refund by itself, nor does a credit limit that nobody has set.
func (w *work) hold(key string, p *Promised) Remark {
	for _, r := range w.Remarks {
		if r.Says != Held || !w.stillHolds(r, key) {
			continue
		}
		switch Hold(r.Word) {
		case SamePayment, OtherDecision:
			if w.isDecidedAlikeSince(r) {
				continue
			}
			return r
		case LostPromise:
			return r
		case Unsigned, Token, NoLimit:
			if p != nil && w.Order.RealRefunds && p.isHeldBy(Hold(r.Word)) {
				return r
			}
		}
	}
	return Remark{}
}

// isDecidedAlikeSince reports whether a held order has come to the outcome that it had before a restore.
func (w *work) isDecidedAlikeSince(h Remark) bool {
	return outcomeOf(h) != "" && w.HasOutcome(outcomeOf(h))
}

// outcomeOf is the outcome that a held order had before a restore, or "" if the hold does not say.
func outcomeOf(h Remark) string {
	if Hold(h.Word) != OtherDecision || len(h.Names) == 0 {
		return ""
	}
	return h.Names[0]
}

// HasOutcome reports whether an order has come at least as far as an outcome: a Standing, or Withdrawn. An order that is
// taken back was accepted first.
func (f Facts) HasOutcome(outcome string) bool {
	if Says(outcome) == Withdrawn {
		return slices.ContainsFunc(f.Remarks, func(r Remark) bool { return r.Says == Withdrawn })
	}
	return f.Order.Standing == Standing(outcome) || (f.Order.Standing == TakenBack && Standing(outcome) == Accepted)
}

// OutcomeText says which outcome an order had before a restore.
func OutcomeText(outcome string) string {
	words := map[string]string{string(TakenBack): "taken back", string(Withdrawn): "cancelled",
		string(Undecided): "waiting for a person", string(Closed): "closed without a decision"}
	return "before the restore this order was " + cmp.Or(words[outcome], outcome) + ": check what has gone out for it"
}

// stillHolds reports whether a hold is on a ticket, and a person has released neither that ticket nor the whole order.
func (w *work) stillHolds(h Remark, key string) bool {
	if h.Seq < w.confirmed(key, AskHeld) {
		return false
	}
	if h.Return != "" {
		return h.Return == key
	}
	return h.Seq >= w.confirmed("", AskHeld)
}

// isHeldBy reports whether a hold on real refunds is about a return. A missing limit has caused only the refusal's refund.
// The other holds are about each return whose amount the order's sender chose. A person's own return needs no second person.
func (p *Promised) isHeldBy(h Hold) bool {
	if h == NoLimit {
		return p.Cause == ForRefusal
	}
	return p.Cause == ForRefusal || p.Cause == ForTakingBack || p.Cause == ForReal
}

func holdText(h Remark) string {
	switch Hold(h.Word) {
	case SamePayment:
		if len(h.Names) > 0 {
			return "its payment is that of the order " + h.Names[0]
		}
		return "its payment is that of another order"
	case OtherDecision:
		if outcomeOf(h) != "" {
			return OutcomeText(outcomeOf(h))
		}
		return "before a restore or a failover this order may have been decided the other way: check what has gone out for it"
	case LostPromise:
		return "it was promised before a restore, and has been entered again: send it if it is still owed"
	case Unsigned:
		return "its order came unsigned from outside, so a stranger may have sent it"
	case NoLimit:
		return "its order was refused only because no credit limit was found for its customer: confirm the refund or give it up, and set a limit with `comanda credit set`; a limit of 0 refunds without asking"
	}
	return "its order came with a token whose refunds wait for a person"
}
