package receipt

import (
	"fmt"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/views"
)

// purse is an order's statement as the receipt reads it. It is empty for an order without one.
type purse struct {
	book.Statement
	facts   book.Facts
	returns map[string]book.Promised // by key

	// recent says that money has moved, or a person has acted on it, since the book was begun. Until then the order keeps
	// the receipt that an older release gave it, even where its sums were corrected.
	recent bool
}

func purseOf(s views.Story) purse {
	if s.Money == nil {
		return purse{}
	}
	p := purse{Statement: *s.Money, facts: s.Money.Facts(), returns: map[string]book.Promised{}}
	for _, r := range p.Returns {
		p.returns[r.Key] = r
	}
	p.recent = slices.ContainsFunc(p.Refunds, func(r book.Refund) bool { return !r.Carried }) ||
		slices.ContainsFunc(p.facts.Remarks, func(r book.Remark) bool { return r.Says == book.Acted })
	return p
}

func (p purse) say(a money.Amount) string { return a.Like(p.Amount).String() + " " + p.Currency }

func (p purse) question(t book.Topic) (book.Question, bool) {
	i := slices.IndexFunc(p.Questions, func(q book.Question) bool { return q.Topic == t })
	if i < 0 {
		return book.Question{}, false
	}
	return p.Questions[i], true
}

// completes reports whether a return sends a rest, or pays a simulated one for real.
func completes(r book.Promised) bool { return r.Cause == book.ForRest || r.Cause == book.ForReal }

// ofWhole reports whether a key is that of a return which completes the order's own refund.
func (p purse) ofWhole(key string) bool {
	r := p.returns[key]
	if !completes(r) {
		return false
	}
	return r.Completes == "" || isWhole(p.returns[r.Completes]) || p.ofWhole(r.Completes)
}

// paidForReal reports whether a real refund has taken the place of a key's simulated one.
func (p purse) paidForReal(key string) bool {
	return slices.ContainsFunc(p.Returns, func(r book.Promised) bool { return r.Cause == book.ForReal && r.Completes == key && !r.Paid.IsZero() })
}

// carried reports whether an upgrade has found money that went back, or a shop's word about it.
func (p purse) carried() bool {
	isFound := func(r book.Remark) bool { return r.Carried && r.Says != book.Kept && r.Says != book.Seen } // those two are its own words
	return slices.ContainsFunc(p.facts.Movements, func(m book.Movement) bool { return m.Carried }) || slices.ContainsFunc(p.facts.Remarks, isFound)
}

// cancellation is the word that has ended an accepted order. Of any other order a shop's word is only an echo.
func (p purse) cancellation() (said book.Remark) {
	if !p.Cancelled || p.facts.Order.Standing != book.Accepted {
		return said
	}
	for _, r := range p.facts.Remarks {
		ends := r.Says == book.Cancelled || r.Says == book.Released || r.Says == book.Withdrawn
		if ends && r.At == p.CancelledAt && !r.Carried {
			said = r
		}
	}
	return said
}

// paidTooMuch: the customer has got more than was owed, and no person has seen to that.
func (f facts) paidTooMuch() (Verdict, bool) {
	if q, open := f.money.question(book.AskTwice); open && f.money.recent {
		return f.money.paidTwice(q), true
	}
	if q, open := f.money.question(book.AskOverpaid); open && (f.money.recent || len(partsOf(f.Story)) > 0) {
		return Verdict{Code: Overpaid, N: 1, Text: "overpaid: " + f.money.say(q.Amount) + " more went back than was paid"}, true
	}
	return Verdict{}, false
}

var tellers = map[book.Teller]string{book.Shop: "the shop recorded", book.Gateway: "the gateway refunded", book.Person: "a person noted",
	book.Comanda: "another order with this payment got"}

func (p purse) paidTwice(q book.Question) Verdict {
	if q.SKU != "" && q.Maybe {
		return Verdict{Code: MaybePaidTwice, N: 1, Text: "may have been paid twice: " + quote(q.SKU) + " was refunded more often than it was sold"}
	}
	if q.SKU != "" {
		return Verdict{Code: PaidTwice, N: 1, Text: "paid twice: " + p.say(q.Amount) + " more went back for " + quote(q.SKU) + " than it cost"}
	}
	if !q.Maybe {
		return Verdict{Code: PaidTwice, N: 1, Text: "paid twice: " + p.say(q.Amount) + " went back by comanda and in another way too"}
	}
	if q.Return == "" {
		return Verdict{Code: MaybePaidTwice, N: 1, Text: "may have been paid twice: " + p.say(q.Amount) + " went back by hand, and the shop's plug-in pays out the record of that"}
	}
	payer := "a person settled "
	if slices.ContainsFunc(p.facts.Movements, func(m book.Movement) bool { return m.Teller != book.Person && m.Pays == q.Return }) {
		payer = "comanda sent "
	}
	text := "may have been paid twice: " + payer + p.say(p.returns[q.Return].Money())
	for _, n := range q.News {
		text += ", and " + tellers[n.Teller] + " " + p.say(n.Amount)
		if n.Reference != "" {
			text += " (" + n.Reference + ")"
		}
	}
	return Verdict{Code: MaybePaidTwice, N: 1, Text: text}
}

// owing: money is still owed, and no ticket will pay it.
func (f facts) owing() (Verdict, bool) {
	for _, q := range f.money.Questions {
		r := f.money.returns[q.Return]
		hasOpenTicket := book.Ticket{ID: r.TicketID, Status: r.Status}.Open()
		if q.Topic == book.AskInstead && !hasOpenTicket && f.money.recent {
			return Verdict{Code: Owing, N: 1, Text: "needs a person: " + f.money.say(r.Lacks) + " may not have gone back"}, true
		}
	}
	q, open := f.money.question(book.AskRest)
	return f.owes(q.Amount), open && f.money.recent
}

func (f facts) owes(amount money.Amount) Verdict {
	return Verdict{Code: Owing, N: 1, Text: "needs a person: " + f.money.say(amount) + " have not gone back"}
}

// givenUp reports whether a ticket was discarded with its purpose unmet.
func (f facts) givenUp(t outbox.Ticket) bool {
	r := f.money.returns[t.Key]
	switch {
	case t.Status != outbox.StatusDiscarded || t.Withdrawn() || t.Cancelled() || r.Completes != "": // the return that it completes tells
		return false
	case t.Cause.Code == outbox.CauseNoRecord, endedByRun(t):
		return false
	case t.Replaced():
		return r.Promise != book.Stands
	}
	return f.money.cancellation().Seq == 0 || outbox.IsRefund(t.EffectType) || t.EffectType == outbox.TicketInventoryRelease
}

func (f facts) linesCancelled() (n int) {
	for _, t := range f.Tickets {
		if t.Cancelled() {
			n++
		}
	}
	return n
}

// cancelled: the order was ended after it was accepted, or each of its lines was.
func (f facts) cancelled() (Verdict, bool) {
	out := f.kinds[outbox.LedgerInventory]
	someWentOut := out > 0 || f.kinds[followsShop] > 0 // an edit may have replaced all the decided lines
	switch {
	case f.money.cancellation().Seq == 0 && (someWentOut || f.linesCancelled() == 0):
		return Verdict{}, false
	case out == 0:
		return Verdict{Code: Cancelled, Text: "cancelled: no line had gone out"}, true
	}
	return Verdict{Code: Cancelled, N: out, Text: fmt.Sprintf("cancelled: %s, %d released",
		f.ways(outbox.LedgerInventory).say("inventory taken", plural(out, "line")), f.linesReleased())}, true
}

// moneyText ends a verdict with the money that the order's own tickets do not account for.
func (f facts) moneyText() (text string) {
	p := f.money
	sums := map[string]money.Amount{}
	for _, r := range p.Refunds {
		if phrase, amount := p.tell(r); r.Counts && !r.Carried {
			sums[phrase] = sums[phrase].Add(amount)
		}
	}
	for _, phrase := range []string{asRest, forReal, notMoved, wentOutside, byShopsWord, offDebt, underWay} {
		if !sums[phrase].IsZero() {
			text += "; " + fmt.Sprintf(phrase, p.say(sums[phrase]))
		}
	}
	if slices.ContainsFunc(p.facts.Remarks, sawTooMuch) {
		text += "; more went back than was owed, and a person has seen to it"
	}
	if slices.ContainsFunc(p.facts.Remarks, sawMaybeTwice) {
		text += "; the customer may have been paid twice, and a person has seen to it"
	}
	return text
}

func sawMaybeTwice(r book.Remark) bool {
	_, maybe := r.SeenQuestion()
	return maybe && !r.Carried
}

func sawTooMuch(r book.Remark) bool {
	topic, maybe := r.SeenQuestion()
	return !maybe && !r.Carried && (topic == book.AskTwice || topic == book.AskOverpaid)
}

const (
	asRest      = "%s sent as a rest"
	forReal     = "%s paid for real after a simulation"
	notMoved    = "no money moved for %s, which was simulated"
	wentOutside = "%s went back outside comanda"
	byShopsWord = "%s given back by the shop's word"
	offDebt     = "%s taken off the debt at the shop"
	underWay    = "%s under way outside comanda"
)

// tell picks the phrase of moneyText for a refund, or "".
func (p purse) tell(r book.Refund) (phrase string, amount money.Amount) {
	var pays book.Promised
	if len(r.Pays) > 0 {
		pays = p.returns[r.Pays[0]]
	}
	switch {
	case r.Way == book.Simulated && pays.Cause != book.ForRefusal && pays.Cause != book.ForTakingBack:
		return notMoved, r.Amount
	case r.Origin == book.Ours:
		return map[book.Cause]string{book.ForRest: asRest, book.ForReal: forReal}[pays.Cause], r.Amount
	case r.Way == book.ByDebt:
		return offDebt, r.Amount
	case r.State == book.Pending:
		return underWay, r.Free
	case r.Origin == book.ShopsWord:
		return byShopsWord, r.Free
	}
	return wentOutside, r.Free
}
