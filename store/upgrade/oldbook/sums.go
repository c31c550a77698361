package oldbook

import (
	"cmp"
	"slices"

	"comanda/schema/money"
)

// AllBack is the OwnID of a Sum which says that all money has gone back, and has no amount.
const AllBack = "all"

// clocksDiffer is how far a vendor's clock may be ahead of ours, in milliseconds.
const clocksDiffer = 60 * 1000

// record makes a shop's record of a sum's rise.
func (w *work) record(sum Movement, amount money.Amount) *entry {
	e := &entry{Refund: Refund{Movements: []Movement{sum}}}
	w.describe(e)
	e.Kind, e.Reference = Refunded, ""
	if !amount.IsZero() {
		e.Amount, e.Flaw = amount, ""
	}
	w.strike(e)
	return e
}

// madeBefore reports whether a refund may be older than a sum.
func (e *entry) madeBefore(sum Movement) bool {
	return !e.timed || e.madeAt <= sum.KnownAt+clocksDiffer
}

// backdateRecords has the shop's records that an earlier sum has told of be known since that sum. Otherwise one would pass
// for the echo of a refund of ours that was sent in between, or be too young for the echo of an older one.
func (w *work) backdateRecords() {
	records := slices.DeleteFunc(w.live(), func(e *entry) bool { return e.Kind != Refunded || !e.toldBy(Shop) })
	var highest money.Amount
	for _, sum := range w.Movements {
		if sum.Kind != Sum || len(records) == 0 {
			continue
		}
		amount, _ := w.amountOf(sum)
		rise := amount.Less(highest)
		highest = money.Max(highest, amount)
		for _, suits := range []func(*entry) bool{
			func(e *entry) bool { return e.known < sum.Seq }, func(e *entry) bool { return e.Amount.Equal(rise) }, func(*entry) bool { return true },
		} {
			records = slices.DeleteFunc(records, func(e *entry) bool {
				if rise.IsZero() || e.Amount.Above(rise) || !e.madeBefore(sum) || !suits(e) {
					return false
				}
				if sum.Carried && e.known > sum.Seq { // a past day may have counted it
					e.At = sum.KnownAt
				}
				rise, e.known, e.madeAt = rise.Sub(e.Amount), min(e.known, sum.Seq), min(e.madeAt, sum.KnownAt)
				return true
			})
		}
	}
}

// joinSums makes a record of each rise of a shop's sum of refunds, as far as no refund with an id explains it.
func (w *work) joinSums() {
	var highest money.Amount
	var last *entry
	var left []*entry
	for _, sum := range w.Movements {
		if sum.Kind != Sum || sum.OwnID == AllBack {
			continue
		}
		amount, flaw := w.amountOf(sum)
		if flaw == Zero || (flaw == "" && !amount.Above(highest)) {
			continue
		}
		rise := w.record(sum, amount.Less(highest))
		highest = money.Max(highest, amount)
		if flaw != "" {
			w.entries = append(w.entries, rise)
			continue
		}
		last = rise
		if !w.explain(rise) {
			w.entries, left = append(w.entries, rise), append(left, rise)
		}
	}
	for _, rise := range w.explainTogether(left, last) {
		w.entries = slices.DeleteFunc(w.entries, func(e *entry) bool { return e == rise })
		w.doubts = append(w.doubts, doubt{rise.known, rise.Amount}) // it may have been cash all the same
	}
	slices.SortFunc(w.entries, func(a, b *entry) int { return cmp.Compare(a.ID, b.ID) })
}

// explainTogether returns the rises that equal, together, the refunds that the last sum may tell of and that no rise has
// taken. A shop copies refunds in any order, so an earlier rise may have been given the wrong ones. A rise that is older
// than all those refunds stands for other money.
func (w *work) explainTogether(left []*entry, last *entry) (explained []*entry) {
	var untold []*entry
	var rest money.Amount
	for _, e := range w.entries {
		ours, outside := e.Origin == Ours && last != nil && w.mayEcho(last, e), last != nil && e.mayTakePlace(last) && e.isOutside()
		if ours || (outside && e.Amount.Above(e.inSums)) {
			untold, rest = append(untold, e), rest.Add(e.Amount.Less(e.inSums))
		}
	}
	for _, rise := range left {
		sum, _ := w.amountOf(rise.Movements[0])
		older := func(e *entry) bool {
			return e.sentSeq < rise.known && e.madeBefore(rise.Movements[0]) && !e.Amount.Above(sum)
		}
		if !slices.ContainsFunc(untold, older) {
			continue
		}
		if rise.Carried || w.lastWord(rise, Pays, Parted, Struck).Seq != 0 {
			return nil
		}
		rest, explained = rest.Sub(rise.Amount), append(explained, rise)
	}
	if !rest.IsZero() {
		return nil
	}
	return explained
}

// isOutside reports whether a gateway's refund is not ours, and has no record of its own at the shop.
func (e *entry) isOutside() bool {
	return e.host == nil && (!e.recorded || !e.inSums.IsZero()) && e.Origin == Elsewhere && e.toldBy(Gateway)
}

func (e *entry) mayTakePlace(rise *entry) bool {
	return e.Kind == Refunded && e.madeBefore(rise.Movements[0]) && e.stoodAt(rise)
}

// explain takes the refunds off a rise that it tells of, and reports whether nothing of it is left.
func (w *work) explain(rise *entry) bool {
	w.takePlace(rise, func(e *entry) bool { return e.toldBy(Shop) && e.Movements[0].Kind != Sum })
	if rise.Amount.IsZero() || !w.mayJoin(rise) {
		return rise.Amount.IsZero()
	}
	if said := w.lastWord(rise, Joined); said.Seq > 0 && w.byMovement[said.With] != nil {
		join(rise, w.byMovement[said.With].last())
		return true
	}
	if w.joinEqual(rise) || w.joinSeveral(rise) {
		return true
	}
	w.takePlace(rise, (*entry).isOutside)
	if rise.Amount.IsZero() || w.joinEqual(rise) || w.joinSeveral(rise) {
		return true
	}
	var ours money.Amount
	echoed := slices.DeleteFunc(slices.Clone(w.entries), func(e *entry) bool { return len(e.Pays) == 0 || !w.mayEcho(rise, e) })
	for _, e := range echoed {
		ours = ours.Add(e.Amount)
	}
	if ours.IsZero() || ours.Above(rise.Amount) {
		return false
	}
	for _, e := range echoed {
		e.recorded = true
	}
	if rise.Amount = rise.Amount.Sub(ours); rise.Amount.IsZero() {
		return true
	}
	w.doubts = append(w.doubts, doubt{rise.known, ours})
	return false
}

// takePlace has refunds with ids, which were made before a sum was known, take its place up to its amount.
func (w *work) takePlace(rise *entry, fits func(*entry) bool) {
	for _, e := range w.entries {
		share := money.Min(e.Amount.Less(e.inSums), rise.Amount)
		if share.IsZero() || !fits(e) || !e.mayTakePlace(rise) {
			continue
		}
		rise.Amount, e.inSums = rise.Amount.Sub(share), e.inSums.Add(share)
		host := e.last()
		host.recorded = true
		if e.inSums.Equal(e.Amount) && host.Origin != Ours { // nothing of it is news
			host.known, host.Carried = min(host.known, rise.known), host.Carried || (rise.Carried && !host.noted)
			w.about[e.ID] = append(w.about[e.ID], w.about[rise.ID]...)
			w.strike(e)
		}
	}
}

// recordAllBack makes a record of all that no other refund explains, if a vendor has said that all money is back.
func (w *work) recordAllBack(held money.Amount) {
	i := slices.IndexFunc(w.Movements, func(m Movement) bool { return m.Kind == Sum && m.OwnID == AllBack })
	if i < 0 {
		return
	}
	sum := w.Movements[i]
	for _, e := range w.live() {
		failure, failed := e.firstIn(Failed)
		stood := !e.Struck && (!failed || failure.Seq > sum.Seq) && !(e.Origin == Ours && e.State == Reported)
		if stood && e.Way != Simulated && e.Way != ByDebt && e.sentSeq < sum.Seq {
			held, e.Carried = held.Less(e.Amount), e.Carried || (sum.Carried && len(e.Pays) == 0 && !e.noted && e.madeBefore(sum))
		}
	}
	if !held.IsZero() {
		w.entries = append(w.entries, w.record(sum, held))
	}
}
