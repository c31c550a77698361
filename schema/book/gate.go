package book

import (
	"fmt"
	"slices"

	"comanda/schema/money"
)

// Gate says why the ticket of a return must not be sent now, or returns nil. It asks whether the return is still owed, by
// the certain reading, and whether the payment covers it, by the likely one. The question has no Topic if there is nothing
// to decide.
func (s Statement) Gate(key string) *Question {
	w := s.work
	p := w.byKey[key]
	if p == nil || p.Promise != Stands {
		return &Question{Return: key, Text: "its return was given up or undone, so it is not owed"}
	}
	if p.lacksButForOwnSend().IsZero() {
		return &Question{Return: key, Text: "its return is paid already"}
	}
	objections := []func(*Promised) *Question{w.askUncollected, w.askHeld, w.askCorrected, w.askDisputed, w.askInstead, w.askUncovered, w.askDoubt}
	for _, objection := range objections {
		q := objection(p)
		if q != nil {
			return w.aboutReturn(q, p)
		}
	}
	return nil
}

// aboutReturn completes an objection to paying a return.
func (w *work) aboutReturn(q *Question, p *Promised) *Question {
	q.Return, q.TicketID = p.Key, p.TicketID
	q.Amount = q.Amount.Like(w.statement.Amount)
	q.ID = fmt.Sprintf("%s:%d:%d", q.Topic, p.Seq, q.Refund)
	for _, news := range q.News { // so that an answer to the page of a moment ago is no answer to more news
		if news.Refund != q.Refund {
			q.ID += fmt.Sprintf("-%d", news.Refund)
		}
	}
	return q
}

// Covers reports whether a person's confirmation could let a return's ticket go: it is owed, and the payment covers it.
func (s Statement) Covers(key string) bool {
	w := s.work
	p := w.byKey[key]
	if p == nil || p.Promise != Stands || w.uncollected {
		return false
	}
	return !p.Money().Above(w.mostFor(p))
}

// Room is the most that could be sent for a return now. The key "" stands for a new return.
func (s Statement) Room(key string) money.Amount {
	return s.work.room(s.work.byKey[key]).Like(s.Amount)
}

// ownSend is the pending refund that a ticket's own send has made. No send is weighed against it, or the repeat of a
// refund of all 1,000 would find nothing left.
func (p *Promised) ownSend() money.Amount {
	if !p.ticket.Unknown {
		return money.Amount{}
	}
	return p.pending
}

func (p *Promised) lacksButForOwnSend() money.Amount { return p.Lacks.Add(p.ownSend()) }

// mostFor is the most that a return's ticket may send.
func (w *work) mostFor(p *Promised) money.Amount { return money.Min(w.room(p), p.lacksButForOwnSend()) }

// room is how much of the payment has neither gone back nor may have by another return's send. Of 1,000, 300 have gone
// back and a send of 600 is in doubt: there is room for 100. p may be nil.
func (w *work) room(p *Promised) money.Amount {
	if p == nil {
		return w.held.Less(w.gone.Less(w.echoes()))
	}
	gone := w.goneBefore(p)
	for _, other := range w.returns {
		if other != p && other.ticket.Unknown && other.ticket.Open() {
			gone = gone.Add(other.Money().Less(other.Paid))
		}
	}
	return w.held.Less(gone.Less(w.echoes()).Less(p.ownSend()))
}

// goneBefore is the money that a return's send is weighed against. Simulated refunds have taken none from the real payment
// of one of them: beside 600 that were simulated and 650 that have gone back, 350 of 1,000 can still be paid.
func (w *work) goneBefore(p *Promised) money.Amount {
	for ; p != nil; p = w.byKey[p.Completes] {
		if p.Cause == ForReal {
			return w.gone.Less(w.statement.Simulated)
		}
	}
	return w.gone
}

// askUncollected holds the rule that nothing goes back before it has come in. The 1,000 of an order that is paid on
// delivery are still with the customer.
func (w *work) askUncollected(p *Promised) *Question {
	if !w.uncollected || w.room(p).IsZero() {
		return nil
	}
	return &Question{Topic: AskUncollected, Amount: p.Money(), Answers: []Action{ActGiveUp},
		Text: "the money of this order is still to be collected: its refund goes out once the shop reports it as paid"}
}

// askCorrected holds the rule that no refund goes against a payment of which the shop has changed its mind.
func (w *work) askCorrected(p *Promised) *Question {
	confirmed := w.confirmed(p.Key, AskCorrected)
	for _, r := range w.Remarks {
		if r.Says == Ask && Topic(r.Word) == AskCorrected && r.Seq > confirmed {
			return &Question{Topic: AskCorrected, Amount: p.Money(), Answers: []Action{ActNo, ActGiveUp}, Text: askTexts[AskCorrected]}
		}
	}
	return nil
}

// askUncovered holds the rule that never more goes back than was paid, whatever a person confirms. Of 1,000, 300 have gone
// back by hand, so a refund of 800 is offered as one of 700.
func (w *work) askUncovered(p *Promised) *Question {
	most := w.mostFor(p)
	if !p.Money().Above(most) {
		return nil
	}
	// If only another send in doubt stands in the way, to offer giving this one up would be a guess.
	butForDoubts := money.Min(p.lacksButForOwnSend(), w.held.Less(w.goneBefore(p).Less(p.ownSend())))
	if !p.Money().Above(butForDoubts) {
		return &Question{Waits: true, Text: "it waits until it is known whether another refund of this order was made: the payment does not cover both"}
	}
	answers := []Action{ActRest, ActGiveUp}
	if most.IsZero() {
		answers = []Action{ActGiveUp}
	}
	return &Question{Topic: AskUncovered, Amount: most, Answers: answers,
		Text: fmt.Sprintf("only %s of this refund of %s can still be given back", w.say(most), w.say(p.Money()))}
}

// askDoubt holds the rule that money in doubt is not sent without a person's word. The shop has cancelled an order of
// 1,000 and may have refunded it in doing so, so a refund of 300 waits.
func (w *work) askDoubt(p *Promised) *Question {
	inDoubt := w.statement.InDoubt
	confirmed := w.confirmed(p.Key, AskDoubt)
	needsThatMoney := p.Money().Above(w.room(p).Less(inDoubt))
	unanswered := slices.ContainsFunc(w.doubts, func(d doubt) bool { return d.seq > confirmed })
	if !needsThatMoney || !unanswered {
		return nil
	}
	cause := "a refund was reported that can't be counted"
	if w.cancellation().Seq != 0 {
		cause = "the shop has cancelled or refunded this order"
	}
	return &Question{Topic: AskDoubt, Amount: inDoubt, Answers: []Action{ActPaid, ActNo},
		Text: fmt.Sprintf("%s, so %s may have gone back outside comanda: check the payment's refunds at the gateway", cause, w.say(inDoubt))}
}

func (w *work) say(a money.Amount) string {
	return a.Like(w.Order.Amount).String() + " " + w.Order.Currency
}

// called is a refund's id in brackets, or "".
func (e *entry) called() string {
	if e.Reference == "" {
		return ""
	}
	return " (" + e.Reference + ")"
}
