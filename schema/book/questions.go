package book

import (
	"cmp"
	"fmt"
	"slices"

	"comanda/schema/money"
)

// Topics lists all topics, the gravest first.
func Topics() []Topic {
	return []Topic{AskTwice, AskOverpaid, AskInstead, AskOurs, AskDispute, AskFailed, AskUncovered, AskRest, AskDoubt, AskHeld, AskUncollected, AskFlawed, AskMissing,
		AskCorrected, AskPaidLate, AskOnHold, AskCheaper, AskDearer, AskStopped, AskAccount, AskRecord, AskUnrecord, askUnfinished, askUnchecked}
}

// questions lists the open questions, the gravest first.
func (w *work) questions() []Question {
	asked := []Question{} // JSON shows a nil list as null
	for _, p := range w.returns {
		asked = append(asked, w.askOfReturn(p)...)
		asked = append(asked, w.askPaidTwice(p)...)
	}
	ofArticles := w.askOfArticles()
	asked = append(asked, ofArticles...)
	asked = append(asked, w.askMaybeTwice(ofArticles)...)
	for _, e := range w.live() {
		asked = append(asked, w.askOfRefund(e)...)
		asked = append(asked, w.askOfHandPayment(e)...)
	}
	asked = append(asked, w.askOfOrder()...)
	asked = append(asked, w.askOfEdit()...)

	open := slices.DeleteFunc(asked, func(q Question) bool { return w.seen(q.ID) })
	for i := range open {
		open[i].Amount = open[i].Amount.Like(w.Order.Amount)
	}
	slices.SortStableFunc(open, func(a, b Question) int {
		topics := Topics()
		return cmp.Compare(slices.Index(topics, a.Topic), slices.Index(topics, b.Topic))
	})
	return open
}

// questionID names a question by the sequence number of what it is about.
func questionID(t Topic, seq int64) string { return fmt.Sprintf("%s:%d", t, seq) }

// askOfReturn holds the rule that Yes and No are offered only once ours is known not to have been made. While our send of
// 300 is in doubt, an outside refund of 300 may be that very send, and a No would pay the customer again.
func (w *work) askOfReturn(p *Promised) []Question {
	open := p.ticket.Open()
	switch {
	case open && p.ticket.Unknown:
		return w.askOurs(p)
	case open:
		parks := w.statement.Gate(p.Key)
		if parks == nil || parks.Topic == "" {
			return nil
		}
		return []Question{*parks}
	case !p.Lacks.IsZero():
		return w.askOfLack(p)
	}
	return nil
}

// askOfLack holds the rule that no rest is called unpaid while an unexplained refund may have paid it. The owner has paid a
// return of 500 with 300 and 200. After the Yes to the 300, a cashier must not be told to pay 200. A report that is
// likely a copy raises no question here, but the gate asks about it before the rest is sent.
func (w *work) askOfLack(p *Promised) []Question {
	hasFailedPayment := slices.ContainsFunc(w.certain, func(e *entry) bool {
		return slices.Contains(e.Pays, p.Key) && e.likely.last().State == Failed
	})
	instead := w.askInstead(p)
	hasOtherMoney := instead != nil && slices.ContainsFunc(instead.News, func(n News) bool { return n.CopyOf == 0 })
	rest := w.askRest(p)
	switch {
	case !hasOtherMoney, rest.Maybe: // a Maybe already sends the owner to the gateway before anything is paid
		return []Question{rest}
	case hasFailedPayment: // no other question tells of that failure
		return []Question{*w.aboutReturn(instead, p), rest}
	}
	return []Question{*w.aboutReturn(instead, p)}
}

// askRest asks about what a return lacks, when no ticket will pay it.
func (w *work) askRest(p *Promised) Question {
	q := Question{ID: questionID(AskRest, p.Seq), Topic: AskRest, Return: p.Key, TicketID: p.TicketID, Amount: p.Lacks, Answers: []Action{ActRest, ActGiveUp},
		Text: fmt.Sprintf("%s of a refund of %s have not gone back, and nothing is on its way", w.say(p.Lacks), w.say(p.Money()))}
	for _, e := range w.certain {
		if slices.Contains(e.Pays, p.Key) {
			w.doubtFailure(&q, e)
		}
	}
	return q
}

// doubtFailure holds the rule that a failure which is only guessed is told as a guess. We had the shop refund 300, and the
// gateway says that re_1 of 300 has failed. If re_1 was the owner's own refund, ours has gone through, and to send the
// rest would pay the customer twice. So it would if cash that paid the return is taken for the copy of a failed refund. paid
// is the refund by the certain reading.
func (w *work) doubtFailure(q *Question, paid *entry) {
	if !paid.stands() {
		return
	}
	for _, e := range w.certain {
		isTakenForOne := e.likely.last() == paid.likely.last()
		if e.State != Failed || !isTakenForOne {
			continue
		}
		failed := w.news(e)
		failed.Amount = e.Amount.Like(w.Order.Amount)
		q.Maybe, q.News = true, []News{failed}
		q.Text = fmt.Sprintf("a refund of %s%s has failed at the gateway, and it only may be the one that paid this return: "+
			"look at the gateway before you pay again, and part the two if they are different refunds", w.say(e.Amount), e.called())
	}
}

// askOurs holds the rule for a gateway that echoes no key. The answer to our 300 was lost, and its list has a new refund
// of 300. Only a person can say that it is ours.
func (w *work) askOurs(p *Promised) []Question {
	if p.Status != "review" {
		return nil
	}
	for _, e := range w.counted {
		fits := !e.echoed.IsZero() && e.Free.Equal(p.Money()) && e.known > p.ticket.SentSeq
		if e.isKeyless() && fits {
			return []Question{{ID: fmt.Sprintf("%s:%d:%d", AskOurs, p.Seq, e.ID), Topic: AskOurs, Return: p.Key, TicketID: p.TicketID, Refund: e.ID,
				Amount: e.Amount, Answers: []Action{ActYes, ActSeen},
				Text: fmt.Sprintf("the answer to a refund of %s was lost, and the gateway has a new one of that amount%s: is it ours?", w.say(e.Amount), e.called())}}
		}
	}
	return nil
}

var flawTexts = map[Flaw]string{
	Unreadable:    "a refund%s was reported without an amount that can be read, and is not counted: look at the gateway, and note it",
	OtherCurrency: "a refund%s was reported in another currency, and is not counted: look at the gateway, and note it",
	TwoAmounts:    "a refund%s was reported with two amounts, and the first is counted: look at the gateway",
}

// askOfRefund holds the rule that a refund which fails always needs a person, whoever made it. The owner has refunded 300
// in the dashboard, and believes that the customer has them. It also tells of disputes, and of records that are odd.
func (w *work) askOfRefund(e *entry) []Question {
	if e.Struck || e.OrderID != w.Order.ID {
		return nil
	}
	ask := func(t Topic, text string, answers ...Action) []Question {
		return []Question{{ID: questionID(t, e.ID), Topic: t, Text: text, Amount: e.Amount, Refund: e.ID, Answers: answers}}
	}
	failure, failed := e.firstIn(Failed)
	lastReport := e.Movements[len(e.Movements)-1]
	switch {
	case failed && (e.Kind == Chargeback || failure.Carried || w.returnAsksForIt(e)):
		return nil
	case failed && e.Origin == Ours:
		ours := ask(AskFailed, fmt.Sprintf("a refund of %s%s has failed, so the customer has not got it", w.say(e.Amount), e.called()), ActSeen)
		for _, certain := range w.certain {
			if certain.likely == e {
				w.doubtFailure(&ours[0], certain)
			}
		}
		return ours
	case failed:
		return ask(AskFailed, fmt.Sprintf("a refund of %s that was made outside comanda%s has failed, so the customer has not got it", w.say(e.Amount), e.called()), ActSeen)
	case e.Kind == Chargeback && e.State == Done:
		lost := ask(AskDispute, fmt.Sprintf("the bank has taken %s of this payment back after a dispute", w.say(e.Amount)), ActSeen)
		lost[0].ID += ":lost" // to have seen the dispute is not to have seen its end
		return lost
	case e.Kind == Chargeback:
		return ask(AskDispute, w.disputeText(e), ActSeen)
	case e.isFlawed() && !lastReport.Carried:
		return ask(AskFlawed, fmt.Sprintf(flawTexts[e.Flaw], e.called()), ActSeen)
	case w.isMissing(e):
		return ask(AskMissing, fmt.Sprintf("the shop no longer lists its refund of %s%s, which still counts: did that money go back?", w.say(e.Amount), e.called()), ActSeen, ActStrike)
	}
	return nil
}

// returnAsksForIt reports whether all of a failed refund is money that a return lacks again. That return asks by itself,
// unless nothing is left to pay it with: the 300 that paid it fail, while a dispute holds all 1,000.
func (w *work) returnAsksForIt(e *entry) bool {
	for _, key := range e.Pays {
		p := w.byKey[key]
		if p != nil && p.uncovered {
			return false
		}
	}
	if e.Origin == Ours {
		return true
	}
	return slices.ContainsFunc(e.Pays, func(key string) bool {
		p := w.byKey[key]
		return p != nil && p.Promise == Stands && !e.Amount.Above(p.Money())
	})
}

// isMissing holds the rule that a record which its shop no longer lists still counts, and a person is asked. Staff delete
// the record of 300 that were really paid, and plug-ins delete that of 300 that have failed.
func (w *work) isMissing(e *entry) bool {
	onlyRecorded := e.onlyBy(Shop) && !e.noted
	if !onlyRecorded || !e.Counts || e.Amount.IsZero() {
		return false
	}
	return w.isUnlisted(e.Movements[0])
}

// isUnlisted reports whether the shop's newest list of refunds lacks a record, of which first is the first report.
func (w *work) isUnlisted(first Movement) bool {
	var firstListed, lastListed, lastLacked int64
	for _, r := range w.Remarks {
		if r.Says != Listed {
			continue
		}
		if slices.Contains(r.Names, first.OwnID) {
			firstListed, lastListed = earlier(firstListed, r.At), max(lastListed, r.At)
		} else {
			lastLacked = max(lastLacked, r.At)
		}
	}
	if firstListed == 0 && !first.isLegacy() { // the lists are dated by the shop's clock
		firstListed = first.At
	}
	// Of two lists of one second, the one without an older record is the newer.
	return lastLacked > cmp.Or(firstListed, first.KnownAt) && lastLacked >= lastListed
}

// askOfOrder lists the questions that are about no single return or refund.
func (w *work) askOfOrder() (all []Question) {
	s := w.statement
	ask := func(t Topic, seq int64, amount money.Amount, text string, answers ...Action) Question {
		return Question{ID: questionID(t, seq), Topic: t, Text: text, Amount: amount, Answers: answers}
	}
	hasOwnRefund := slices.ContainsFunc(w.counted, func(e *entry) bool { return e.OrderID == w.Order.ID })
	if !s.Overpaid.IsZero() && hasOwnRefund {
		all = append(all, Question{ID: fmt.Sprintf("%s:%s", AskOverpaid, s.Overpaid.Short()), Topic: AskOverpaid, Amount: s.Overpaid, Answers: []Action{ActSeen},
			Text: fmt.Sprintf("%s more have gone back than the %s that were paid", w.say(s.Overpaid), w.say(s.Paid))})
	}
	rest := s.Left.Less(w.debt)
	if w.owedAll() && !rest.IsZero() {
		all = append(all, ask(AskRest, 0, rest, fmt.Sprintf("the customer has no goods, and %s have not gone back", w.say(rest)), ActRest, ActGiveUp))
	}
	h := w.hold("", nil)
	if h.Seq != 0 && w.Order.Standing == Accepted && !s.Cancelled {
		q := ask(AskHeld, h.Seq, s.Amount, holdText(h), ActNo, ActGiveUp)
		q.Hold, q.Outcome = Hold(h.Word), outcomeOf(h)
		all = append(all, q)
	}
	if w.unreadable {
		all = append(all, ask(AskFlawed, 0, money.Amount{}, "a payment of this order has an amount that can't be read, and is not counted", ActSeen))
	}
	if w.cancellationIsNews() {
		text := "the shop has cancelled this order after it was decided: its articles that had not gone out are stopped"
		all = append(all, ask(AskStopped, w.cancellation().Seq, s.Left, text, ActSeen))
	}
	for _, r := range w.Remarks {
		text, known := askTexts[Topic(r.Word)]
		if r.Says == Ask && known && !w.isOfPastHold(r) && !w.isStopBeforeCancellation(r) {
			all = append(all, ask(Topic(r.Word), r.Seq, r.Amount, text, ActSeen))
		}
	}
	return all
}

// isOfPastHold reports whether a remark asks about a hold that has ended, so that nothing is left to see to.
func (w *work) isOfPastHold(ask Remark) bool {
	if Topic(ask.Word) != AskOnHold {
		return false
	}
	return !w.statement.OnHold || ask.Seq < w.newest(OnHold).Seq
}

// isStopBeforeCancellation reports whether a remark tells of stopped goods, and the shop has cancelled the order since. It
// would not have been made after the cancellation, which asks by itself if there is money to decide about.
func (w *work) isStopBeforeCancellation(ask Remark) bool {
	return Topic(ask.Word) == AskStopped && w.cancellation().Seq > ask.Seq && !w.statement.Trashed
}

// cancellationIsNews reports whether the shop has cancelled an accepted order, and there is money to decide about: the
// customer has paid some that has not gone back. Or the shop loses money, perhaps without meaning to: the trash ends a debt
// although staff may only tidy up, and an authorisation expires by itself.
func (w *work) cancellationIsNews() bool {
	s, said := w.statement, w.cancellation()
	if said.Seq == 0 || said.Carried || w.Order.Standing != Accepted {
		return false
	}
	mayBeUnmeant := s.Trashed || said.Says == Released
	if mayBeUnmeant && w.Order.Amount.Above(w.givenBackOrPromised()) {
		return true
	}
	if s.NeverPaid() {
		return false
	}
	return !s.Left.IsZero() || !w.paidOff.IsZero()
}

// givenBackOrPromised is the share of the order that returns and refunds have taken.
func (w *work) givenBackOrPromised() money.Amount {
	taken := w.gone.Add(w.statement.Owed)
	for _, r := range w.Returns {
		if r.Promise != Undone {
			taken = taken.Add(r.ToAccount)
		}
	}
	return taken
}

// askTexts are the sentences of the topics that a remark raises.
var askTexts = map[Topic]string{
	AskStopped:   "all the money of this order has gone back outside comanda: its articles that had not gone out are stopped",
	AskAccount:   "the shop reports this order as paid, and an earlier payment may have been for it or for another debt: check the customer's balance",
	AskCorrected: "the shop now names another payment for this order, and comanda keeps the first: check at the gateway which one is right, and that it was not paid twice",
	AskOnHold:    "the shop has put this order on hold after it was handed on, and no rule on order.changed tells of that: see that it is not sent",
	AskPaidLate:  "it was paid at the shop after it was declined, cancelled or taken back: deliver it, or give the money back there",

	askUnchecked:  "the gateway has not said whether the refunds of this order still stand, and is not asked again: check there that none has failed",
	askUnfinished: "a refund of this order has stayed pending at the gateway for too long, so the customer may not have got it: look at the gateway",
}

// OwedAll reports whether the customer gets no goods, and so is owed all that was paid.
func (s Statement) OwedAll() bool { return s.work.owedAll() }

func (w *work) owedAll() bool {
	if w.newest(Withdrawn).Seq != 0 {
		return true
	}
	return slices.ContainsFunc(w.Returns, func(r Return) bool { return r.Cause == ForRefusal || r.Cause == ForTakingBack })
}

// MayBeSeen reports whether a question ends when a person has seen to it. That of held goods does too: they stay held.
func (q Question) MayBeSeen() bool {
	heldGoods := q.Topic == AskHeld && q.Return == ""
	return heldGoods || slices.Contains(q.Answers, ActSeen)
}
