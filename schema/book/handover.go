package book

import (
	"slices"

	"comanda/schema/money"
)

// Disputed is the sum of the disputes that are still open.
func (s Statement) Disputed() (sum money.Amount) {
	for _, r := range s.Refunds {
		if r.Kind == Chargeback && r.Counts && r.State == Pending {
			sum = sum.Add(r.Amount)
		}
	}
	return sum
}

// Back is the money that the customer has surely got back, or is going to. An open dispute may yet be won, and two refunds
// may be one. Debt that an edit has taken off is in the order's new total already, so it does not count again here.
func (s Statement) Back() money.Amount {
	if s.work.endsUncollected() || s.NeverPaid() {
		return money.Amount{}.Like(s.Amount)
	}
	twice, _ := s.work.maybeOne()
	all := s.GivenBack.Add(s.UnderWay).Add(s.Owed).Add(s.OffDebt.Less(s.work.calledOff))
	return all.Less(s.Disputed()).Less(s.work.echoes()).Less(twice).Like(s.Amount)
}

// Wanted is Articles for other systems, which can't take back what they were told: only those count as back that surely are.
func (s Statement) Wanted() []Article {
	_, twice := s.work.maybeOne()
	all := slices.Clone(s.Articles)
	for i, a := range all {
		if twice[a.SKU].IsZero() {
			continue
		}
		all[i].Back = money.Min(s.work.named[a.SKU].Less(twice[a.SKU]), a.Quantity).Short()
		all[i].Left = a.Quantity.Less(all[i].Back).Short()
	}
	return all
}

// maybeOne is the money and the pieces that the sums have twice, if the open questions are answered with Yes. Our refund
// of 300 for a mug waits, and the shop reports 300 for a mug. Until a person has said whether that was in place of ours,
// 300 and one mug are certain.
func (w *work) maybeOne() (twice money.Amount, twicePieces pieces) {
	twicePieces = pieces{}
	spent := map[*entry]money.Amount{}
	for _, q := range w.statement.Questions {
		p := w.byKey[q.Return]
		if q.Topic != AskInstead || p == nil {
			continue
		}
		lacks := p.Lacks
		unmatched := pieces{}
		for _, l := range w.first(p).Lines {
			unmatched[l.SKU] = l.Quantity
		}
		for _, n := range q.News {
			e := w.byMovement[n.Refund].last()
			if n.CopyOf != 0 || !slices.Contains(w.counted, e) { // the sums have it once
				continue
			}
			share := money.Min(lacks, e.Free.Less(e.echoed).Less(spent[e]))
			if share.IsZero() {
				continue
			}
			twice, lacks, spent[e] = twice.Add(share), lacks.Sub(share), spent[e].Add(share)
			for _, l := range w.ownLines(e) {
				sku := l.SKU
				if !unmatched[l.Alias].IsZero() {
					sku = l.Alias
				}
				same := money.Min(l.Quantity, unmatched[sku])
				twicePieces[sku], unmatched[sku] = twicePieces[sku].Add(same), unmatched[sku].Sub(same)
			}
		}
	}
	return twice, twicePieces
}

// echoes is the sum of the outside refunds that may be sends of ours in doubt. Left counts them beside their returns, so that
// no money goes out twice. Other systems hear of them once, since they can't take back a cancellation.
func (w *work) echoes() (sum money.Amount) {
	for _, e := range w.counted {
		sum = sum.Add(e.echoed)
	}
	return sum
}

// keepsMoney reports whether a part of the order is neither given back nor promised.
func (s Statement) keepsMoney() bool {
	w := s.work
	twice, _ := w.maybeOne()
	return w.held.Add(w.debt).Add(w.echoes()).Add(twice).Above(w.gone.Add(s.Owed).Add(s.Waived))
}

// Ended says why no goods of an accepted order are to be sent any more: "cancelled", "taken back", "charged back" or
// "refunded". It is "" while the order stands.
func (s Statement) Ended() string {
	untouched := s.Back().IsZero() && s.OffDebt.IsZero()
	goesOn := !s.Stopped && (s.keepsMoney() || untouched)
	switch {
	case s.Cancelled:
		return "cancelled"
	case s.OwedAll():
		return "taken back"
	case !s.Disputed().IsZero(), goesOn:
		return ""
	case slices.ContainsFunc(s.Refunds, func(r Refund) bool { return r.Kind == Chargeback && r.Counts }):
		return "charged back"
	}
	return "refunded"
}

// StopOfHandover says why a ticket that hands the order on must not leave, or returns the zero value: the order is held, or the
// caller has an objection that no person has overruled.
func (s Statement) StopOfHandover(key string, objection Stop) Stop {
	h := s.work.hold(key, nil)
	if h.Seq != 0 {
		return stopForHold(h)
	}
	if s.work.confirmed(key, AskStopped) != 0 {
		return Stop{}
	}
	return objection
}
