package orders

import (
	"slices"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/schema/book"
)

// Question is an open question about an order's money, in the shop's words.
type Question struct {
	Text    string
	Hint    string       // what to look at before answering, or ""
	Refund  *book.Refund // that it is about, or nil
	News    []news       // the reports that it is about; they stand in place of Refund
	Grave   bool         // too much money has left
	Answers []page.Offer

	isOfRest bool // no ticket waits for the answer, so a No sends nothing
}

// topicAnswers are the labels of buttons that read differently under one topic.
var topicAnswers = map[book.Topic]map[book.Action]string{
	book.AskInstead:   {book.ActYes: "answer.instead.yes", book.ActNo: "answer.instead.no"},
	book.AskDoubt:     {book.ActPaid: "answer.doubt.yes", book.ActNo: "answer.doubt.no"},
	book.AskHeld:      {book.ActNo: "answer.held.no", book.ActGiveUp: "answer.held.give_up"},
	book.AskOurs:      {book.ActYes: "answer.ours.yes", book.ActSeen: "answer.ours.no"},
	book.AskUncovered: {book.ActRest: "answer.uncovered.rest"},
	book.AskDispute:   {book.ActNo: "answer.dispute.no"},
	book.AskCorrected: {book.ActNo: "answer.held.no"},
	book.AskMissing:   {book.ActSeen: "answer.missing.seen"},
}

// QuestionsOf words a statement's questions. Their buttons lead back to the page back.
func QuestionsOf(v *page.Visit, s book.Statement, back string) (all []Question) {
	for _, q := range s.Questions {
		one := WordQuestion(v.Lang, s, q)
		if v.MayOperate() {
			one.offerAnswers(v.Lang, s.OrderID, q, back)
		}
		all = append(all, one)
	}
	return all
}

// offerAnswers adds the buttons. Each report has its own Yes, and one No answers them all. The question's id changes when
// a report is added, so the button of an older page is refused.
func (one *Question) offerAnswers(l *page.Language, orderID string, q book.Question, back string) {
	button := func(do book.Action, refund int64) page.Offer {
		return page.Offer{Label: one.answerText(l, q.Topic, do), Path: MoneyPath(orderID, do, "question", q.ID, "refund", refund, "back", back)}
	}
	if q.Topic == book.AskCheaper {
		one.Answers = append(one.Answers, page.Offer{Label: l.Say("answer.cheaper"), Path: amountAlonePath(l, orderID, q.Amount)})
	}
	for _, do := range q.Answers {
		switch {
		case do == book.ActYes && len(q.News) > 1:
			for i, n := range q.News {
				one.News[i].Offers = []page.Offer{button(do, n.Refund)}
			}
		case do == book.ActYes && len(q.News) == 1:
			one.Answers = append(one.Answers, button(do, q.News[0].Refund))
		case do == book.ActNo && len(q.News) > 1 && !one.isOfRest:
			no := button(do, 0)
			no.Label = l.Say("answer.instead.none")
			one.Answers = append(one.Answers, no)
		default:
			one.Answers = append(one.Answers, button(do, 0))
		}
	}
}

// only leaves a question with the one report that an answer is about.
func (one *Question) only(refund int64) {
	i := slices.IndexFunc(one.News, func(n news) bool { return n.Refund == refund })
	if i >= 0 {
		one.News = one.News[i : i+1]
	}
}

func WordQuestion(l *page.Language, s book.Statement, q book.Question) Question {
	word, ours, hint := "ask."+string(q.Topic), q.Amount, l.SayOr("hint."+string(q.Topic), "")
	p, isOfReturn := s.Return(q.Return)
	isOfRest := q.Topic == book.AskInstead && !book.Ticket{ID: p.TicketID, Status: p.Status}.Open()
	if isOfRest {
		ours = p.Lacks
	} else if isOfReturn {
		ours = p.Money()
	}
	oursText := l.Amount(ours.String(), s.Currency)
	r, about := s.Refund(q.Refund)
	byHand := handPaymentOf(s, q)
	switch {
	case q.Hold == book.OtherDecision && isOfReturn:
		word, hint = "hold.other_decision", l.Say("hint.other_decision_refund", "Ours", oursText)
	case q.Hold == book.OtherDecision:
		word, hint = "hold.other_decision", l.Say("hint.other_decision_goods")
	case q.Topic == book.AskHeld:
		word, hint = "hold."+string(q.Hold), l.SayOr("hint."+string(q.Hold), hint)
	case q.Topic == book.AskFlawed && r.Flaw != "":
		word = "flaw." + string(r.Flaw)
	case q.Topic == book.AskDispute && q.Return != "":
		word, hint = "ask.dispute_parks", ""
	case q.Topic == book.AskDispute && r.State == book.Done:
		word, hint = "ask.dispute_lost", ""
	case q.Topic == book.AskStopped && s.Trashed:
		word, hint = "ask.stopped_trashed", l.Say("hint.stopped_trashed")
	case q.Topic == book.AskStopped && s.Cancelled:
		word = "ask.stopped_cancelled"
	case q.Topic == book.AskDoubt && !s.Cancelled:
		word = "ask.doubt_amount"
	case q.SKU != "" && q.Maybe:
		word = "ask.maybe_article_twice"
		hint = l.Say("hint.article_twice")
	case q.SKU != "":
		word = "ask.article_twice"
		hint = l.Say("hint.article_twice")
	case q.Topic == book.AskRecord && byHand.RecordPays:
		word = "ask.record_pays"
		hint = l.Say("hint.record_pays", "Method", byHand.Method)
	case q.Topic == book.AskRecord && byHand.Method != "":
		hint = l.Say("hint.record_method", "Method", byHand.Method) + " " + hint
	case q.Topic == book.AskTwice && q.Return == "" && byHand.RecordPays:
		word = "ask.record_paid"
		hint = l.Say("hint.record_paid")
	case q.Topic == book.AskTwice && q.Maybe:
		word, hint = "ask.maybe_twice", l.Say("hint.maybe_twice")
	case q.Maybe: // the failed refund in News was joined with ours by its amount alone
		word, hint = "ask.maybe_failed", l.Say("hint.maybe_failed")
	case q.Topic == book.AskInstead && len(q.News) > 1:
		word = "ask.instead_of_several"
	}
	one := Question{Grave: q.Topic == book.AskTwice || q.Topic == book.AskOverpaid, Hint: hint, isOfRest: isOfRest,
		Text: l.SayOr(word, q.Text, "Sum", l.Amount(q.Amount.String(), s.Currency), "Ours", oursText, "Article", q.SKU,
			"Before", l.SayOr("outcome_before."+q.Outcome, ""))}
	one.News = askedNews(l, q, s.Currency, oursText)
	if about && len(one.News) == 0 {
		one.Refund = &r
	}
	if q.Topic == book.AskInstead && len(q.News) == 1 {
		one.askAlone(q.News[0])
	}
	return one
}

// handPaymentOf is the money paid by hand that a question is about. It is zero for a question about a return or anything else.
func handPaymentOf(s book.Statement, q book.Question) book.HandPayment {
	_, isOfRefund := s.Refund(q.Refund)
	if !isOfRefund || q.Return != "" {
		return book.HandPayment{}
	}
	for _, paid := range s.HandPayments() {
		if paid.Note.Seq == q.Refund {
			return paid
		}
	}
	return book.HandPayment{}
}

// askAlone makes the only report the question itself. Of a gateway's refund that is no copy, the topic's sentence says all.
func (one *Question) askAlone(n book.News) {
	if n.CopyOf != 0 || n.Teller != book.Gateway {
		one.Text = one.News[0].Text
	}
	one.Refund, one.News = &book.Refund{At: n.At, Reference: n.Reference}, nil
}

func (one *Question) answerText(l *page.Language, topic book.Topic, do book.Action) string {
	if one.isOfRest && do == book.ActNo {
		return l.Say("answer.instead.still_owed")
	}
	if word := topicAnswers[topic][do]; word != "" {
		return l.Say(word)
	}
	return l.Say("money.offer." + string(do))
}

// Parking returns a statement with only those questions that park a ticket.
func Parking(s book.Statement, ticketID int64, effectType string) book.Statement {
	s.Questions = slices.DeleteFunc(slices.Clone(s.Questions), func(q book.Question) bool { return !acts.Parks(q, ticketID, effectType) })
	return s
}
