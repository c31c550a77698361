package book

import (
	"slices"

	"comanda/schema/money"
)

// nameCarriedSums holds the rule that money is no news if the shop told of it before an upgrade. Older releases kept only
// the sum of a shop's records, say 120. When the shop next lists its record of 120, that has been known since the sum, and
// belongs to the sum's day. It is the shop's own addition, so it holds in both readings.
func (w *work) nameCarriedSums() {
	isCarriedSum := func(m Movement) bool { return m.Kind == Sum && m.Carried && m.OwnID != AllBack }
	if !slices.ContainsFunc(w.Movements, isCarriedSum) {
		return
	}
	records := where(w.entries, func(e *entry) bool { return e.Kind == Refunded && e.toldBy(Shop) })
	var highest money.Amount
	for _, m := range w.Movements {
		if isCarriedSum(m) {
			total, _ := w.amountOf(m) // an unreadable one holds no record
			records = placeInSum(records, m, total.Less(highest))
			highest = money.Max(highest, total)
		}
	}
}

// placeInSum fills the rise of a sum with records, first with one of just that amount. It returns the others.
func placeInSum(records []*entry, sum Movement, rise money.Amount) []*entry {
	for _, exactly := range []bool{true, false} {
		var others []*entry
		for _, e := range records {
			fits := e.Amount.Equal(rise) || (!exactly && rise.Above(e.Amount))
			if !fits || e.Amount.IsZero() || clearlyBefore(sum.KnownAt, e.date) {
				others = append(others, e)
				continue
			}
			rise = rise.Sub(e.Amount)
			if e.Origin != Ours && e.known > sum.Seq {
				e.known, e.At, e.Carried = sum.Seq, sum.KnownAt, true
			}
		}
		records = others
	}
	return records
}
