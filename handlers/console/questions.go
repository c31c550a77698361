package console

import (
	"slices"

	"comanda/handlers/access"
	"comanda/handlers/acts"
	"comanda/schema/book"
)

// question is an open question about an order's money, in the shop's words.
type question struct {
	Text    string
	Hint    string       // what to look at before answering, or ""
	Refund  *book.Refund // that it is about, or nil
	Grave   bool         // too much money has left
	Answers []offer
}

// offer is a button that leads to an act's page.
type offer struct{ Label, Path string }

// topicAnswers are the labels of buttons that read differently under one topic.
var topicAnswers = map[book.Topic]map[book.Act]string{
	book.AskInstead:   {book.ActYes: "answer.instead.yes", book.ActNo: "answer.instead.no"},
	book.AskDoubt:     {book.ActPaid: "answer.doubt.yes", book.ActNo: "answer.doubt.no"},
	book.AskHeld:      {book.ActNo: "answer.held.no", book.ActGiveUp: "answer.held.give_up"},
	book.AskOurs:      {book.ActYes: "answer.ours.yes", book.ActSeen: "answer.ours.no"},
	book.AskUncovered: {book.ActRest: "answer.uncovered.rest"},
	book.AskDispute:   {book.ActNo: "answer.dispute.no"},
	book.AskCorrected: {book.ActNo: "answer.held.no"},
	book.AskMissing:   {book.ActSeen: "answer.missing.seen"},
}

func (v *visit) mayOperate() bool { return access.VisitorOf(v.Context).MayOperate() }

// questions words a statement's questions. Their buttons lead back to the page back.
func (v *visit) questions(s book.Statement, back string) (all []question) {
	for _, q := range s.Questions {
		one := v.lang.question(s, q)
		for _, do := range q.Answers {
			if v.mayOperate() {
				one.Answers = append(one.Answers, offer{v.lang.answer(q.Topic, do), moneyPath(s.OrderID, do, "question", q.ID, "back", back)})
			}
		}
		all = append(all, one)
	}
	return all
}

func (l *language) question(s book.Statement, q book.Question) question {
	word, ours, hint := "ask."+string(q.Topic), q.Amount, l.sayOr("hint."+string(q.Topic), "")
	if p, found := s.Return(q.Return); found {
		ours = p.Money()
	}
	r, about := s.Refund(q.Refund)
	switch {
	case q.Topic == book.AskHeld:
		word = "hold." + string(q.Hold)
	case q.Topic == book.AskFlawed && r.Flaw != "":
		word = "flaw." + string(r.Flaw)
	case q.Topic == book.AskDispute && q.Return != "":
		word, hint = "ask.dispute_parks", ""
	case q.Topic == book.AskDispute && r.State == book.Done:
		word, hint = "ask.dispute_lost", ""
	}
	one := question{Grave: q.Topic == book.AskTwice || q.Topic == book.AskOverpaid, Hint: hint,
		Text: l.sayOr(word, q.Text, "Sum", l.amount(q.Amount.String(), s.Currency), "Ours", l.amount(ours.String(), s.Currency))}
	if about {
		one.Refund = &r
	}
	return one
}

func (l *language) answer(topic book.Topic, do book.Act) string {
	if word := topicAnswers[topic][do]; word != "" {
		return l.say(word)
	}
	return l.say("money.offer." + string(do))
}

// parking returns a statement with only those questions that park a ticket.
func parking(s book.Statement, ticketID int64, effectType string) book.Statement {
	s.Questions = slices.DeleteFunc(slices.Clone(s.Questions), func(q book.Question) bool { return !acts.Parks(q, ticketID, effectType) })
	return s
}
