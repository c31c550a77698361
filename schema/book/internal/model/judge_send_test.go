package model

import (
	"slices"

	"comanda/schema/book"
)

// judgeSend judges a refund that the gate has let go.
func (w *world) judgeSend(r *promise) {
	if r.made != nil && r.made.booked != book.Failed { // a repeat under the same key moves no money
		return
	}
	w.judgePaidAlready(r)
	w.judgeNews(r)
	// Whether the payment covers a send goes by the likely reading, and a person is told of a failure that is only guessed.
	gone := w.surelyGone()
	if gone+r.amount > w.total && !w.failureMayBeMistaken() {
		w.breaks(neverBeyondPaid, "comanda knows that %d of %d have gone back, and sends %d more.", gone, w.total, r.amount)
	}
	for _, p := range w.payouts {
		isOpen := p.way == byDispute && p.heardState == book.Pending
		if isOpen && !w.saidNoAbout(r, book.AskDispute) {
			w.breaks(disputeIsTold, "comanda knows of %v, and sends %v without a question.", p, r)
		}
	}
	if w.cancelled && !w.saidNoAbout(r, book.AskDoubt) {
		w.breaks(cancelledWaits, "The order is cancelled, and %v is sent without a question.", r)
	}
	if w.held && !w.saidNoAbout(r, book.AskHeld) {
		w.breaks(decidedOnce, "The order has the payment of another, and %v is sent without a question.", r)
	}
}

// judgeRetries asks the gate about the returns that are paid or given up, as a person's retry of their tickets would.
func (w *world) judgeRetries(s *book.Statement) {
	for _, r := range w.promises {
		isPaid := r.made != nil && r.made.booked == book.Done && r.made.stands() && !w.failureMayBeMistaken()
		if (isPaid || r.givenUp) && s.Gate(r.key) == nil {
			w.breaks(onlyIfOwed, "The gate would let %v go, which is paid or given up.", r)
		}
	}
}

func (w *world) saidNoAbout(r *promise, topic book.Topic) bool {
	return slices.ContainsFunc(w.answeredNo, func(q book.Question) bool { return q.Topic == topic && w.promiseWithKey(q.Return).first == r.first })
}

// judgePaidAlready goes by the truth alone: the return is paid, and a report of that money has reached comanda.
func (w *world) judgePaidAlready(r *promise) {
	told := w.sum(func(p *payout) bool { return p.pays == r.first && p.stands() && p.heard != 0 })
	if told+r.amount > r.first.amount {
		w.breaks(noSendOnceTold, "comanda has been told of %d that were paid for %v, and sends %d more.", told, r.first, r.amount)
	}
}

// judgeNews goes by the design's words: any money that became known after the return, and that neither a name nor a person
// ties to a return, must have been shown, however much it looks like an echo.
func (w *world) judgeNews(r *promise) {
	for i := range w.told {
		t := &w.told[i]
		if t.seq > r.first.seq && w.isUntiedNews(t) && !w.wasExplained(t, r) {
			w.breaks(newsParks, "comanda has learnt of %v since %v was made, and sends that without a question.", t.row, r.first)
		}
	}
}

// isUntiedNews reports whether a row is the first word of some money under its names, and no name makes that ours or failed.
func (w *world) isUntiedNews(t *told) bool {
	if t.isSum {
		return t.rise > 0 && !w.readable // records that the shop has named come off a rise
	}
	p := t.of
	if p != nil && p.way == byDispute {
		return false
	}
	if !w.goesByName(t) {
		return t.record == nil || t.record.heard == t.seq
	}
	if p.heardState == book.Failed {
		return false
	}
	if p.isOurs() && (p.knownAsOurs() || !w.keyless) && (!w.throughShop || w.hasKeyAndID(p) || t.record != nil) {
		return false
	}
	return t.seq == w.firstUnderName(p)
}

// goesByName reports whether a row has the gateway's id or our key, or is of a record that has.
func (w *world) goesByName(t *told) bool { return t.hasName() || (t.record != nil && t.record.named) }

// hasKeyAndID reports whether a row has tied the gateway's id of a refund to our key.
func (w *world) hasKeyAndID(p *payout) bool {
	return slices.ContainsFunc(w.told, func(t told) bool { return t.of == p && t.wireKey != "" && t.gatewayID != "" })
}

func (w *world) firstUnderName(p *payout) int64 {
	for i := range w.told {
		if t := &w.told[i]; t.of == p && w.goesByName(t) {
			return t.seq
		}
	}
	return 0
}

// sameByName reports whether two rows are one refund for certain.
func (w *world) sameByName(a, b *told) bool {
	if a == b || (a.record != nil && a.record == b.record) {
		return true
	}
	return a.of != nil && a.of == b.of && w.goesByName(a) && w.goesByName(b)
}

// wasExplained reports whether the staff have said that a row's money pays a return, or that it does not pay this one.
func (w *world) wasExplained(t *told, r *promise) bool {
	isAbout := func(seq int64) bool {
		other := w.toldAt(seq)
		return other != nil && w.sameByName(t, other)
	}
	if t.of != nil && t.of.credited && t.of.noted != 0 && isAbout(t.of.noted) {
		return true
	}
	if t.listed && t.of.noted != 0 { // the note is judged in its place
		return true
	}
	return slices.ContainsFunc(w.saidPays, isAbout) || slices.ContainsFunc(r.first.saidNo, isAbout)
}

// judgeHolding judges a refund that the gate has held. To wait for the outcome of another send is no question.
func (w *world) judgeHolding(r *promise, q *book.Question) {
	if !w.ordinary {
		return
	}
	inDoubt := slices.ContainsFunc(w.promises, func(other *promise) bool { return w.ticket(other).Unknown })
	if q.Waits && inDoubt {
		return
	}
	// The repeat of a send in doubt may be held for a look-up while its own nameless echo is about.
	if w.ticket(r).Unknown && w.hasNamelessRows() {
		return
	}
	w.breaks(noQuestion, "The gate holds %v: %s", r, q.Text)
}
