package book

import (
	"cmp"
	"slices"

	"comanda/schema/money"
)

// readLikely makes the likely reading, by a subtraction of equal amounts. It goes from the best witness to the weakest, and
// takes each kind of report off the refunds that are known by then. We have sent 300 and 200, and the shop has the nameless
// records 300, 200 and 200: one record of 200 is left over, so 700 have gone back.
func (w *work) readLikely() {
	w.joinAsKept()
	w.handOnAnswers()
	w.readClosingRecord()
	w.addDebtReturns()
	w.splitRecordsOfMixedReturns()
	w.subtract(isGatewaysWord, w.mayBeOursThroughShop, byFacts, nil)
	w.subtract(isShopsPayout, w.mayBeRecordOf, byFacts, w.reportsOf(w.isRecord))
	w.subtract(isNote, w.mayBeNoteOf, byAge, nil) // a note stays with its refund when that fails
	w.subtract(w.isRecord, w.mayBeRecordOf, byFacts, nil)
	w.coverBySums()
	w.removeDebtReturns()
	w.takeOffNetted()
}

// reportsOf lists the reports of one kind that may still be joined, in the order of their facts.
func (w *work) reportsOf(isOfKind func(*entry) bool) []*entry {
	reports := where(w.entries, func(e *entry) bool { return e.mayBeJoined() && isOfKind(e) && !w.isParted(e) })
	slices.SortFunc(reports, byFacts)
	return reports
}

// subtract joins as many reports of one kind as it can with refunds of their amounts, one with one, and tries the refunds
// in the given order.
//
// It leaves room for rivals, which are reports that get their turn later. A shop's payout of 300 fits the refunds of 10:10
// and 10:15, and its record of 10:10 only the first: the payout takes the second.
func (w *work) subtract(isOfKind func(*entry) bool, mayBe func(report, refund *entry) bool, order func(a, b *entry) int, rivals []*entry) {
	reports := w.reportsOf(isOfKind)
	if len(reports) == 0 {
		return
	}
	refunds := where(w.entries, func(e *entry) bool { return e.mayBeJoined() && e.sum == nil && !isOfKind(e) })
	slices.SortFunc(refunds, order)
	fits := func(report, refund *entry) bool {
		if report.Kind != refund.Kind || !report.Amount.Equal(refund.Amount) {
			return false
		}
		if refund.Flaw == TwoAmounts { // its amount is itself in doubt
			return false
		}
		return mayBe(report, refund) && !w.keptApart(report, refund)
	}
	for i, report := range pair(append(reports, rivals...), refunds, fits) {
		if report != nil && isOfKind(report) {
			guess(report, refunds[i])
		}
	}
}

func (e *entry) mayBeJoined() bool { return e.host == nil && !e.Struck && !e.Amount.IsZero() }

// byFacts puts entries in an order that does not depend on their arrival: the standing ones first, then the oldest.
func byFacts(a, b *entry) int {
	return cmp.Or(cmp.Compare(lastIf(a.State == Failed), lastIf(b.State == Failed)), byAge(a, b))
}

func lastIf(is bool) int {
	if is {
		return 1
	}
	return 0
}

// byAge puts the oldest entries first, and those without a date last.
func byAge(a, b *entry) int {
	return cmp.Or(
		cmp.Compare(lastIf(a.date == 0), lastIf(b.date == 0)),
		cmp.Compare(a.date, b.date),
		cmp.Compare(len(a.Reference), len(b.Reference)), // 99 comes before 100
		cmp.Compare(a.Reference, b.Reference),
		cmp.Compare(a.ID, b.ID),
	)
}

// guess joins a report with the refund that it is likely to tell of. A refund that a shop made for us has failed if the
// gateway's report of it has, since the shop will never say so.
func guess(report, refund *entry) {
	report.guessed = true
	join(report, refund)
	refund.gatewayID = cmp.Or(refund.gatewayID, report.gatewayID)
	if report.onlyBy(Gateway) {
		refund.paidOut = true
	}
	if report.State == Failed {
		refund.State = Failed
	}
}

// original is the refund that the likely reading takes an entry for, wholly or in part, or nil.
func (e *entry) original() *entry {
	if e.guessed {
		return e.last()
	}
	if e.sum != nil && e.sum.copyOf != nil {
		return e.sum.copyOf.last()
	}
	return e.debtCopy
}

// joinAsKept holds the rule that an upgrade changes no order's sums. It has noted what the release before had made of a
// record, where this reading would differ. A person's word overrules that.
func (w *work) joinAsKept() {
	for _, e := range w.entries {
		kept := w.lastWord(e, Kept, Parted, Joined)
		if kept.Says != Kept || e.host != nil || e.sum != nil || e.Struck {
			continue
		}
		host := w.byMovement[kept.With].last()
		if host != nil && host != e && kept.Amount.IsZero() {
			guess(e, host)
		}
	}
}

// keptApart reports whether the release before an upgrade knew a report and a refund, and took them for two.
func (w *work) keptApart(report, refund *entry) bool {
	return w.lastWord(report, Kept).Seq > refund.ID
}

// takeOffNetted holds the rule that no refund counts twice. An older release decided an order of 1,000 with an earlier
// refund of 300 as one of 700, so those 300 must not come off again.
func (w *work) takeOffNetted() {
	netted := w.newest(Netted).Amount
	for _, e := range w.entries {
		share := money.Min(netted, e.Amount)
		if e.host != nil || len(e.Pays) > 0 || share.IsZero() {
			continue
		}
		e.Amount = e.Amount.Sub(share)
		netted = netted.Sub(share)
	}
}

// Copies lists the reports that were taken for another refund by their amount alone. Of the rise of a sum that may be a
// share. A person can part each of them.
func (s Statement) Copies() []News {
	var all []News
	for _, e := range s.work.certain {
		if e.likely.original() == nil {
			continue
		}
		n := s.work.news(e)
		n.Amount = e.Amount
		if !e.likely.guessed {
			n.Amount = e.Amount.Less(e.likely.Amount)
		}
		n.Amount = n.Amount.Like(s.Amount)
		all = append(all, n)
	}
	return all
}
