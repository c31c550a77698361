package acts

import (
	"cmp"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/views"
)

// Figure is one sum of a statement.
type Figure struct {
	Name   string // a key for translations
	Amount money.Amount
	OfLast bool // it is a share of the last figure before it that is none
}

// Figures lists the sums of a statement that a person needs to see: what was paid, what is left, and all others above 0.
func Figures(s book.Statement) []Figure {
	owed := "owed_to_customer"
	if slices.ContainsFunc(s.Questions, func(q book.Question) bool {
		return q.Topic == book.AskInstead || q.Topic == book.AskOurs || q.Topic == book.AskDoubt
	}) {
		owed = "perhaps_owed"
	}
	return slices.DeleteFunc([]Figure{
		{"paid", s.Paid, false}, {"deposit", s.Deposit, true}, {"to_collect", s.ToCollect, false},
		{"given_back", s.GivenBack, false}, {"reported", s.Reported, true}, {"simulated", s.Simulated, true},
		{"under_way", s.UnderWay, false}, {"overpaid", s.Overpaid, false}, {"off_debt", s.OffDebt, false},
		{owed, s.Owed, false}, {"owed_by_customer", s.Owes, false}, {"given_up", s.Waived, false},
		{"left", s.Left, false}, {"beyond", s.Beyond, true}, {"in_doubt", s.InDoubt, false},
	}, func(f Figure) bool {
		alwaysShown := f.Name == "paid" || f.Name == "left"
		depositAtTill := s.AtTill && f.Name == "deposit"
		return (f.Amount.IsZero() && !alwaysShown) || depositAtTill
	})
}

// Entry is a line of a statement: a refund, an amount that came off the debt, or the unpaid share of a return.
type Entry struct {
	Amount money.Amount
	At     int64
	Refund *book.Refund   // or nil
	Return *book.Promised // the one that it belongs to, or nil
	State  string         // a key for translations
	First  bool           // it is the first entry of Return, and so shows its articles
	Acts   []book.Action  // that may help with it; the store has the last word
}

// Entries lists the lines of a statement, oldest first. An entry that an open question is about offers no act, since the
// question does.
func Entries(s book.Statement) (all []Entry) {
	returns := make(map[string]*book.Promised, len(s.Returns))
	for i := range s.Returns {
		p := &s.Returns[i]
		returns[p.Key] = p
		all = append(all, unpaidEntries(p)...)
	}
	for i := range s.Refunds {
		all = append(all, refundEntry(&s.Refunds[i], returns))
	}
	for _, r := range s.Reduced {
		all = append(all, Entry{Amount: r.Amount, At: r.At, Return: returns[r.Return], State: "off_debt"})
	}
	slices.SortStableFunc(all, func(a, b Entry) int { return cmp.Compare(a.At, b.At) })
	shown := map[*book.Promised]bool{nil: true}
	for i := range all {
		e := &all[i]
		e.First, shown[e.Return] = !shown[e.Return], true
		e.Acts = slices.DeleteFunc(e.Acts, func(do book.Action) bool { return s.AtTill || e.asked(s.Questions, do) })
		if s.AtTill && e.State == "owed" && e.Amount.IsZero() { // a gift has come back
			e.State = "done"
		}
	}
	return all
}

// asked reports whether a question is about the entry, and must be answered in place of the act.
func (e Entry) asked(questions []book.Question, do book.Action) bool {
	return slices.ContainsFunc(questions, func(q book.Question) bool {
		if e.Refund != nil {
			return q.Refund == e.Refund.ID && slices.Contains(q.Answers, do)
		}
		return q.Return == e.Return.Key && (do != book.ActPaid || q.Topic == book.AskInstead || q.Topic == book.AskOurs || slices.Contains(q.Answers, do))
	})
}

// unpaidEntries has the share of a return that no refund stands for, if there is one.
func unpaidEntries(p *book.Promised) []Entry {
	e := Entry{Amount: p.Lacks, At: p.At, Return: p}
	switch {
	case p.Promise == book.Undone:
		e.Amount, e.State = p.Amount, "undone"
	case p.Promise != book.Stands:
		e.Amount, e.State = p.Money().Less(p.Paid), "given_up"
	case p.Status == outbox.StatusPending || p.Status == outbox.StatusProcessing:
		e.State, e.Acts = "waiting", []book.Action{book.ActPaid}
	case p.Status == outbox.StatusDead || p.Status == outbox.StatusReview:
		e.State, e.Acts = "stuck", []book.Action{book.ActPaid}
	default:
		e.State, e.Acts = "owed", []book.Action{book.ActRest, book.ActPaid}
	}
	if p.InDoubt() { // paid another way, it might be paid twice
		e.Acts = nil
	}
	if e.Amount.IsZero() && (len(p.Lines) == 0 || !p.Amount.IsZero()) {
		return nil
	}
	return []Entry{e}
}

func refundEntry(r *book.Refund, returns map[string]*book.Promised) Entry {
	e := Entry{Amount: r.Amount, At: r.At, Refund: r, State: string(r.State)}
	if len(r.Pays) > 0 {
		e.Return = returns[r.Pays[0]]
	}
	switch {
	case r.Struck:
		e.State = "struck"
	case r.Way == book.Simulated && !r.Counts:
		e.State = "replaced"
	case r.Way == book.Simulated:
		e.State = "simulated"
		if e.Return != nil && e.Return.Simulated {
			e.Acts = []book.Action{book.ActReal}
		}
	case r.Kind == book.Chargeback:
		e.State = "dispute_" + e.State
		if r.Counts && r.Movements[0].Teller == book.Person {
			e.Acts = []book.Action{book.ActStrike}
		}
	case r.Counts && onlyNoted(r):
		e.Acts = []book.Action{book.ActStrike, book.ActJoin}
	}
	return e
}

// JoinedByHand reports whether a person has joined a record with its refund. Otherwise their amounts have.
func JoinedByHand(s book.Statement, record int64) bool {
	return slices.ContainsFunc(s.Facts().Remarks, func(r book.Remark) bool { return r.Says == book.Joined && r.Refund == record })
}

// onlyNoted reports whether neither a gateway nor comanda vouches for a refund.
func onlyNoted(r *book.Refund) bool {
	return !slices.ContainsFunc(r.Movements, func(m book.Movement) bool { return m.Teller == book.Gateway || m.Teller == book.Comanda })
}

// Parks reports whether a question stands for a ticket that needs a person, so that its answer is the way to end it.
func Parks(q book.Question, ticketID int64, effectType string) bool {
	if q.Topic == book.AskStopped || (q.Topic == book.AskHeld && q.Return == "") {
		return effectType == outbox.TicketInventorySync
	}
	return q.TicketID == ticketID && q.Topic != book.AskTwice
}

// PaidAtTill reports whether a till has paid an entry out.
func PaidAtTill(story views.Story, e Entry) bool {
	return e.Refund != nil && slices.ContainsFunc(story.Till, func(paid till.Entry) bool {
		return (e.Return != nil && e.Return.ID == paid.Number.String()) ||
			slices.ContainsFunc(e.Refund.Movements, func(m book.Movement) bool { return m.Teller == book.Person && m.OwnID == paid.Number.String() })
	})
}
