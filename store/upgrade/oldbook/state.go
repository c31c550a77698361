package oldbook

import (
	"cmp"
	"fmt"
	"slices"

	"comanda/schema/money"
)

// work holds the steps between the facts and their statement.
type work struct {
	Facts
	statement *Statement

	entries    []*entry
	counted    []*entry           // the entries whose money has gone back or is under way
	byMovement map[int64]*entry   // by the Seq of each movement
	about      map[int64][]Remark // by Remark.Refund
	returns    []*promised
	byKey      map[string]*promised
	unsent     []int64 // the Seq of each return whose ticket is open and surely not made

	joinedAmounts map[*entry]money.Amount // for Keep

	held        money.Amount // money that the shop took for the order, and can refund
	debt        money.Amount
	paidOff     money.Amount // of debt: covered by payments into the account
	paidOut     money.Amount // was paid off, and then paid back
	gone        money.Amount // of held
	doubts      []doubt
	stopSeq     int64 // since when no line leaves
	unreadable  bool  // a payment's amount is
	uncollected bool  // held is still to be collected
}

// doubt is money that may have gone back without a report.
type doubt struct {
	seq    int64
	amount money.Amount
}

// state works out an order's statement.
func state(f Facts) *work {
	s := &Statement{OrderID: f.Order.ID, Currency: f.Order.Currency, Amount: f.Order.Amount}
	w := &work{Facts: f, statement: s, byMovement: map[int64]*entry{}, about: map[int64][]Remark{}, byKey: map[string]*promised{}}
	w.readReturns()
	w.findRefunds()
	w.followDebt()
	w.followCollecting()
	w.readCancellation()
	w.recordAllBack(w.held)
	w.count()
	w.allot()
	w.markPerhapsOurs()
	w.addUp()
	w.finish()
	return w
}

func (w *work) readReturns() {
	tickets := make(map[string]Ticket, len(w.Tickets))
	for _, t := range w.Tickets {
		tickets[t.Key] = t
	}
	for _, r := range w.Returns {
		t := tickets[r.Key]
		p := &promised{Promised: Promised{Return: r, TicketID: t.ID, Status: t.Status}, ticket: t}
		w.returns, w.byKey[r.Key] = append(w.returns, p), p
		if t.Open() && !t.Unknown {
			w.unsent = append(w.unsent, r.Seq)
		}
	}
	for _, r := range w.Remarks {
		if r.Refund != 0 {
			w.about[r.Refund] = append(w.about[r.Refund], r)
		}
	}
}

// findRefunds decides which reports are one refund.
func (w *work) findRefunds() {
	w.groupByName()
	w.dropEchoedDisputes()
	for _, e := range w.entries {
		w.strike(e)
	}
	w.nameNotes()
	w.joinAsSaid()
	w.joinGatewayEchoes()
	w.joinNotes()
	w.joinDisputes()
	w.backdateRecords()
	w.joinRecords()
	w.joinSums()
	w.noteAmounts()
	netted := w.newest(Netted).Amount
	for _, e := range w.live() {
		if share := money.Min(netted, e.Amount); len(e.Pays) == 0 && !share.IsZero() {
			e.Amount, netted = e.Amount.Sub(share), netted.Sub(share)
		}
	}
}

// newest returns the last remark of some kinds, or an empty one.
func (w *work) newest(kinds ...Says) Remark {
	for _, r := range slices.Backward(w.Remarks) {
		if slices.Contains(kinds, r.Says) {
			return r
		}
	}
	return Remark{}
}

// cancellation is the shop's first word that the order has ended, unless it was reinstated since.
func (w *work) cancellation() Remark {
	since := w.newest(Reinstated).Seq
	for _, r := range w.Remarks {
		if r.Seq > since && (r.Says == Cancelled || r.Says == Released) {
			return r
		}
	}
	return Remark{}
}

func (w *work) stop(seq int64) { w.stopSeq = max(w.stopSeq, seq) }

func (w *work) readCancellation() {
	s, said := w.statement, w.cancellation()
	if w.newest(Released, Reinstated).Says == Released || (said.Seq != 0 && w.uncollected) {
		w.held = w.captured()
	} else if said.Seq != 0 {
		w.doubts = append(w.doubts, doubt{said.Seq, w.held})
	}
	if said.Seq == 0 {
		said = w.newest(Withdrawn)
	}
	s.Cancelled, s.CancelledAt = said.Seq != 0, said.At
	w.stop(said.Seq)
}

// count finds the refunds whose money has gone back or is under way.
func (w *work) count() {
	shared := w.newest(Shared).Seq != 0
	for _, e := range w.live() {
		e.Counts = !e.Struck && e.State != Failed && !(e.Origin == Ours && e.State == Reported)
		if e.OrderID != w.Order.ID {
			e.Counts = e.Counts && e.Way != Simulated && !shared
		}
		if e.Way == Simulated && slices.ContainsFunc(w.returns, func(p *promised) bool {
			return p.Cause == ForReal && p.Promise == Stands && slices.Contains(e.Pays, p.Completes)
		}) {
			e.Counts = false
		}
		if e.Counts && e.Way != ByDebt {
			w.counted, e.free = append(w.counted, e), e.Amount
		}
	}
}

// allot shares the refunds out among the returns that they pay. Ours pays its return in full, also one that was paid
// otherwise; any other pays no more than is owed.
func (w *work) allot() {
	for _, e := range w.live() {
		var said []Remark
		for _, m := range e.Movements {
			said = append(said, w.about[m.Seq]...)
		}
		slices.SortFunc(said, func(a, b Remark) int { return cmp.Compare(a.Seq, b.Seq) })
		for _, r := range said {
			if r.Says == Pays && e.Origin != Ours && !slices.Contains(e.Pays, r.Return) {
				e.Pays = append(e.Pays, r.Return)
			} else if r.Says == NotPays && e.Origin != Ours {
				e.Pays = slices.DeleteFunc(e.Pays, func(key string) bool { return key == r.Return })
			}
		}
	}
	for _, ours := range []bool{false, true} {
		for _, e := range w.counted {
			for _, key := range e.Pays {
				p := w.byKey[key]
				if p == nil || ours != (e.Origin == Ours) {
					continue
				}
				share := e.free
				if !ours {
					share = money.Min(share, p.Money().Less(p.Paid))
				}
				e.free, p.Paid, p.Simulated = e.free.Sub(share), p.Paid.Add(share), p.Simulated || e.Way == Simulated
				if ours && e.State == Pending {
					p.pending = p.pending.Add(share)
				}
			}
		}
	}
}

// addUp fills in the sums.
func (w *work) addUp() {
	s := w.statement
	var sure, others money.Amount
	var lastOther int64
	for _, e := range w.counted {
		sum := &s.GivenBack
		if e.State == Pending {
			sum = &s.UnderWay
		}
		*sum, w.gone, s.Outside = sum.Add(e.Amount), w.gone.Add(e.Amount), s.Outside.Add(e.free)
		if e.Origin == ShopsWord {
			s.Reported = s.Reported.Add(e.Amount)
		}
		if e.Way == Simulated {
			s.Simulated = s.Simulated.Add(e.Amount)
		} else if e.Kind == Refunded || e.State == Done {
			sure = sure.Add(e.Amount.Less(e.echoed))
		}
		if e.free.Above(e.echoed) {
			others, lastOther = others.Add(e.free.Sub(e.echoed)), max(lastOther, e.known)
		}
		if w.isFlawed(e) && e.Flaw != TwoAmounts && !w.seen(w.aboutRefund(AskFlawed, e)) {
			w.doubts = append(w.doubts, doubt{e.known, w.held})
		}
	}
	if !others.IsZero() && w.room().IsZero() && w.debt.IsZero() {
		w.stop(lastOther)
	}
	if w.Order.Unpaid && w.Order.Standing != Refused && w.debt.IsZero() && w.held.IsZero() {
		for _, e := range w.live() {
			if e.Counts && e.Way == ByDebt {
				w.stop(e.known)
			}
		}
	}
	w.findLacks()
	s.Paid, s.Owes, s.Stopped = w.held.Add(w.paidOff), w.debt.Less(w.paidOff), w.stopSeq != 0
	s.Left, s.Overpaid = w.held.Add(w.debt).Less(w.gone).Less(s.Owed).Less(s.Waived), sure.Less(s.Paid)
	if w.uncollected { // a refund that the shop records only lowers what it collects
		s.ToCollect, s.Paid, s.Overpaid = w.held.Less(w.gone), money.Amount{}, sure.Less(money.Max(s.Paid, s.Amount))
	}
	for _, d := range w.doubts {
		s.InDoubt = money.Min(s.InDoubt.Add(d.amount), w.held.Less(w.gone))
	}
	if total := w.newest(NewTotal); total.Seq != 0 {
		s.Beyond = money.Min(s.Left, w.held.Less(w.gone).Less(s.Owed).Less(total.Amount.Less(w.debt)))
	}
	if s.Cancelled && !w.cancellation().Carried && !(w.Order.Standing == Refused && w.Order.Unpaid) {
		s.Voided = s.Amount.Less(s.OffDebt).Less(w.gone).Less(money.Min(s.Owed, w.held))
	}
}

// findLacks works out what each return still lacks. One without an open ticket lacks no more than the payment can cover.
func (w *work) findLacks() {
	s := w.statement
	for _, p := range w.returns {
		p.Lacks = p.Money().Less(p.Paid)
	}
	for _, p := range w.returns {
		if parent := w.byKey[p.Completes]; parent != nil && p.Promise == Stands {
			parent.Lacks = parent.Lacks.Less(p.Money())
		} else if parent != nil {
			parent.Lacks = parent.Lacks.Less(p.Paid)
		}
	}
	for _, open := range []bool{true, false} {
		for _, p := range w.returns {
			if p.ticket.Open() != open {
				continue
			}
			if !open {
				p.Lacks = money.Min(p.Lacks, w.held.Less(w.gone).Less(s.Owed).Less(s.Waived))
			}
			switch p.Promise {
			case Stands:
				s.Owed = s.Owed.Add(p.Lacks)
				continue
			case Waived:
				s.Waived, p.Waived = s.Waived.Add(p.Lacks), p.Lacks
			}
			p.Lacks = money.Amount{}
		}
	}
}

// finish gives every amount the order's decimals, and makes the lists.
func (w *work) finish() {
	s := w.statement
	like := func(all ...*money.Amount) {
		for _, a := range all {
			*a = a.Like(s.Amount)
		}
	}
	like(&s.Deposit, &s.Paid, &s.ToCollect, &s.GivenBack, &s.Reported, &s.Simulated, &s.UnderWay, &s.Outside, &s.OffDebt, &s.Owed, &s.Owes, &s.Waived, &s.Left,
		&s.InDoubt, &s.Beyond, &s.Overpaid, &s.Voided)
	s.Returns, s.Refunds, s.Reduced = make([]Promised, len(w.returns)), []Refund{}, append([]Reduced{}, s.Reduced...)
	for i, p := range w.returns {
		like(&p.Amount, &p.ToAccount, &p.Paid, &p.Lacks, &p.Waived)
		p.Lines = append([]Line{}, p.Lines...)
		s.Returns[i] = p.Promised
	}
	for _, e := range w.live() {
		like(&e.Amount, &e.free)
		e.Joined, e.Free = append([]int64{}, e.Joined...), e.free
		if !e.Amount.IsZero() || e.Flaw != "" {
			s.Refunds = append(s.Refunds, e.Refund)
		}
	}
}

// promised is a return while it is worked out.
type promised struct {
	Promised
	ticket  Ticket
	pending money.Amount // of Paid: ours, and not finished
}

func (w *work) room() money.Amount {
	gone := w.gone
	for _, e := range w.counted {
		gone = gone.Less(e.echoed) // it is counted as its send
	}
	return w.held.Less(gone)
}

// confirmed is the sequence number up to which a person wants a ticket to go out in spite of a topic. A No to one
// question answers no other.
func (w *work) confirmed(key string, t Topic) (seq int64) {
	for _, r := range w.Remarks {
		if r.Says == NotInstead && r.Return == key && (r.Word == "" || Topic(r.Word) == t) {
			seq = r.Seq
		}
	}
	return seq
}

// saidNo reports whether a person wants a ticket to go out in spite of a refund. The answer about one refund says nothing
// of another, which the person was not shown.
func (w *work) saidNo(key string, e *entry) bool {
	for _, m := range e.Movements {
		if slices.ContainsFunc(w.about[m.Seq], func(r Remark) bool { return r.Says == NotInstead && r.Return == key }) {
			return true
		}
	}
	return slices.ContainsFunc(w.Remarks, func(r Remark) bool {
		return r.Says == NotInstead && r.Return == key && r.Word == "" && r.Seq > e.known
	})
}

func (w *work) seen(id string) bool {
	return slices.ContainsFunc(w.Remarks, func(r Remark) bool { return r.Says == Seen && r.Word == id })
}

func (w *work) aboutRefund(t Topic, e *entry) string { return fmt.Sprintf("%s:%d", t, e.ID) }

func (w *work) isFlawed(e *entry) bool { return e.Flaw != "" && e.Flaw != Zero }
