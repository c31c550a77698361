package book

import (
	"cmp"
	"slices"

	"comanda/schema/money"
)

// addUp fills in the sums that are shown, by the likely reading. Of 1,000 that were paid, 200 have gone back by comanda and
// 100 by hand, and a return of 300 waits: given back 300, owed 300, left 400.
func (w *work) addUp() {
	for _, e := range w.live() {
		w.readPays(e)
		e.Counts = w.counts(e)
		if e.Counts && e.Way != ByDebt {
			w.counted = append(w.counted, e)
		}
	}
	w.payReturns()
	w.markEchoesOfDoubts()
	w.addUpRefunds()
	w.findLacks()
	w.findStop()
	w.strikeBalance()
}

// counts reports whether an entry's money has gone back or is under way. A refund of 300 that fails leaves 300 to give back
// again.
func (w *work) counts(e *entry) bool {
	switch {
	case !e.stands(), e.isUnconfirmed():
		return false
	case e.OrderID != w.Order.ID: // it takes this order's money too, unless the payment is for both
		return e.Way != Simulated && !w.shared
	case e.Way == Simulated:
		return !w.isPaidForReal(e)
	}
	return true
}

// isUnconfirmed reports whether only a shop's record has our key. That is no proof that our send has moved money.
func (e *entry) isUnconfirmed() bool { return e.Origin == Ours && e.State == Reported }

// isPaidForReal reports whether a real refund has taken the place of a simulated one.
func (w *work) isPaidForReal(simulated *entry) bool {
	return slices.ContainsFunc(w.returns, func(p *Promised) bool {
		return p.Cause == ForReal && p.Promise == Stands && slices.Contains(simulated.Pays, p.Completes)
	})
}

// share is how much of a refund pays a return.
type share struct {
	from   *entry
	to     *Promised
	amount money.Amount
}

// shareOut shares refunds out among the returns that they pay, and sets their Free to the rest. An outside refund of 500
// pays a return of 300, and 200 stay free. Ours pays its return in full, also one that was paid otherwise: that is how a
// double payment shows.
func (w *work) shareOut(refunds []*entry) (shares []share) {
	paid := map[*Promised]money.Amount{}
	for _, e := range refunds {
		e.Free = e.Amount
	}
	for _, ours := range []bool{false, true} {
		for _, e := range refunds {
			if (e.Origin == Ours) != ours {
				continue
			}
			for _, key := range e.Pays {
				p := w.byKey[key]
				if p == nil {
					continue
				}
				amount := e.Free
				if !ours {
					amount = money.Min(amount, w.mostPaidBy(e, p))
					amount = money.Min(amount, p.Money().Less(paid[p]))
					paid[p] = paid[p].Add(amount)
				}
				e.Free = e.Free.Sub(amount)
				shares = append(shares, share{e, p, amount})
			}
		}
	}
	return shares
}

func (w *work) payReturns() {
	for _, share := range w.shareOut(w.counted) {
		p := share.to
		p.Paid = p.Paid.Add(share.amount)
		if share.from.Way == Simulated {
			p.Simulated = true
		}
		if share.from.Origin == Ours && share.from.State == Pending {
			p.pending = p.pending.Add(share.amount)
		}
	}
}

// isInDoubt reports whether a return's refund was sent, and nothing is known of the outcome.
func (p *Promised) isInDoubt() bool { return p.ticket.Unknown && p.Paid.IsZero() }

// mayBeSendOf reports whether a report may tell of a return's send in doubt. Its answer may yet bring the name that says so.
func (e *entry) mayBeSendOf(p *Promised) bool {
	if e.Origin == Ours || e.Kind != Refunded || e.noted {
		return false
	}
	isSum := e.Movements[0].Kind == Sum
	fits := e.Free.Equal(p.Money()) || (isSum && e.Free.Above(p.Money()))
	return fits && e.known > cmp.Or(p.ticket.SentSeq, p.Seq)
}

// markEchoesOfDoubts finds the reports that may be the echo of a send in doubt. We send 600 of 1,000, and the shop reports
// 600 before the answer has come. That must not look like 1,200 that have gone back.
//
// A send has one echo in the likely reading. The certain one does not join the shop's and the gateway's, so it has both.
func (w *work) markEchoesOfDoubts() {
	for _, p := range w.returns {
		if !p.isInDoubt() {
			continue
		}
		markEcho(p, w.counted)
		markEcho(p, where(w.certain, func(e *entry) bool { return e.onlyBy(Shop) }))
		markEcho(p, where(w.certain, func(e *entry) bool { return !e.onlyBy(Shop) }))
	}
}

// markEcho marks the first of some reports that may tell of a return's send in doubt.
func markEcho(p *Promised, reports []*entry) {
	for _, e := range reports {
		if e.echoed.IsZero() && e.mayBeSendOf(p) {
			e.echoed = p.Money()
			e.echoedLines = len(p.Lines) > 0 && e.Free.Equal(p.Money())
			return
		}
	}
}

func (w *work) addUpRefunds() {
	s := w.statement
	for _, e := range w.counted {
		w.gone = w.gone.Add(e.Amount)
		s.Outside = s.Outside.Add(e.Free)
		if e.State == Pending {
			s.UnderWay = s.UnderWay.Add(e.Amount)
		} else {
			s.GivenBack = s.GivenBack.Add(e.Amount)
		}
		if e.Origin == ShopsWord {
			s.Reported = s.Reported.Add(e.Amount)
		}
		if e.Way == Simulated {
			s.Simulated = s.Simulated.Add(e.Amount)
		}
		// A refund without a readable amount may be of any size, so all the money is in doubt until a person has looked.
		hasNoAmount := e.isFlawed() && e.Flaw != TwoAmounts
		if hasNoAmount && !w.seen(questionID(AskFlawed, e.ID)) {
			w.doubts = append(w.doubts, doubt{e.known, w.held})
		}
	}
}

// findLacks works out what each return still lacks. A return of 500 of which 300 were paid by hand lacks 200, until a rest
// of 200 takes them over. One without an open ticket lacks no more than the payment can cover after the others.
func (w *work) findLacks() {
	for _, p := range w.returns {
		p.Lacks = p.Money().Less(p.Paid)
	}
	for _, p := range w.returns {
		completed := w.byKey[p.Completes]
		switch {
		case completed == nil:
		case p.Promise == Stands:
			completed.Lacks = completed.Lacks.Less(p.Money())
		default:
			completed.Lacks = completed.Lacks.Less(p.Paid)
		}
	}
	for _, p := range w.returns {
		if p.ticket.Open() {
			w.owe(p)
		}
	}
	for _, p := range w.returns {
		if !p.ticket.Open() {
			uncommitted := w.held.Less(w.gone).Less(w.statement.Owed).Less(w.statement.Waived)
			p.uncovered = p.Promise == Stands && !p.Lacks.IsZero() && uncommitted.IsZero()
			p.Lacks = money.Min(p.Lacks, uncommitted)
			w.owe(p)
		}
	}
}

// owe adds what a return lacks to the sums. One that no longer stands lacks nothing.
func (w *work) owe(p *Promised) {
	s := w.statement
	if p.Promise == Stands {
		s.Owed = s.Owed.Add(p.Lacks)
		return
	}
	if p.Promise == Waived {
		s.Waived = s.Waived.Add(p.Lacks)
		p.Waived = p.Lacks
	}
	p.Lacks = money.Amount{}
}

// findStop holds the rule that an order stops once all its money has gone back, and not all of it by comanda. If the owner
// refunds all 1,000 in the dashboard, the customer no longer expects the goods. So it is if the shop takes the whole debt off.
func (w *work) findStop() {
	if !w.debt.IsZero() {
		return
	}
	topUp, _ := w.topUp()
	keepsTopUp := !topUp.IsZero() && w.held.Add(topUp).Above(w.gone)
	if w.room(nil).IsZero() && !keepsTopUp {
		w.stop(newestByOthers(w.counted))
	}
	if w.Order.Unpaid && w.Order.Standing != Refused && w.held.IsZero() {
		for _, e := range w.live() {
			if e.Counts && e.Way == ByDebt && !e.isOnlyDebtCopy() {
				w.stop(e.known)
			}
		}
	}
}

// newestByOthers is since when the newest of some refunds is known that pays no return and is no echo of ours, or 0.
func newestByOthers(refunds []*entry) (seq int64) {
	for _, e := range refunds {
		if e.Counts && e.Free.Above(e.echoed) {
			seq = max(seq, e.known)
		}
	}
	return seq
}

// surelyGone is the money that the customer has got. A simulated refund has moved none, and an open dispute may yet be won.
// What may be the echo of a send in doubt counts: whether it is ours or another's, the customer has it.
func (w *work) surelyGone() (sure money.Amount) {
	for _, e := range w.counted {
		openDispute := e.Kind == Chargeback && e.State != Done
		if e.Way != Simulated && !openDispute {
			sure = sure.Add(e.Amount)
		}
	}
	return sure
}

// strikeBalance works out the sums that follow from the others.
func (w *work) strikeBalance() {
	s := w.statement
	kept := w.held.Less(w.gone)
	s.Stopped = w.stopSeq != 0
	topUp, _ := w.topUp()
	s.Paid = w.held.Add(w.paidOff).Add(topUp)
	s.Owes = w.debt.Less(w.paidOff)
	s.Left = w.held.Add(w.debt).Less(w.gone).Less(s.Owed).Less(s.Waived)
	s.Overpaid = w.surelyGone().Less(s.Paid)
	if w.uncollected { // a refund that the shop records only lowers what it collects
		s.Overpaid = w.surelyGone().Less(money.Max(s.Paid, s.Amount))
		s.ToCollect = kept
		s.Paid = money.Amount{}
	}
	for _, d := range w.doubts {
		s.InDoubt = money.Min(s.InDoubt.Add(d.amount), kept)
	}

	// A lower total is no refund. If a paid order of 1,000 is edited to 400, 600 were paid beyond it, and are still there.
	total := w.newest(NewTotal)
	if total.Seq != 0 {
		s.Beyond = money.Min(s.Left, kept.Add(topUp).Less(s.Owed).Less(total.Amount.Less(w.debt)))
	}

	neverSold := w.Order.Standing == Refused && w.Order.Unpaid
	if s.Cancelled && !w.cancellation().Carried && !neverSold {
		s.Voided = s.Amount.Less(s.OffDebt).Less(w.gone).Less(money.Min(s.Owed, w.held))
	}
}
