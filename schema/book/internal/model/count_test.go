package model

import (
	"slices"

	"comanda/schema/book"
)

// counts are the price of the rules, and what they leave undone, by kind. A kind is counted once in a history, and a
// question once while its id is the same.
type counts struct{ by map[count]int }

type count struct{ heading, kind string }

const (
	ofPlayed    = "played"
	ofNeeded    = "needed questions"
	ofNeedless  = "needless questions"
	ofTooLow    = "sums too low in silence"
	ofTooHigh   = "sums too high in silence"
	ofTwice     = "paid twice"
	ofTwiceMute = "paid twice in silence"
)

func (w *world) count(heading, kind string) {
	if w.counts != nil {
		w.counts.by[count{heading, kind}]++
	}
}

func (w *world) countQuestions(s *book.Statement) {
	for _, q := range s.Questions {
		if slices.Contains(w.asked, q.ID) {
			continue
		}
		w.asked = append(w.asked, q.ID)
		if why := w.whyNeedless(q); why != "" {
			w.count(ofNeedless, why)
		} else {
			w.count(ofNeeded, string(q.Topic))
		}
	}
}

// whyNeedless names the kind of a question that one who knew the truth would not ask, or returns "".
func (w *world) whyNeedless(q book.Question) string {
	back := w.sum((*payout).stands)
	switch q.Topic {
	case book.AskInstead:
		return w.whyNeedlessInstead(q)
	case book.AskTwice:
		if w.isFalseWarning(q) {
			return "twice: " + w.kindOfReport(q)
		}
	case book.AskOverpaid:
		if max(back, w.heardOf()) <= w.total {
			return "overpaid: it was not"
		}
	case book.AskUncovered:
		if max(back, w.heardOf())+w.promiseWithKey(q.Return).amount <= w.total {
			return "uncovered: it was covered"
		}
	case book.AskDoubt:
		if !w.cancelled {
			return "doubt: nothing was cancelled"
		}
	}
	return ""
}

// kindOfReport says what a warning is about.
func (w *world) kindOfReport(q book.Question) string {
	t := w.toldAt(q.Refund)
	switch {
	case q.SKU != "":
		return "an article"
	case t == nil || t.teller == book.Person:
		return "a person's word"
	case t.date == 0:
		return "a report without a date"
	case t.of != nil && t.of.isOurs():
		return "an echo"
	case t.teller == book.Shop:
		return "a shop's record"
	}
	return "a gateway's refund"
}

func (w *world) whyNeedlessInstead(q book.Question) string {
	r := w.promiseWithKey(q.Return)
	why := "instead: an echo"
	for _, p := range w.payouts {
		if !w.shows(q, p) || p.isOurs() {
			continue
		}
		if p.paidInPlaceOf(r) {
			return ""
		}
		why = "instead: other money"
	}
	return why
}

// countOutcome counts what a history has ended with.
func (w *world) countOutcome(s *book.Statement) {
	w.count(ofPlayed, "histories")
	if w.ordinary && len(w.told) > 0 {
		w.count(ofPlayed, "ordinary ones with an echo")
	}
	for _, p := range w.payouts {
		if p.isOurs() {
			w.count(ofPlayed, "refunds of ours")
		}
	}
	w.eachPaidTwice(func(ours, byHand *payout) {
		due, since := w.fateOf(ours, byHand)
		if w.twiceWasTold(s, byHand, since) {
			w.count(ofTwice, "a person is told")
		} else {
			w.count(ofTwiceMute, string(due))
		}
	})
	truth := amountOf(w.heardOf())
	switch {
	case len(s.Questions) > 0:
	case truth.Above(shown(s)):
		w.count(ofTooLow, w.hardestReport())
	case shown(s).Above(truth):
		w.count(ofTooHigh, w.hardestReport())
	}
}

// hardestReport names the kind of a history with a wrong sum, by the hardest thing in it.
func (w *world) hardestReport() string {
	has := func(fits func(told) bool) bool { return slices.ContainsFunc(w.told, fits) }
	switch {
	case w.falseStatus:
		return `the status "Refunded" misleads`
	case slices.ContainsFunc(w.payouts, func(p *payout) bool { return !p.stands() && p.way != byDispute }):
		return "a refund has failed"
	case w.anyDeleted:
		return "a record was deleted"
	case slices.ContainsFunc(w.payouts, func(p *payout) bool { return p.isOurs() && !p.knownAsOurs() && p.heard != 0 }):
		return "the echo of a send in doubt"
	case has(func(t told) bool { return t.isSum }):
		return "a shop's sum"
	case has(func(t told) bool { return t.teller == book.Person && t.gatewayID == "" }):
		return "a note without an id"
	case w.clockWasWrong || w.shopOff() != 0:
		return "a wrong clock"
	case w.throughShop:
		return "a refund through the shop"
	}
	return "a nameless record"
}
