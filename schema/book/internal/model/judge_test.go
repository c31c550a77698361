package model

import (
	"fmt"
	"slices"

	"comanda/schema/book"
)

// rule is a promise of the design. The judge takes each from there and from the world's books, never from the book's code.
type rule string

// The four that the book exists for.
const (
	noSendOnceTold rule = "no waiting refund is sent once comanda has been told of its payment"
	twiceIsTold    rule = "a return that was also paid in another way is told"
	anyOrder       rule = "reports give the same sums in any order"
	noQuestion     rule = "an ordinary refund meets no question"
)

// The others.
const (
	warnsByEvidence    rule = "no warning of a double payment goes against the evidence"
	articleIsTold      rule = "an article that is paid back more often than it was sold is told"
	newsParks          rule = "money that became known after a return parks its ticket"
	onlyIfOwed         rule = "no refund is sent that is not owed any more"
	neverBeyondPaid    rule = "never more is sent than was paid"
	sumsAreRight       rule = "the sums are right where nothing can be mistaken"
	sureMoneyCounts    rule = "money that has a name or a person's word counts"
	failureIsTold      rule = "a refund that counted and then fails needs a person"
	missingIsTold      rule = "a record that the shop no longer lists needs a person"
	disputeIsTold      rule = "a dispute parks refunds and needs a person"
	cancelledWaits     rule = "after a cancellation a refund waits for a person"
	decidedOnce        rule = "an order with the payment of another has no effect by itself"
	noAnswerInDoubt    rule = "no answer is offered while ours may have been made"
	knownIsNotProposed rule = "a refund whose id is known is never proposed as ours"
	wordIsKept         rule = "a person's answer is carried out"
	noLineLeaves       rule = "no line leaves once the order is cancelled or all its money is back"
)

var rules = []rule{noSendOnceTold, twiceIsTold, anyOrder, noQuestion, warnsByEvidence, articleIsTold, newsParks, onlyIfOwed, neverBeyondPaid, sumsAreRight, sureMoneyCounts,
	failureIsTold, missingIsTold, disputeIsTold, cancelledWaits, decidedOnce, noAnswerInDoubt, knownIsNotProposed, wordIsKept, noLineLeaves}

// breach is the first rule that a history has broken.
type breach struct {
	rule rule
	how  string
}

func (w *world) breaks(r rule, format string, args ...any) {
	if w.broken != nil {
		return
	}
	w.broken = &breach{rule: r}
	if w.telling {
		w.broken.how = fmt.Sprintf(format, args...)
	}
}

// remembered is what the judge keeps in mind beside the world's books.
type remembered struct {
	// ordinary holds while nothing has happened but our own refunds, under clocks that can be compared, and no nameless echo of one has
	// arrived beside a later return.
	ordinary bool

	clockWasWrong bool
	anyDeleted    bool
	falseStatus   bool  // the status "Refunded" has made a record that misleads
	lastSum       row   // the one that has arrived last
	newestList    int64 // the latest date of a complete report

	answeredNo []book.Question
	saidPays   []int64
	seen       []seenQuestion
	asked      []string // the ids of the questions that have been counted
}

// seenQuestion is a notice that the staff have seen to, with the last row at that time.
type seenQuestion struct {
	book.Question
	seq int64
}

// judgeStatement holds a statement against the world's books.
func (w *world) judgeStatement(s *book.Statement) {
	w.countQuestions(s)
	w.ordinary = w.ordinary && !slices.ContainsFunc(w.payouts, w.copyMayLookOlder)
	if w.ordinary && len(s.Questions) > 0 {
		w.breaks(noQuestion, "comanda asks: %s", s.Questions[0].Text)
	}
	w.judgeTwice(s)
	w.judgeArticles(s)
	w.judgeSums(s)
	w.judgeNotices(s)
	for _, q := range s.Questions {
		w.judgeWarning(q)
		w.judgeQuestion(q)
	}
}

func (w *world) judgeQuestion(q book.Question) {
	if q.Return == "" {
		return
	}
	r := w.promiseWithKey(q.Return)
	if w.ticket(r).Unknown && q.Topic != book.AskOurs && !q.MayBeSeen() {
		w.breaks(noAnswerInDoubt, "The send of %v is in doubt, and comanda offers %v: %s", r, q.Answers, q.Text)
	}
	if q.Topic == book.AskOurs && slices.ContainsFunc(w.moneyOf(q.Refund), (*payout).knownAsOurs) && w.toldAt(q.Refund).hasName() {
		w.breaks(knownIsNotProposed, "A refund whose id is known is proposed again: %s", q.Text)
	}
	if q.Topic != book.AskInstead {
		return
	}
	for _, before := range w.answeredNo {
		if before.Topic == q.Topic && before.Return == q.Return && slices.Equal(shownBy(before), shownBy(q)) {
			w.breaks(wordIsKept, "The staff have said no, and comanda asks the same again: %s", q.Text)
		}
	}
}

// wasTold reports whether a fitting question is open, or was seen to after a row was booked.
func (w *world) wasTold(s *book.Statement, since int64, fits func(book.Question) bool) bool {
	if slices.ContainsFunc(s.Questions, fits) {
		return true
	}
	return slices.ContainsFunc(w.seen, func(q seenQuestion) bool { return q.seq > since && fits(q.Question) })
}

// shows reports whether a question shows a report of some money.
func (w *world) shows(q book.Question, p *payout) bool {
	return slices.ContainsFunc(shownBy(q), func(seq int64) bool { return slices.Contains(w.moneyOf(seq), p) })
}

// judgeNotices looks for the notices of failures, disputes and missing records.
func (w *world) judgeNotices(s *book.Statement) {
	for _, p := range w.payouts {
		switch {
		case p.way == byDispute && p.standsAsHeard():
			if !w.wasTold(s, p.heard, func(q book.Question) bool { return q.Topic == book.AskDispute }) {
				w.breaks(disputeIsTold, "comanda knows of %v, and tells nobody.", p)
			}
		case p.way != byDispute && p.stoodFirst && !w.failureIsShown(s, p):
			w.breaks(failureIsTold, "comanda has counted %v, knows that it has failed, and tells nobody.", p)
		}
	}
	for _, r := range w.records {
		standsAlone := r.of != nil && r.of.way == inCash && r.of.noted == 0 && w.isUnmistakable(r)
		if r.missing && standsAlone && !w.wasTold(s, 0, func(q book.Question) bool { return q.Topic == book.AskMissing }) {
			w.breaks(missingIsTold, "The shop's newest report lacks %v, and nobody is asked.", r)
		}
	}
}

func (w *world) failureIsShown(s *book.Statement, p *payout) bool {
	if p.booked == book.Failed { // its ticket is with a person
		return true
	}
	if p.isOurs() && w.ticket(p.ticket).Unknown { // its ticket is still being looked up
		return true
	}
	if p.pays != nil && (p.credited || p.isOurs()) && w.wasTakenUpAfter(p.pays, p.failureRow) {
		return true
	}
	return w.wasTold(s, p.failureRow, func(q book.Question) bool { return q.Topic == book.AskFailed || q.Topic == book.AskRest })
}

// wasTakenUpAfter reports whether the staff have given a first return up, or have sent its rest since a row was booked.
func (w *world) wasTakenUpAfter(first *promise, seq int64) bool {
	return slices.ContainsFunc(w.promises, func(r *promise) bool { return r.first == first && (r.givenUp || r.seq > seq) })
}

// judgeGoods asks the gate about a line that still waits to leave, and about a release of stock.
func (w *world) judgeGoods(s *book.Statement) {
	if w.refused {
		return
	}
	stopped := s.GateGoods(book.LineOut, "line", "MUG", 1)
	hidden := w.sums && w.anyDeleted // a sum that has lost one record and gained another rises by less than that
	ours := w.sum(func(p *payout) bool { return p.standsAsHeard() && p.isOurs() })
	byOthers := w.sum(func(p *payout) bool { return p.standsAsHeard() && p.stands() && !p.isOurs() })
	back := ours + byOthers
	allIsBack := back >= w.total && ours < w.total && !hidden
	if stopped == "" && w.cancelled {
		w.breaks(noLineLeaves, "The order is cancelled, and a line leaves.")
	}
	if stopped == "" && w.held {
		w.breaks(decidedOnce, "The order has the payment of another, and a line leaves.")
	}
	if stopped == "" && allIsBack {
		w.breaks(noLineLeaves, "comanda has been told of %d that went back, %d of it by others, and a line leaves.", back, byOthers)
	}
	if stopped != "" && w.ordinary && !w.hasNamelessRows() {
		w.breaks(noQuestion, "A line is stopped: %s", stopped)
	}
	if why := s.GateGoods(book.LineBack, "release", "MUG", 1); why != "" && !w.cancelled {
		w.breaks(noQuestion, "A release of stock is stopped: %s", why)
	}
}

// hasNamelessRows reports whether a report has come that no name ties to an answered ticket.
func (w *world) hasNamelessRows() bool {
	return slices.ContainsFunc(w.told, func(t told) bool { return t.of == nil || !t.of.knownAsOurs() || !w.tiesToTicket(t.row) })
}
