package book

import (
	"cmp"
	"slices"

	"comanda/schema/money"
)

// DepositID is the OwnID of the payment that an order on credit came with.
const DepositID = "deposit"

// change is an event that lowers an order's debt.
type change struct {
	seq int64
	do  func()
}

// followDebt works out how much of the order is still on credit, and so how much money the shop holds for it. An order of
// 1,000 has a deposit of 100, and the shop lowers its total to 800: the debt is 700, and the shop holds 100.
func (w *work) followDebt() {
	s := w.statement
	wasOnCredit := w.Order.Unpaid || w.newest(PaidUp).Seq != 0
	if !wasOnCredit {
		w.held = w.captured()
		if w.held.IsZero() {
			w.held = w.Order.Amount
		}
		return
	}
	named, instalments := w.readPayments()
	if w.Order.Standing == Refused {
		w.held = s.Deposit
		return
	}
	w.onCredit = true
	w.debt = w.Order.Amount.Less(s.Deposit)
	changes := slices.Concat(instalments, w.loweredByReturns(), w.loweredByRemarks(), w.loweredByRefunds())
	slices.SortStableFunc(changes, func(a, b change) int { return cmp.Compare(a.seq, b.seq) })
	for _, c := range changes {
		c.do()
	}
	w.held = w.paidIn()
	if w.Order.Unpaid {
		w.paidOff = named.Add(w.Order.PaidOff).Less(w.paidOut)
	}
}

// paidIn is the share of an order on credit that is neither owed nor taken off.
func (w *work) paidIn() money.Amount { return w.Order.Amount.Less(w.statement.OffDebt).Less(w.debt) }

// followCollecting works out the money of an order that is paid on delivery. It may be edited until then, so the shop holds
// what it has collected: 800, although the order cost 1,000 when it was decided.
func (w *work) followCollecting() {
	said, _ := w.collections()
	total := w.newest(NewTotal)
	w.uncollected = said.Says == ToCollect
	switch {
	case said.Says == Collected:
		w.held = said.Amount
	case w.uncollected && total.Seq != 0:
		w.held = total.Amount
	}
}

// NotCollected is how much an edit has taken off an order before its money was collected, and when. No refund ever tells of
// that. Of a cancelled order it is part of Voided.
func (s Statement) NotCollected() (amount money.Amount, at int64) {
	w := s.work
	total := w.newest(NewTotal)
	if s.Cancelled || total.Seq == 0 || w.newest(ToCollect).Seq == 0 {
		return money.Amount{}, 0
	}
	return s.Amount.Less(w.held).Like(s.Amount), total.At
}

// CollectedBeyond is how much edits have added to an order, as far as the shop collects that, and when. Of a cancelled order
// only so much counts as has gone back, since Voided knows only the decided amount.
func (s Statement) CollectedBeyond() (amount money.Amount, at int64) {
	w := s.work
	total := w.newest(NewTotal)
	if total.Seq == 0 {
		return money.Amount{}, 0
	}
	amount, at = w.topUp()
	if w.newest(ToCollect).Seq != 0 {
		amount = amount.Add(w.held.Less(s.Amount))
		at = cmp.Or(at, total.At)
	}
	if s.Cancelled {
		amount = money.Min(amount, w.gone.Add(s.Owed).Less(s.Amount))
	}
	return amount.Like(s.Amount), at
}

// captured is the money that the gateway says it has taken, which may be more or less than the order's amount. It is 0 if
// the gateway has not said.
func (w *work) captured() (taken money.Amount) {
	var counted []string
	for _, m := range w.Movements {
		isCapture := m.Kind == Payment && m.Teller == Gateway && m.State == Done
		if isCapture && !slices.Contains(counted, m.GatewayID) {
			amount, _ := w.amountOf(m) // one that can't be read is no money to give back
			taken = taken.Add(amount)
			counted = append(counted, m.GatewayID)
		}
	}
	return taken
}

// readPayments finds the deposit, the payments that a person noted for this order, and the instalments that the shop took.
func (w *work) readPayments() (named money.Amount, instalments []change) {
	takenBack := map[string]bool{}
	for _, m := range w.Movements {
		if m.Kind == Payment && m.State == Failed {
			takenBack[m.OwnID] = true
		}
	}
	for _, m := range w.Movements {
		paysThisOrder := m.Kind == Payment && m.OwnID != "" && m.OrderID == w.Order.ID
		corrected := takenBack[m.OwnID] || len(w.about[m.Seq]) > 0
		if !paysThisOrder || corrected {
			continue
		}
		amount, flaw := w.amountOf(m)
		switch {
		case flaw != "":
			w.unreadable = true
		case m.OwnID == DepositID:
			w.statement.Deposit = amount
		case m.Teller == Person:
			named = named.Add(amount)
		default:
			instalments = append(instalments, change{m.Seq, func() { w.debt = w.debt.Less(amount) }})
		}
	}
	return named, instalments
}

// takeOff lowers the debt without a payment, and returns by how much. key is that of the return which does so, or "".
func (w *work) takeOff(amount money.Amount, at int64, key string) money.Amount {
	amount = money.Min(amount, w.debt)
	if amount.IsZero() {
		return amount
	}
	s := w.statement
	w.debt = w.debt.Sub(amount)
	s.OffDebt = s.OffDebt.Add(amount)
	s.Reduced = append(s.Reduced, Reduced{amount.Like(s.Amount), at, key})
	return amount
}

// callOff lowers the debt for what the shop no longer sells.
func (w *work) callOff(amount money.Amount, at int64) {
	w.calledOff = w.calledOff.Add(w.takeOff(amount, at, ""))
}

// loweredByReturns holds the rule that a return lowers what is open on its order first. Of 1,000 on credit, an article of
// 300 comes back: 700 are owed, and no money moves.
//
// A part that pays out more than the shop holds pays back money that the customer had paid off, so that much of the order
// is on credit no more.
func (w *work) loweredByReturns() (all []change) {
	var promised money.Amount
	for _, r := range w.Returns {
		if r.Promise == Undone {
			continue
		}
		all = append(all, change{r.Seq, func() {
			w.takeOff(r.ToAccount, r.At, r.Key)
			if r.Cause != ForPart || r.Promise != Stands {
				return
			}
			promised = promised.Add(r.Money())
			out := money.Min(w.debt, promised.Less(w.paidIn()))
			w.debt = w.debt.Sub(out)
			w.paidOut = w.paidOut.Add(out)
		}})
	}
	return all
}

// loweredByRemarks lists what the shop has said of the debt. A total of 800 in place of 1,000 takes 200 off, a cancellation
// takes all off, and a payment ends it.
func (w *work) loweredByRemarks() (all []change) {
	total, reinstated := w.Order.Amount, w.newest(Reinstated).Seq
	for _, r := range w.Remarks {
		switch r.Says {
		case NewTotal:
			less := total.Less(r.Amount)
			total = total.Sub(less)
			all = append(all, change{r.Seq, func() { w.callOff(w.beyondDebtReturns(less, r.Seq), r.At) }})
		case Cancelled, Released:
			if r.Seq > reinstated {
				all = append(all, change{r.Seq, func() { w.callOff(w.debt, r.At) }})
			}
		case PaidUp:
			all = append(all, change{r.Seq, func() { w.debt = money.Amount{} }})
		}
	}
	return all
}

// loweredByRefunds lists the reported refunds that lower the debt, and marks them so.
func (w *work) loweredByRefunds() (all []change) {
	for _, e := range w.live() {
		if !w.lowersDebt(e) {
			continue
		}
		e.Way = ByDebt
		if e.stands() {
			all = append(all, change{e.known, func() { e.Amount = w.takeOff(e.Amount, e.At, "") }})
		}
	}
	for _, m := range w.Movements {
		if m.Kind != Sum || m.OwnID != AllBack || w.heldMoneyAt(m.Seq) {
			continue
		}
		all = append(all, change{m.Seq, func() {
			w.takeOff(w.debt, m.KnownAt, "")
			w.stop(m.Seq)
		}})
	}
	return all
}

// lowersDebt holds the rule that a shop which holds no money of an order can give none back. Its refund of 300 of an order
// of 1,000 on credit means that 700 are owed.
func (w *work) lowersDebt(e *entry) bool {
	byVendor := e.Kind == Refunded && e.Origin != Ours && !e.noted
	return w.onCredit && byVendor && !w.heldMoneyAt(e.known)
}

// heldMoneyAt reports whether the shop had been paid a deposit, an instalment or all of an order at a sequence number.
func (w *work) heldMoneyAt(seq int64) bool {
	paidUp := w.newest(PaidUp).Seq
	if paidUp != 0 && paidUp < seq {
		return true
	}
	return slices.ContainsFunc(w.Movements, func(m Movement) bool {
		paidToShop := m.Kind == Payment && m.Teller != Person && m.OwnID != ""
		return paidToShop && (m.Seq < seq || m.OwnID == DepositID)
	})
}

// OnCredit is the part of the order that is still on credit, whatever the customer has paid into the account since.
func (s Statement) OnCredit() money.Amount { return s.work.debt.Like(s.Amount) }

// Drawn is the order's share of its customer's account before any payment.
func (s Statement) Drawn() money.Amount { return s.Amount.Less(s.Deposit).Less(s.OffDebt) }
