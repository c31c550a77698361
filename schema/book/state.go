package book

import (
	"slices"

	"comanda/schema/money"
)

// work holds the steps between the facts and their statement.
type work struct {
	Facts
	statement *Statement

	returns []*Promised
	byKey   map[string]*Promised
	about   map[int64][]Remark // by the Seq of the movement that they are about
	shared  bool               // the order says that other orders have its payment too

	certain    []*entry         // the refunds by the certain reading
	entries    []*entry         // the same by the likely reading, in which some are joined with others
	counted    []*entry         // of entries: their money has gone back or is under way
	byMovement map[int64]*entry // entries, by the Seq of each movement

	debtReturns []*entry // the returns on account, of which a shop may have a record

	held        money.Amount // money that the shop took for the order, and can refund
	gone        money.Amount // of held
	debt        money.Amount
	paidOff     money.Amount // of debt: covered by payments into the account
	calledOff   money.Amount // came off the debt by the shop's edit or cancellation, and by no return or refund
	paidOut     money.Amount // was paid off, and then paid back
	onCredit    bool         // the order was accepted on credit, and may have been paid since
	unreadable  bool         // a payment's amount is
	uncollected bool         // held is still to be collected
	doubts      []doubt
	stopSeq     int64 // since when no line leaves

	named        pieces // by returns and refunds, even beyond what the order has
	listed       pieces // of an edited order: by the shop's newest version, before its refunds
	mirrored     pieces // an edit has taken them off, and they are those of a return
	someUnlisted bool   // the shop's newest lines lack articles because they came back

	// Caches, which most orders never fill.
	mostSold      pieces
	decidedPieces pieces
	headerChecks  map[Teller]headerCheck
	oldestCopies  map[*entry]int64
}

// doubt is money that may have gone back without a report.
type doubt struct {
	seq    int64
	amount money.Amount
}

// State works out an order's statement.
func State(f Facts) Statement {
	w := newWork(f)
	w.readCertain()
	w.readLikely()

	w.followDebt()
	w.followCollecting()
	w.readCancellation()
	w.recordAllBack()

	w.findUntied()
	w.addUp()
	w.countArticles()
	w.readVersion()
	w.makeLists()
	w.statement.Questions = w.questions()
	return *w.statement
}

func newWork(f Facts) *work {
	w := &work{Facts: f, byKey: map[string]*Promised{}, about: map[int64][]Remark{}, byMovement: map[int64]*entry{}}
	w.statement = &Statement{OrderID: f.Order.ID, Currency: f.Order.Currency, Amount: f.Order.Amount, work: w}
	w.statement.AtTill = slices.ContainsFunc(f.Movements, func(m Movement) bool { return m.Kind == Payment && m.Source == Till })
	w.shared = w.newest(Shared).Seq != 0

	tickets := make(map[string]Ticket, len(f.Tickets))
	for _, t := range f.Tickets {
		tickets[t.Key] = t
	}
	promised := make([]Promised, len(f.Returns))
	w.returns = make([]*Promised, 0, len(f.Returns))
	for i, r := range f.Returns {
		t := tickets[r.Key]
		p := &promised[i]
		*p = Promised{Return: r, TicketID: t.ID, Status: t.Status, ticket: t}
		w.returns = append(w.returns, p)
		w.byKey[r.Key] = p
	}
	for _, r := range f.Remarks {
		if r.Refund != 0 {
			w.about[r.Refund] = append(w.about[r.Refund], r)
		}
	}
	return w
}

// newest returns the last remark of some kinds, or an empty one.
func (w *work) newest(kinds ...Says) Remark {
	for i := range slices.Backward(w.Remarks) {
		if slices.Contains(kinds, w.Remarks[i].Says) {
			return w.Remarks[i]
		}
	}
	return Remark{}
}

// first is the return that a rest or a real payment completes in the end, or else the return itself. They are one promise
// to the customer.
func (w *work) first(p *Promised) *Promised {
	for w.byKey[p.Completes] != nil {
		p = w.byKey[p.Completes]
	}
	return p
}

// cancellation is the shop's first word that the order has ended, unless it was reinstated since.
func (w *work) cancellation() Remark {
	since := w.newest(Reinstated).Seq
	for _, r := range w.Remarks {
		ends := r.Says == Cancelled || r.Says == Released
		if ends && r.Seq > since {
			return r
		}
	}
	return Remark{}
}

func (w *work) stop(seq int64) { w.stopSeq = max(w.stopSeq, seq) }

// readCancellation holds the rule that a cancellation is no refund. If the shop cancels a paid order of 1,000 and says
// nothing of money, all 1,000 are in doubt: some shops refund as they cancel, and some don't. If the 1,000 were only
// authorised, or were still to be collected, the shop holds no more than the gateway has taken.
func (w *work) readCancellation() {
	said := w.cancellation()
	atShop := said.Seq != 0
	released := w.newest(Released, Reinstated).Says == Released
	withdrawn := w.newest(Withdrawn)
	cancelled := atShop || withdrawn.Seq != 0
	switch {
	case released, cancelled && w.uncollected:
		w.held = w.captured()
	case atShop:
		w.doubts = append(w.doubts, doubt{said.Seq, w.held})
	}
	if !atShop {
		said = withdrawn
	}
	w.statement.Cancelled = cancelled
	w.statement.CancelledAt = said.At
	w.statement.Trashed = w.isOnlyTrashed()
	w.stop(said.Seq)
}

// makeLists fills in the returns and the refunds, and gives every amount the order's decimals.
func (w *work) makeLists() {
	s := w.statement
	like := func(all ...*money.Amount) {
		for _, a := range all {
			*a = a.Like(s.Amount)
		}
	}
	like(&s.Deposit, &s.Paid, &s.ToCollect, &s.GivenBack, &s.Reported, &s.Simulated, &s.UnderWay, &s.Outside, &s.OffDebt, &s.Owed, &s.Owes,
		&s.Waived, &s.Left, &s.InDoubt, &s.Beyond, &s.Overpaid, &s.Voided)

	// JSON shows an empty list as [], and a nil one as null.
	s.Reduced = append([]Reduced{}, s.Reduced...)
	s.Returns = make([]Promised, len(w.returns))
	for i, p := range w.returns {
		like(&p.Amount, &p.ToAccount, &p.Paid, &p.Lacks, &p.Waived)
		p.Lines = append([]Line{}, p.Lines...)
		s.Returns[i] = *p
	}
	live := w.live()
	s.Refunds = make([]Refund, 0, len(live))
	for _, e := range live {
		like(&e.Amount, &e.Free)
		e.Joined = append([]int64{}, e.Joined...)
		if e.isShown() {
			s.Refunds = append(s.Refunds, e.Refund)
		}
	}
}

// Return finds a return by its key, or by its id.
func (s Statement) Return(name string) (Promised, bool) {
	byKey := s.work.byKey[name]
	if byKey != nil {
		return *byKey, true
	}
	i := slices.IndexFunc(s.Returns, func(p Promised) bool { return p.ID == name && name != "" })
	if i < 0 {
		return Promised{}, false
	}
	return s.Returns[i], true
}

// Refund finds the refund that a movement is a report of, by the likely reading.
func (s Statement) Refund(seq int64) (Refund, bool) {
	e := s.work.byMovement[seq].last()
	if e == nil {
		return Refund{}, false
	}
	return e.Refund, true
}

// Facts are those from which the statement was worked out. Callers must not change them.
func (s Statement) Facts() Facts { return s.work.Facts }

// Settled is how much of a return is paid, apart from a refund of ours that is still pending.
func (s Statement) Settled(key string) money.Amount {
	p := s.work.byKey[key]
	if p == nil {
		return money.Amount{}
	}
	return p.Paid.Less(p.pending)
}
