package book

import (
	"slices"

	"comanda/schema/money"
)

// AllBack is the OwnID of a Sum which says that all money has gone back, and has no amount.
const AllBack = "all"

// coverBySums holds the rule that a shop's sum covers the known refunds that it can be a copy of, and that what is above
// them is reported. We have sent 100 and the shop's sum is 250: 150 are reported, and 250 have gone back.
//
// Of several sums the one that is furthest above counts, so their order does not matter. Each rise keeps what it adds.
func (w *work) coverBySums() {
	rises := where(w.entries, func(e *entry) bool { return e.sum != nil })
	// A closing record comes first. It is the shop's own record, so a sum that holds it adds nothing, whichever arrived first.
	closing := where(rises, func(e *entry) bool { return e.sum.whole })
	others := where(rises, func(e *entry) bool { return !e.sum.whole })
	var reported, doubted money.Amount
	spent := map[*entry]money.Amount{}
	for _, rise := range append(closing, others...) {
		if rise.guessed { // subtract has found its refund
			continue
		}
		covered := w.coveredBy(rise, rises)
		above := rise.sum.total.Less(amountOfAll(covered)).Less(reported)
		if rise.sum.whole {
			above = money.Min(above, rise.sum.rise)
		}
		rise.Amount = w.asSaid(rise, w.asKept(rise, above, covered, spent))
		reported = reported.Add(money.Max(above, rise.Amount))
		// A sum that may be a late webhook may as well be cash, so a refund that needs this money waits for a person.
		surely := where(covered, func(e *entry) bool {
			return w.mayCopy(rise, e) || w.staysInSum(e, rise, rises) || !w.isInLateSum(e, rise, rises)
		})
		if more := rise.sum.total.Less(amountOfAll(surely)).Less(reported).Less(doubted); len(surely) < len(covered) && !more.IsZero() {
			doubted = doubted.Add(more)
			w.doubts = append(w.doubts, doubt{rise.known, more})
		}
		w.takePlaceOf(rise, covered)
	}
	w.entries = slices.DeleteFunc(w.entries, func(e *entry) bool { return e.sum != nil && e.Amount.IsZero() })
}

// handOnAnswers holds the rule that a return stays paid when the shop names the rise that paid it. A person has said that a
// rise of 150 paid a return, and the shop then lists its record 71 of 150: the record pays that return in the rise's place.
// That goes by amounts, so the gate still asks about the record.
func (w *work) handOnAnswers() {
	for _, rise := range w.entries {
		if rise.sum == nil || len(rise.Pays) == 0 {
			continue
		}
		yes := w.lastWord(rise, Pays)
		later := where(w.entries, func(e *entry) bool {
			return e.ID > yes.Seq && e.sum == nil && e.toldBy(Shop) && e.isNamedBy(rise)
		})
		slices.SortFunc(later, byShopsOrder)
		rest := money.Min(rise.sum.named, w.confirmedFor(rise).Less(rise.sum.rise))
		for _, exactly := range []bool{true, false} {
			for _, e := range later {
				fits := e.Amount.Equal(rest) || (!exactly && rest.Above(e.Amount))
				if fits && len(e.Pays) == 0 && !w.namesOtherArticles(e, rise) {
					rest = rest.Sub(e.Amount)
					e.Pays = slices.Clone(rise.Pays)
				}
			}
		}
	}
}

func amountOfAll(entries []*entry) (all money.Amount) {
	for _, e := range entries {
		all = all.Add(e.Amount)
	}
	return all
}

// coveredBy lists the refunds that a sum can hold. That of a source which copies nothing holds only those that it names.
func (w *work) coveredBy(rise *entry, rises []*entry) []*entry {
	return where(w.entries, func(e *entry) bool {
		switch {
		case e.host != nil, e.sum != nil, e.Amount.IsZero():
			return false
		case isJoinedWithRise(e, rise, rises) && (w.stoodAt(e, rise) || rise.host == e):
			return true
		case cameWithLaterRise(e, rise, rises):
			return false
		case rise.sum.closes(e): // a closing record sums up the others, also the copy of 300 that have failed
			return true
		case rise.sum.whole && e.recorded: // its record is not in that total, since it is known to have failed
			return false
		case rise.sum.whole && w.lacksArticlesOf(rise, e):
			return false
		case rise.Movements[0].Original && !e.isNamedBy(rise):
			return false
		}
		return w.mayCopy(rise, e) || w.staysInSum(e, rise, rises) || w.isInLateSum(e, rise, rises)
	})
}

// isJoinedWithRise reports whether a refund is one with this rise or an earlier one. Then the sum holds it, whatever the dates say.
func isJoinedWithRise(e, rise *entry, rises []*entry) bool {
	return len(e.Joined) > 0 && slices.ContainsFunc(rises, func(r *entry) bool { return r.host == e && r.ID <= rise.ID && !r.sum.whole })
}

// cameWithLaterRise reports whether a refund is one with a later rise, and so is not in this sum. Of the sums 300 and 600,
// a person's Yes has the second rise be the dashboard's 300. Then the first 300 are other money.
func cameWithLaterRise(e, rise *entry, rises []*entry) bool {
	return len(e.Joined) > 0 && slices.ContainsFunc(rises, func(r *entry) bool {
		hasRoomForBoth := !rise.sum.total.Add(e.Amount).Above(r.sum.total)
		isOneWithIt := r.host == e && !r.Amount.IsZero() // a rise that is merely covered has no amount left
		return isOneWithIt && !r.sum.whole && hasRoomForBoth
	})
}

// staysInSum holds the rule that a sum does not count in place of a refund that has failed. Our 300 are copied, fail and
// are sent again: the sum 600 is 300 that have gone back. If the sum falls after the failure, the shop has taken them out.
//
// A sum that was known before the failure says nothing new, since a webhook may come twice and late. So 300, 0 and 300 add
// up like 300, 300 and 0. The gate still asks about the second 300.
func (w *work) staysInSum(e, rise *entry, rises []*entry) bool {
	failure, failed := e.firstIn(Failed)
	if !failed || rise.known < failure.Seq {
		return false
	}
	// A shop with a record of it counts it, unless the shop itself tells of the failure. Other money gets a record there too.
	if failure.Teller != Shop && w.mayHaveRecordAt(e, rise) {
		return !e.Amount.Above(rise.sum.total)
	}
	var highest money.Amount // of the sums that may have held it
	var last *entry          // before the failure
	for _, r := range rises {
		if r.known > failure.Seq {
			continue
		}
		last = r
		if !w.mayCopy(r, e) {
			continue
		}
		if r.sum.total.Equal(rise.sum.total) {
			return true
		}
		highest = money.Max(highest, r.sum.total)
	}
	fell := slices.ContainsFunc(rises, func(r *entry) bool {
		isRepeat := last != nil && r.sum.total.Equal(last.sum.total)
		return r.known > failure.Seq && !isRepeat && highest.Above(r.sum.total)
	})
	return !e.Amount.Above(highest) && !fell
}

// isInLateSum reports whether a sum that came after a refund's failure may be a webhook from before it.
func (w *work) isInLateSum(e, rise *entry, rises []*entry) bool {
	failure, failed := e.firstIn(Failed)
	if !failed || rise.known < failure.Seq {
		return false
	}
	hasRecord := failure.Teller != Shop && w.mayHaveRecordAt(e, rise)
	return !hasRecord && !followsFall(rise, rises, failure) && w.mayBeStale(rise, rises, e, failure)
}

// followsFall reports whether the shop dates a sum after a lower one that came after a failure. It is then no late webhook.
func followsFall(rise *entry, rises []*entry, failure Movement) bool {
	return slices.ContainsFunc(rises, func(r *entry) bool {
		return r.known > failure.Seq && rise.sum.total.Above(r.sum.total) && before(r.date, rise.date)
	})
}

// mayBeStale reports whether a sum is one that the shop may have had before a refund failed: the cash that it had reported
// by then, that refund, and any others of that time. The shop has copied 100, and then those and 900 more fail. The webhooks
// with 1,000 and with 900 may come last, and are no cash. A shop that had copied nothing so far has no such sum.
func (w *work) mayBeStale(rise *entry, rises []*entry, failed *entry, failure Movement) bool {
	if rise.Movements[0].isLegacy() || !failed.mayHaveMovedMoney() {
		return false
	}
	refunds := where(w.live(), func(e *entry) bool { return e.mayHaveMovedMoney() && e.ID <= failure.Seq })
	var cash money.Amount
	hasCopied := false
	for _, older := range where(rises, func(r *entry) bool { return r.known < failure.Seq }) {
		copied := w.mostCopiedBy(older, refunds)
		cash = money.Max(cash, older.sum.total.Sub(copied))
		hasCopied = hasCopied || !copied.IsZero()
	}
	others := where(refunds, func(e *entry) bool { return e != failed })
	return hasCopied && slices.ContainsFunc(subtotals(others), rise.sum.total.Sub(cash).Sub(failed.Amount).Equal)
}

// mostCopiedBy is the largest share of a sum that some of these refunds can add up to.
func (w *work) mostCopiedBy(rise *entry, refunds []*entry) (most money.Amount) {
	for _, total := range subtotals(where(refunds, func(e *entry) bool { return w.mayCopy(rise, e) })) {
		if !total.Above(rise.sum.total) {
			most = money.Max(most, total)
		}
	}
	return most
}

// mostSubtotals bounds subtotals, which double with each refund.
const mostSubtotals = 256

// subtotals lists the amounts that any choice of some refunds adds up to, beginning with 0.
func subtotals(refunds []*entry) []money.Amount {
	totals := []money.Amount{{}}
	for _, e := range refunds {
		if len(totals) >= mostSubtotals {
			break
		}
		for _, total := range totals {
			totals = append(totals, total.Add(e.Amount))
		}
	}
	return totals
}

// mayHaveMovedMoney reports whether an entry is a refund that stands, or may have stood for a while.
func (e *entry) mayHaveMovedMoney() bool {
	wasRejected := e.Origin == Ours && e.Movements[0].State == Failed
	return e.Kind == Refunded && e.sum == nil && !e.Struck && e.Way != Simulated && !wasRejected
}

// mayHaveRecordAt reports whether the source of a sum has told of a record that is a refund's, or may be its copy.
func (w *work) mayHaveRecordAt(e, rise *entry) bool {
	if e.recorded && e.isNamedBy(rise) {
		return true
	}
	return slices.ContainsFunc(w.entries, func(record *entry) bool {
		isCopy := record.guessed && record.isOnlyAtShop() && record.isNamedBy(rise)
		return isCopy && record.Amount.Equal(e.Amount) && w.mayCopy(record, e)
	})
}

// asKept is how much of a rise counts by the word of an upgrade, or else above. A sum of 250 was kept, and the gateway then
// names 200 of them: 50 are left. spent has how much of each refund has taken the place of an earlier rise.
func (w *work) asKept(rise *entry, above money.Amount, covered []*entry, spent map[*entry]money.Amount) money.Amount {
	kept := w.lastWord(rise, Kept, Parted, Joined)
	if kept.Says != Kept {
		return above
	}
	rest := kept.Amount
	for _, e := range covered {
		if e.ID < kept.Seq || e.Origin == Ours {
			continue
		}
		share := money.Min(rest, e.Amount.Less(spent[e]))
		rest = rest.Sub(share)
		spent[e] = spent[e].Add(share)
	}
	return rest
}

// asSaid is how much of a rise is money of its own, once people have had their say. All of it is if a person has parted
// it. If a Yes has confirmed 300 of it for a return, at least those 300 are.
func (w *work) asSaid(rise *entry, above money.Amount) money.Amount {
	if w.isParted(rise) {
		return money.Max(above, rise.sum.rise)
	}
	return money.Max(above, money.Min(w.confirmedFor(rise), rise.sum.rise))
}

// confirmedFor is the money of the returns that a rise pays, as far as people have confirmed it.
func (w *work) confirmedFor(rise *entry) (all money.Amount) {
	for _, key := range rise.Pays {
		p := w.byKey[key]
		if p != nil {
			all = all.Add(w.mostPaidBy(rise, p))
		}
	}
	return all
}

// takePlaceOf finds the refunds that the covered share of a rise is taken for. That changes no amount. It tells a person
// what there is to part, and has a refund be known since the sum that first told of it.
func (w *work) takePlaceOf(rise *entry, covered []*entry) {
	if rise.host != nil || rise.Struck || len(covered) == 0 {
		return
	}
	copied := rise.sum.rise.Less(rise.Amount)
	if !copied.IsZero() {
		rise.sum.copyOf = covered[len(covered)-1]
	}
	rest := rise.sum.total.Less(rise.Amount)
	for _, e := range covered {
		if e.inSum {
			rest = rest.Less(e.Amount)
		}
	}
	for _, exactly := range []bool{true, false} {
		for _, e := range covered {
			fits := e.Amount.Equal(rest) || (!exactly && rest.Above(e.Amount))
			if e.inSum || !fits {
				continue
			}
			rest = rest.Sub(e.Amount)
			e.standFor(rise)
			if !copied.IsZero() {
				rise.sum.copyOf = e
			}
		}
	}
	if rise.Amount.IsZero() && !copied.IsZero() {
		guess(rise, rise.sum.copyOf)
	}
}

// standFor has a refund take the place of a rise. If an upgrade brought that rise, past days have not counted the money,
// and must not begin to.
func (e *entry) standFor(rise *entry) {
	e.inSum = true
	if e.Origin == Ours {
		return
	}
	e.known = min(e.known, rise.known)
	if rise.Carried && !e.noted {
		e.Carried = true
	}
}

// readClosingRecord holds the rule that a nameless record which brings the shop's records up to the order's total is a sum
// of that total. We have sent 300 and 700, and the owner marks the order as refunded. WooCommerce then makes one record of
// 1,000, without moving any money: 1,000 have gone back, not 2,000.
func (w *work) readClosingRecord() {
	records := where(w.entries, func(e *entry) bool {
		return e.Kind == Refunded && e.toldBy(Shop) && e.sum == nil && e.State != Failed
	})
	if len(records) == 0 || !amountOfAll(records).Equal(w.Order.Amount) {
		return
	}
	closing := slices.MaxFunc(records, byShopsOrder)
	nameless := closing.onlyBy(Shop) && closing.Origin == ShopsWord
	if nameless && closing.mayBeJoined() && !closing.Movements[0].Original && !w.repeatsArticle(closing, records) {
		closing.sum = &sum{total: w.Order.Amount, rise: closing.Amount, whole: true, records: records}
	}
}

// closes reports whether the record of a refund is among those that add up to a closing record's total.
func (s *sum) closes(e *entry) bool {
	return slices.ContainsFunc(s.records, func(record *entry) bool { return record.last() == e || record.debtCopy == e })
}

// byShopsOrder puts records in the order in which their shop made them, as far as their dates and ids tell.
func byShopsOrder(a, b *entry) int {
	atShop := func(e *entry) *entry {
		i := slices.IndexFunc(e.Movements, func(m Movement) bool { return m.Teller == Shop })
		return &entry{Refund: Refund{ID: e.ID, Reference: e.Movements[i].OwnID}, date: e.Movements[i].At}
	}
	return byFacts(atShop(a), atShop(b))
}

// recordAllBack holds the rule that a vendor's word that all money is back is a record of all that is left. Of 1,000 we
// have sent 300, so it reports 700.
func (w *work) recordAllBack() {
	i := slices.IndexFunc(w.Movements, func(m Movement) bool { return m.Kind == Sum && m.OwnID == AllBack })
	if i < 0 {
		return
	}
	said := w.Movements[i]
	left := w.held
	for _, e := range w.live() {
		if !e.hadGoneBack(said.Seq) {
			continue
		}
		left = left.Less(e.Amount)
		isOutside := len(e.Pays) == 0 && !e.noted
		if said.Carried && isOutside && !clearlyBefore(said.KnownAt, e.date) {
			e.Carried = true // as in standFor
		}
	}
	if left.IsZero() {
		return
	}
	rest := w.recordOf(said)
	rest.Amount, rest.Flaw = left, ""
	rest.sum = &sum{total: w.held, rise: left, whole: true}
	w.strike(rest)
	w.readPays(rest)
	w.entries = append(w.entries, rest)
	w.setAside(rest)
}

// hadGoneBack reports whether an entry's money may have been gone at a sequence number.
func (e *entry) hadGoneBack(seq int64) bool {
	failure, failed := e.firstIn(Failed)
	switch {
	case e.Struck, e.isUnconfirmed(), e.Way == Simulated, e.Way == ByDebt:
		return false
	case failed && failure.Seq < seq:
		return false
	}
	return e.sentSeq < seq
}
