package book

import (
	"slices"

	"comanda/schema/money"
)

// sum is a shop's total of all its refunds of the order so far.
type sum struct {
	total  money.Amount
	rise   money.Amount // the new money in it that has no name
	named  money.Amount // the new money in it that its source has named
	after  int64        // the date of the sum before it, or 0; the new money is younger
	copyOf *entry       // a refund that some of the rise is taken for
	whole  bool         // it only says that the whole order has gone back

	afterFall bool     // the sum before it was below an earlier one
	records   []*entry // of a closing record: all that add up to the total
}

// addRises holds the rule that each rise of a shop's sum is one nameless record. The sums 200 and 500 are the records 200
// and 300. After a fall any rise is one: 300, 0 and 300 again may be a refund that was deleted, and then cash.
//
// Refunds that the same source names are taken off first. If it reports the sum 500 and the refund re_1 of 300, the record
// is of 200.
func (w *work) addRises() {
	var rises []*entry
	last := map[string]*entry{}          // by source
	highest := map[string]money.Amount{} // likewise
	for _, m := range w.Movements {
		if m.Kind != Sum || m.OwnID == AllBack {
			continue
		}
		e := w.recordOf(m)
		if e.isFlawed() { // it may be a rise, so a person must look
			rises = append(rises, e)
			continue
		}
		before := last[m.Source]
		last[m.Source] = e
		e.sum = &sum{total: e.Amount}
		rise, nameless := e.Amount, w.nameless(e)
		if before != nil {
			rise = rise.Less(before.sum.total)
			nameless = nameless.Less(w.nameless(before))
			e.sum.after = before.date
			e.sum.afterFall = highest[m.Source].Above(before.sum.total)
		}
		highest[m.Source] = money.Max(highest[m.Source], e.sum.total)
		e.sum.rise = money.Min(rise, nameless)
		e.sum.named = rise.Less(e.sum.rise)
		e.Amount, e.Flaw = e.sum.rise, ""
		rises = append(rises, e)
	}
	if len(rises) > 0 {
		w.entries = append(w.entries, rises...)
		slices.SortFunc(w.entries, byID)
	}
}

// recordOf makes a shop's record of a movement that is a sum.
func (w *work) recordOf(m Movement) *entry {
	e := &entry{Refund: Refund{Movements: []Movement{m}}}
	w.describe(e)
	e.Kind, e.Reference = Refunded, ""
	return e
}

// nameless is a sum less the refunds that its source names. One that had failed, or that we sent only later, is not in it.
func (w *work) nameless(rise *entry) money.Amount {
	rest := rise.sum.total
	for _, e := range w.entries {
		failure, failed := e.firstIn(Failed)
		failedBefore := failed && failure.Seq < rise.known
		sentAfter := e.sentSeq > rise.known
		if e.isNamedBy(rise) && !failedBefore && !sentAfter {
			rest = rest.Less(e.Amount)
		}
	}
	return rest
}

// isNamedBy reports whether the source of a sum has also told of a refund by a name.
func (e *entry) isNamedBy(rise *entry) bool {
	source := rise.Movements[0].Source
	return slices.ContainsFunc(e.Movements, func(m Movement) bool {
		byVendor := m.Teller == Shop || (m.Teller == Gateway && source != "")
		return m.Kind == Refunded && byVendor && m.Source == source
	})
}
