package oldbook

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

// followDebt works out how much of the order is still on credit, and so how much money the shop holds for it.
func (w *work) followDebt() {
	s := w.statement
	paidUp := w.newest(PaidUp).Seq
	w.held = w.Order.Amount
	if !w.Order.Unpaid && paidUp == 0 {
		if taken := w.captured(); !taken.IsZero() {
			w.held = taken
		}
		return
	}
	named, changes := w.readPayments()
	if w.Order.Standing == Refused {
		w.held = s.Deposit
		return
	}
	w.debt = w.Order.Amount.Less(s.Deposit)
	changes = slices.Concat(changes, w.loweredByReturns(), w.loweredAtShop(paidUp))
	slices.SortStableFunc(changes, func(a, b change) int { return cmp.Compare(a.seq, b.seq) })
	for _, c := range changes {
		c.do()
	}
	w.held = w.Order.Amount.Less(s.OffDebt).Less(w.debt)
	if w.Order.Unpaid {
		w.paidOff = named.Add(w.Order.PaidOff).Less(w.paidOut)
	}
}

// followCollecting works out the money of an order that is paid on delivery. It may be edited until then, so the shop holds
// what it has collected, whatever the order cost when it was decided.
func (w *work) followCollecting() {
	said := w.newest(ToCollect, Collected)
	w.uncollected = said.Says == ToCollect
	if total := w.newest(NewTotal); w.uncollected && total.Seq != 0 {
		w.held = total.Amount
	} else if said.Says == Collected {
		w.held = said.Amount
	}
}

// captured is the money that the gateway says it has taken, which may be more or less than the order's amount. It is 0 if
// the gateway has not said.
func (w *work) captured() (taken money.Amount) {
	var counted []string
	for _, m := range w.Movements {
		if m.Kind == Payment && m.Teller == Gateway && m.State == Done && !slices.Contains(counted, m.GatewayID) {
			amount, _ := w.amountOf(m)
			taken, counted = taken.Add(amount), append(counted, m.GatewayID)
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
		if m.Kind != Payment || m.OwnID == "" || m.OrderID != w.Order.ID || takenBack[m.OwnID] || len(w.about[m.Seq]) > 0 {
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

// takeOff lowers the debt without a payment, and returns by how much.
func (w *work) takeOff(amount money.Amount, at int64, key string) money.Amount {
	if amount = money.Min(amount, w.debt); !amount.IsZero() {
		s := w.statement
		w.debt, s.OffDebt, s.Reduced = w.debt.Sub(amount), s.OffDebt.Add(amount), append(s.Reduced, Reduced{Amount: amount.Like(s.Amount), At: at, Return: key})
	}
	return amount
}

// loweredByReturns lists the returns' reductions. A part that pays out more than the shop holds pays back money that the
// customer had paid off, so that much of the order is on credit no more.
func (w *work) loweredByReturns() (all []change) {
	var promised money.Amount
	for _, r := range w.Returns {
		if r.Promise == Undone {
			continue
		}
		all = append(all, change{r.Seq, func() {
			w.takeOff(r.ToAccount, r.At, r.Key)
			if r.Cause == ForPart && r.Promise == Stands {
				promised = promised.Add(r.Money())
				out := money.Min(w.debt, promised.Less(w.Order.Amount.Less(w.statement.OffDebt).Less(w.debt)))
				w.debt, w.paidOut = w.debt.Sub(out), w.paidOut.Add(out)
			}
		}})
	}
	return all
}

// loweredAtShop lists the shop's reductions. While it holds no money of the order, a refund that it reports is one too.
func (w *work) loweredAtShop(paidUp int64) (all []change) {
	total, reinstated := w.Order.Amount, w.newest(Reinstated).Seq
	for _, r := range w.Remarks {
		switch r.Says {
		case NewTotal:
			less := total.Less(r.Amount)
			all, total = append(all, change{r.Seq, func() { w.takeOff(less, r.At, "") }}), total.Sub(less)
		case Cancelled, Released:
			if r.Seq > reinstated {
				all = append(all, change{r.Seq, func() { w.takeOff(w.debt, r.At, "") }})
			}
		case PaidUp:
			all = append(all, change{r.Seq, func() { w.debt = money.Amount{} }})
		}
	}
	holdsMoney := func(seq int64) bool {
		return (paidUp != 0 && paidUp < seq) || slices.ContainsFunc(w.Movements, func(m Movement) bool {
			return m.Kind == Payment && m.Teller != Person && m.OwnID != "" && (m.Seq < seq || m.OwnID == DepositID)
		})
	}
	for _, e := range w.live() {
		if e.Origin == Ours || e.noted || e.Kind != Refunded || holdsMoney(e.known) {
			continue
		}
		e.Way = ByDebt
		if !e.Struck && e.State != Failed {
			all = append(all, change{e.known, func() { e.Amount = w.takeOff(e.Amount, e.At, "") }})
		}
	}
	for _, m := range w.Movements {
		if m.Kind == Sum && m.OwnID == AllBack && !holdsMoney(m.Seq) {
			all = append(all, change{m.Seq, func() { w.takeOff(w.debt, m.KnownAt, ""); w.stop(m.Seq) }})
		}
	}
	return all
}
