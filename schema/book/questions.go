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
		AskCorrected, AskPaidLate, AskStopped, AskAccount}
}

// questions lists the open questions, the gravest first.
func (w *work) questions() []Question {
	all := slices.Concat(w.askOfReturns(), w.askOfRefunds(), w.askOfOrder())
	all = slices.DeleteFunc(all, func(q Question) bool { return w.seen(q.ID) })
	for i := range all {
		all[i].Amount = all[i].Amount.Like(w.Order.Amount)
	}
	topics := Topics()
	slices.SortStableFunc(all, func(a, b Question) int {
		return cmp.Compare(slices.Index(topics, a.Topic), slices.Index(topics, b.Topic))
	})
	return append([]Question{}, all...)
}

func (w *work) seen(id string) bool {
	return slices.ContainsFunc(w.Remarks, func(r Remark) bool { return r.Says == Seen && r.Word == id })
}

func (w *work) askOfReturns() (all []Question) {
	for _, p := range w.returns {
		q := Question{Return: p.Key, TicketID: p.TicketID}
		switch open := p.ticket.Open(); {
		case open && p.ticket.Unknown: // Yes and No would be guesses
			all = append(all, w.askOurs(p)...)
		case open:
			if parks := w.statement.Gate(p.Key); parks != nil && parks.Topic != "" {
				all = append(all, *parks)
			}
		case !p.Lacks.IsZero():
			q.ID, q.Topic, q.Amount, q.Answers = fmt.Sprintf("%s:%d", AskRest, p.Seq), AskRest, p.Lacks, []Act{ActRest, ActGiveUp}
			q.Text = fmt.Sprintf("%s of a refund of %s have not gone back, and nothing is on its way", w.say(p.Lacks), w.say(p.Money()))
			all = append(all, q)
		}
		if twice, e := w.paidTwice(p); !twice.IsZero() {
			q.ID, q.Topic, q.Amount, q.Refund, q.Answers = fmt.Sprintf("%s:%d:%s", AskTwice, p.Seq, twice.Short()), AskTwice, twice, e, []Act{ActSeen}
			q.Text = fmt.Sprintf("the customer was paid twice: %s went back by comanda and in another way too", w.say(twice))
			all = append(all, q)
		}
	}
	return all
}

// askOurs proposes a new refund as ours, where the gateway can't say so and the answer to our send was lost.
func (w *work) askOurs(p *Promised) []Question {
	for _, e := range w.counted {
		keyless := slices.ContainsFunc(e.Movements, func(m Movement) bool { return m.Keyless })
		if p.Status == "review" && e.perhapsOurs && keyless && e.free.Equal(p.Money()) && e.known > p.ticket.SentSeq {
			return []Question{{ID: fmt.Sprintf("%s:%d:%d", AskOurs, p.Seq, e.ID), Topic: AskOurs, Return: p.Key, TicketID: p.TicketID, Refund: e.ID, Amount: e.Amount,
				Answers: []Act{ActYes, ActSeen}, Text: fmt.Sprintf("the answer to a refund of %s was lost, and the gateway has a new one of that amount%s: is it ours?", w.say(e.Amount), e.called())}}
		}
	}
	return nil
}

// wholeSeconds is how much a vendor rounds its times down, in milliseconds.
const wholeSeconds = 1000

// paidTwice is the amount by which a return was paid too much. An equal outside refund counts if it was made while ours
// was on its way, and no person has said that it was another; its id is then returned too.
func (w *work) paidTwice(p *Promised) (money.Amount, int64) {
	paid := p.Paid
	for _, child := range w.returns {
		if child.Completes == p.Key {
			paid = paid.Add(money.Min(child.Paid, child.Money()))
		}
	}
	if paid.Above(p.Money()) || p.Paid.IsZero() || p.Simulated {
		return paid.Less(p.Money()), 0
	}
	i := slices.IndexFunc(w.counted, func(e *entry) bool { return e.Origin == Ours && slices.Contains(e.Pays, p.Key) })
	if i < 0 {
		return money.Amount{}, 0
	}
	ours := w.counted[i].Movements[0]
	for _, e := range w.counted {
		if e.Origin != Elsewhere || e.Kind != Refunded || e.Carried || e.perhapsOurs || !e.free.Equal(p.Money()) || !w.cameAfter(e, p) || w.answered(p, e) {
			continue
		}
		if e.known < ours.Seq || e.timed && p.At < e.madeAt && e.madeAt < ours.KnownAt-wholeSeconds {
			return e.free, e.ID
		}
	}
	return money.Amount{}, 0
}

func (w *work) aboutRefund(t Topic, e *entry) string { return fmt.Sprintf("%s:%d", t, e.ID) }

func (w *work) isFlawed(e *entry) bool { return e.Flaw != "" && e.Flaw != Zero }

var flawTexts = map[Flaw]string{
	Unreadable:    "a refund%s was reported without an amount that can be read, and is not counted: look at the gateway, and note it",
	OtherCurrency: "a refund%s was reported in another currency, and is not counted: look at the gateway, and note it",
	TwoAmounts:    "a refund%s was reported with two amounts, and the first is counted: look at the gateway",
}

func (w *work) askOfRefunds() (all []Question) {
	for _, e := range w.live() {
		ask := func(t Topic, text string, answers ...Act) {
			all = append(all, Question{ID: w.aboutRefund(t, e), Topic: t, Text: text, Amount: e.Amount, Refund: e.ID, Answers: answers})
		}
		switch failure, failed := e.firstIn(Failed); {
		case e.Struck || e.OrderID != w.Order.ID:
		case e.Kind == Chargeback && !failed:
			ask(AskDispute, fmt.Sprintf("the customer has disputed %s of this payment at the bank", w.say(e.Amount)), ActSeen)
			if e.State == Done {
				all[len(all)-1].ID += ":lost"
				all[len(all)-1].Text = fmt.Sprintf("the bank has taken %s of this payment back after a dispute", w.say(e.Amount))
			}
		case failed && e.Kind == Refunded && !failure.Carried && !w.paysStanding(e): // a return asks for its money by itself
			ask(AskFailed, fmt.Sprintf("a refund of %s that was made outside comanda%s has failed, so the customer has not got it", w.say(e.Amount), e.called()), ActSeen)
		case !failed && w.isFlawed(e) && !e.Movements[len(e.Movements)-1].Carried:
			ask(AskFlawed, fmt.Sprintf(flawTexts[e.Flaw], e.called()), ActSeen)
		case e.Counts && !e.Amount.IsZero() && w.isMissing(e):
			ask(AskMissing, fmt.Sprintf("the shop no longer lists its refund of %s%s, which still counts: did that money go back?", w.say(e.Amount), e.called()), ActSeen, ActStrike)
		}
	}
	return all
}

func (w *work) paysStanding(e *entry) bool {
	return e.Origin == Ours || slices.ContainsFunc(e.Pays, func(key string) bool {
		p := w.byKey[key]
		return p != nil && p.Promise == Stands && !e.Amount.Above(p.Money())
	})
}

// isMissing reports whether only a shop has told of a refund, and its newest complete report lacks it.
func (w *work) isMissing(e *entry) bool {
	if !e.onlyBy(Shop) || e.noted {
		return false
	}
	var newest Remark
	var lastListed int64
	first := e.Movements[0]
	for _, r := range w.Remarks {
		if r.Says != Listed {
			continue
		}
		if r.At > newest.At {
			newest = r
		}
		if slices.Contains(r.Names, first.OwnID) {
			lastListed = max(lastListed, r.At)
		}
	}
	return newest.At > cmp.Or(lastListed, first.KnownAt)
}

func (w *work) askOfOrder() (all []Question) {
	s := w.statement
	ask := func(t Topic, version any, amount money.Amount, text string, answers ...Act) {
		all = append(all, Question{ID: fmt.Sprintf("%s:%v", t, version), Topic: t, Text: text, Amount: amount, Answers: answers})
	}
	if !s.Overpaid.IsZero() && slices.ContainsFunc(w.counted, func(e *entry) bool { return e.OrderID == w.Order.ID }) {
		ask(AskOverpaid, s.Overpaid.Short(), s.Overpaid, fmt.Sprintf("%s more have gone back than the %s that were paid", w.say(s.Overpaid), w.say(s.Paid)), ActSeen)
	}
	if rest := s.Left.Less(w.debt); w.owedAll() && !rest.IsZero() {
		ask(AskRest, 0, rest, fmt.Sprintf("the customer has no goods, and %s have not gone back", w.say(rest)), ActRest, ActGiveUp)
	}
	if h := w.hold("", nil); h.Seq != 0 && w.Order.Standing == Accepted && !s.Cancelled {
		ask(AskHeld, h.Seq, s.Amount, holdText(h), ActNo, ActGiveUp)
		all[len(all)-1].Hold = Hold(h.Word)
	}
	if w.unreadable {
		ask(AskFlawed, 0, money.Amount{}, "a payment of this order has an amount that can't be read, and is not counted", ActSeen)
	}
	said := w.cancellation()
	echo := s.Left.IsZero() && s.Outside.IsZero() && s.Voided.IsZero() && !slices.ContainsFunc(s.Reduced, func(r Reduced) bool { return r.Return == "" })
	if said.Seq != 0 && !said.Carried && w.Order.Standing == Accepted && !echo {
		ask(AskStopped, said.Seq, s.Left, "the shop has cancelled this order after it was decided: its articles that had not gone out are stopped", ActSeen)
	}
	for _, r := range w.Remarks {
		if text, known := askTexts[Topic(r.Word)]; r.Says == Ask && known {
			ask(Topic(r.Word), r.Seq, r.Amount, text, ActSeen)
		}
	}
	return all
}

// askTexts are the sentences of the topics that a remark raises.
var askTexts = map[Topic]string{
	AskStopped:   "all the money of this order has gone back outside comanda: its articles that had not gone out are stopped",
	AskAccount:   "the shop reports this order as paid, and an earlier payment may have been for it or for another debt: check the customer's balance",
	AskCorrected: "the shop now names another payment for this order, and comanda keeps the first: check at the gateway which one is right, and that it was not paid twice",
	AskPaidLate:  "it was paid at the shop after it was declined, cancelled or taken back: deliver it, or give the money back there",
}

// OwedAll reports whether the customer gets no goods, and so is owed all that was paid.
func (s Statement) OwedAll() bool { return s.work.owedAll() }

func (w *work) owedAll() bool {
	return w.newest(Withdrawn).Seq != 0 || slices.ContainsFunc(w.Returns, func(r Return) bool { return r.Cause == ForRefusal || r.Cause == ForTakingBack })
}

// MayBeSeen reports whether a question ends when a person has seen to it. That of held goods does too: they stay held.
func (q Question) MayBeSeen() bool {
	return slices.Contains(q.Answers, ActSeen) || q.Topic == AskHeld && q.Return == ""
}
