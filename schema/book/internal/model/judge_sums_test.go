package model

import (
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
)

// shown is the money that a statement has gone back or under way.
func shown(s *book.Statement) money.Amount { return s.GivenBack.Add(s.UnderWay) }

// heardOf is the true sum of the money of which comanda has heard, and of whose failure it has not.
func (w *world) heardOf() int { return w.sum((*payout).standsAsHeard) }

// surelyGone is the least that has gone back by what comanda knows: refunds that names keep apart, and cash that was noted.
func (w *world) surelyGone() int {
	return w.sum(func(p *payout) bool {
		if p.way == inCash {
			return p.noted != 0
		}
		if p.named == 0 || !p.standsAsHeard() {
			return false
		}
		// The design takes a gateway's refund for one that we had the shop make.
		return !w.throughShop || p.knownAsOurs() || !w.hasTwin(p)
	})
}

// hasTwin reports whether other money of the same amount has moved.
func (w *world) hasTwin(p *payout) bool {
	return slices.ContainsFunc(w.payouts, func(other *payout) bool { return other != p && other.amount == p.amount })
}

func (w *world) judgeSums(s *book.Statement) {
	if sure := w.surelyGone(); amountOf(sure).Above(shown(s)) && !w.failureMayBeMistaken() {
		w.breaks(sureMoneyCounts, "comanda knows for certain that %d have gone back, and shows %v.", sure, shown(s))
	}
	if truth := w.heardOf(); !shown(s).Equal(amountOf(truth)) && w.isPlain() {
		w.breaks(sumsAreRight, "comanda has heard of %d that went back, and shows %v.", truth, shown(s))
	}
}

// failureMayBeMistaken reports whether a refund has failed that can be taken for one that we had the shop make.
func (w *world) failureMayBeMistaken() bool {
	return w.throughShop && slices.ContainsFunc(w.payouts, func(p *payout) bool { return p.heardState == book.Failed && w.hasTwin(p) })
}

// judgeRefusal judges a new return that the store has refused, as more than is left.
func (w *world) judgeRefusal(amount int) {
	inDoubt := slices.ContainsFunc(w.promises, func(r *promise) bool { return w.ticket(r).Unknown })
	if w.ordinary && !inDoubt {
		w.breaks(sumsAreRight, "%d of %d are promised, and a return of %d more is refused.", w.promised(), w.total, amount)
	}
}

// isPlain reports whether the design's rules leave one reading of the reports, which is the true one.
func (w *world) isPlain() bool {
	if w.falseStatus {
		return false
	}
	for i := range w.told {
		if !w.isPlainRow(&w.told[i]) {
			return false
		}
	}
	return true
}

func (w *world) isPlainRow(t *told) bool {
	p := t.of
	switch {
	case t.isSum && slices.Contains(w.saidPays, t.seq) && w.repeatsSum(t):
		return false
	case t.isSum:
		return !w.anyDeleted && !slices.ContainsFunc(t.inSum, func(r *record) bool { return !w.isKnownCopy(r) && !w.standsAlone() })
	case t.teller == book.Person && !p.notedByID:
		return p.way == inCash || (!w.hasTwin(p) && p.stands())
	case w.throughShop && t.record == nil: // the gateway's word of what the shop has made has no name in common with that
		return t.wireKey != "" || (!w.hasTwin(p) && p.stands() && (p.knownAsOurs() || !p.isOurs()))
	case w.goesByName(t):
		return true
	}
	return w.isKnownCopy(t.record) || w.isUnmistakable(t.record)
}

// repeatsSum reports whether an earlier sum was as high. Sums have no date, so 450, 300 and 450 may be a late webhook, or a
// deleted record and 150 more in cash. A Yes to the second 450 speaks for the cash.
func (w *world) repeatsSum(t *told) bool {
	return slices.ContainsFunc(w.told, func(earlier told) bool { return earlier.isSum && earlier.seq < t.seq && earlier.amount >= t.amount })
}

// standsAlone reports whether comanda knows of no money but by the shop's word.
func (w *world) standsAlone() bool {
	return !slices.ContainsFunc(w.payouts, func(p *payout) bool { return p.named != 0 || p.noted != 0 || p.isOurs() })
}

// isKnownCopy reports whether a record copies refunds that comanda knows by their names, and nothing speaks against that.
func (w *world) isKnownCopy(r *record) bool {
	looksOlder := w.dates == earlyDates && slices.ContainsFunc(w.payouts, func(p *payout) bool { return !p.knownAsOurs() || !w.hasRightHeader(book.Shop, p.began) })
	if looksOlder || w.plugIn == copiesNothing || w.staffHaveSpoken() {
		return false
	}
	if r.of == nil { // without the deleted record that it completes, nothing shows that it only closes the order
		return !w.anyDeleted && !slices.ContainsFunc(w.payouts, func(p *payout) bool { return !p.stands() || !w.isKnownByName(p) })
	}
	if r.of.heardState == book.Failed { // the record does not count in the place of the refund that it was taken for
		return r.of.stoodFirst && r.heard != 0 && r.heard < r.of.failureRow
	}
	return w.isKnownByName(r.of)
}

func (w *world) isKnownByName(p *payout) bool {
	if p.isOurs() {
		return p.knownAsOurs()
	}
	return p.named != 0 && p.way != byDispute
}

// staffHaveSpoken reports whether an answer may have called a record and a refund two.
func (w *world) staffHaveSpoken() bool { return len(w.saidPays) > 0 }

// isUnmistakable reports whether a record is the only word of its money, and the design lets it pass for no other.
func (w *world) isUnmistakable(r *record) bool {
	p := r.of
	if p == nil || p.isOurs() || p.named != 0 || p.noted != 0 {
		return false
	}
	if w.plugIn == copiesNothing {
		return true
	}
	allRecords := 0
	for _, other := range w.records {
		allRecords += other.amount
	}
	if allRecords >= w.total && !w.standsAlone() { // one of them is read as a sum
		return false
	}
	return !slices.ContainsFunc(w.payouts, func(other *payout) bool {
		named := w.recordedGoods(p)
		forOtherArticle := other.knownAsOurs() && other.goods.isOfOrder() && named.isOfOrder() && other.goods.sku != named.sku
		return other != p && other.amount == p.amount && !forOtherArticle && !w.isClearlyLater(other, r)
	})
}

// isClearlyLater reports whether a refund of ours was first sent after comanda knew a record, or long after its date.
func (w *world) isClearlyLater(p *payout, r *record) bool {
	if !p.knownAsOurs() {
		return false
	}
	if r.heard != 0 && r.heard < p.firstTried.seq {
		return true
	}
	clocksAgree := w.dates == rightDates && w.shopHeader != headerBehind && w.hasDated(book.Gateway, p)
	return clocksAgree && !w.sums && r.madeAt+20*minute < p.firstTried.truly
}

// sums are those of a statement that must not depend on the order of reports.
type sums struct{ givenBack, underWay, reported, outside, owed, left, overpaid int }

func sumsOf(s *book.Statement) sums {
	return sums{whole(s.GivenBack), whole(s.UnderWay), whole(s.Reported), whole(s.Outside), whole(s.Owed), whole(s.Left), whole(s.Overpaid)}
}

// judgeAnotherOrder books the last run of reports again, in another order, and wants the same sums. The returns and notes
// between them keep their places.
func (w *world) judgeAnotherOrder() {
	if w.broken != nil || len(w.run) < 2 {
		return
	}
	since := w.run[0].seq
	isFromRun := func(m book.Movement) bool { return m.Seq >= since && m.Teller != book.Person }
	inRun := 0
	for _, m := range w.facts.Movements {
		if isFromRun(m) {
			inRun++
		}
	}
	if inRun < 2 {
		return
	}
	before := sumsOf(w.statement())
	w.facts.Movements = slices.DeleteFunc(w.facts.Movements, isFromRun)
	w.facts.Remarks = slices.DeleteFunc(w.facts.Remarks, func(r book.Remark) bool { return r.Seq >= since && r.Says == book.Listed })
	var latest int64
	for i, place := range w.run {
		r := w.run[anotherPlace(i, len(w.run), int(w.seq/rowsAtOnce))].report
		latest = max(latest, place.at, r.madeAt+w.clockOff) // no report arrives before it was made
		place.uptime.MS += latest - place.at
		place.at = latest
		w.tell("In another order, comanda gets %v.", r)
		w.bookReport(r, place.moment)
	}
	slices.SortFunc(w.facts.Movements, func(a, b book.Movement) int { return int(a.Seq - b.Seq) })
	slices.SortFunc(w.facts.Remarks, func(a, b book.Remark) int { return int(a.Seq - b.Seq) })
	again := book.State(w.facts)
	if after := sumsOf(&again); after != before {
		w.breaks(anyOrder, "The sums were %+v, and in the other order they are %+v.", before, after)
	}
}

// anotherPlace reverses n things or turns them round, as a choice has it.
func anotherPlace(i, n, choice int) int {
	turn := choice % n
	if turn == 0 {
		return n - 1 - i
	}
	return (i + turn) % n
}
