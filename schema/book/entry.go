package book

import (
	"cmp"
	"slices"

	"comanda/schema/money"
)

// entry is a refund or a chargeback while it is worked out.
type entry struct {
	Refund
	key, gatewayID string
	tellers        tellerSet
	known          int64 // the sequence number from which it was known
	date           int64 // the earliest time that a vendor gives it, or 0
	sentSeq        int64 // ours: of the first send under its key

	host    *entry // the refund that it was joined with
	guessed bool   // only the likely reading has joined it
	likely  *entry // of an entry of the certain reading: the same in the likely one

	// A refund has one report of each of these kinds at most, so a second one is other money.
	recorded bool // a shop's record
	noted    bool // a person's note
	paidOut  bool // the gateway's report of a refund that a shop made for us

	sum   *sum // it is the rise of a shop's sum
	inSum bool // a rise is taken for its copy

	offDebt  *Promised // it stands for this return's share on account
	debtCopy *entry    // of a shop's record: such an entry, whose amount was taken off its own

	echoed      money.Amount // so much of it may be a send of ours whose outcome is unknown
	echoedLines bool         // it is no more than that send, whose return names its articles
}

// tellerSet has one bit for each teller.
type tellerSet uint8

func (t Teller) bit() tellerSet {
	switch t {
	case Comanda:
		return 1
	case Gateway:
		return 2
	case Shop:
		return 4
	case Person:
		return 8
	}
	return 16
}

func (e *entry) toldBy(t Teller) bool { return e.tellers&t.bit() != 0 }

// onlyBy reports whether no other teller has reported it.
func (e *entry) onlyBy(t Teller) bool { return e.tellers == t.bit() }

// isKeyless reports whether its gateway echoes no key, so that it may be ours without saying so.
func (e *entry) isKeyless() bool {
	return slices.ContainsFunc(e.Movements, func(m Movement) bool { return m.Keyless })
}

// firstIn returns the first of its movements in a state.
func (e *entry) firstIn(p Progress) (Movement, bool) {
	for i := range e.Movements {
		if e.Movements[i].State == p {
			return e.Movements[i], true
		}
	}
	return Movement{}, false
}

// last follows the joins to the refund that stands for all of them. It is nil for nil.
func (e *entry) last() *entry {
	for e != nil && e.host != nil {
		e = e.host
	}
	return e
}

// live lists the entries that were not joined with another, oldest first. Callers must not change the list.
func (w *work) live() []*entry {
	anyJoined := slices.ContainsFunc(w.entries, func(e *entry) bool { return e.host != nil })
	if !anyJoined {
		return slices.Clip(w.entries)
	}
	return where(w.entries, func(e *entry) bool { return e.host == nil })
}

func where(all []*entry, fits func(*entry) bool) (some []*entry) {
	for i, e := range all {
		if !fits(e) {
			continue
		}
		if some == nil {
			some = make([]*entry, 0, len(all)-i)
		}
		some = append(some, e)
	}
	return some
}

func byID(a, b *entry) int { return cmp.Compare(a.ID, b.ID) }

// join makes a report the same money as another refund. That keeps its own state and amount.
func join(report, host *entry) {
	report.host = host
	host.Joined = append(host.Joined, report.ID)
	host.Movements = append(host.Movements, report.Movements...)
	host.known = min(host.known, report.known)
	host.recorded = host.recorded || report.recorded
	host.noted = host.noted || report.noted
	for _, key := range report.Pays {
		host.pays(key)
	}
	// The days before an upgrade keep their figures. They have counted a person's note, and no shop's record.
	if report.Carried && report.Origin != ShopsWord {
		host.Carried = true
	}
	if report.Carried && report.noted {
		host.At = report.At
	}
}

func (e *entry) pays(key string) {
	if !slices.Contains(e.Pays, key) {
		e.Pays = append(e.Pays, key)
	}
}

func (p Progress) rank() int { return slices.Index([]Progress{Reported, Pending, Done, Failed}, p) }

// describe fills in an entry from the movements that share its names.
//
// A state only advances: reported, pending, done, failed. If a webhook says that a refund of 300 has failed, and an older
// one then says that it is done, it stays failed. Webhooks come in any order, and gateways do not revive a refund.
func (w *work) describe(e *entry) {
	slices.SortFunc(e.Movements, func(a, b Movement) int { return cmp.Compare(a.Seq, b.Seq) })
	first := e.Movements[0]
	e.ID, e.known = first.Seq, first.Seq
	e.Kind, e.OrderID, e.Carried = first.Kind, first.OrderID, first.Carried
	e.Pays = []string{}
	for _, m := range e.Movements {
		w.byMovement[m.Seq] = e
		e.tellers |= m.Teller.bit()
		if m.State.rank() > e.State.rank() {
			e.State = m.State
		}
		if m.Pays != "" && !slices.Contains(e.Pays, m.Pays) {
			e.Pays = append(e.Pays, m.Pays)
			e.OrderID = m.OrderID
		}
		if m.Teller != Person {
			e.gatewayID = cmp.Or(e.gatewayID, m.GatewayID)
			e.date = earlier(e.date, m.At)
		}
		e.Way = cmp.Or(e.Way, m.Way)
		e.sentSeq = cmp.Or(e.sentSeq, m.SentSeq)
	}
	e.OrderID = cmp.Or(e.OrderID, w.Order.ID)
	e.recorded, e.noted = e.toldBy(Shop), e.toldBy(Person)
	e.Origin, e.Reference, e.At = e.origin(), e.reference(), e.dayTime()
	e.Amount, e.Flaw = w.bestAmount(e)
}

// origin holds the rule that only a name makes a refund ours. A refund of 300 at the gateway without our key or our id is
// an outside refund, even while one of ours of 300 is on its way: the owner may have made it by hand.
func (e *entry) origin() Origin {
	hasOurKey := func(m Movement) bool { return m.Teller != Person && m.Key != "" && m.Pays != "" }
	switch {
	case e.toldBy(Comanda), slices.ContainsFunc(e.Movements, hasOurKey):
		return Ours
	case e.State != Reported, e.gatewayID != "":
		return Elsewhere
	}
	return ShopsWord
}

// reference is the gateway's id, or else the one that a person gave, or else the shop's.
func (e *entry) reference() string {
	var given, atShop string
	for _, m := range e.Movements {
		given = cmp.Or(given, m.GatewayID)
		if m.Teller == Shop {
			atShop = cmp.Or(atShop, m.OwnID)
		}
	}
	return cmp.Or(e.gatewayID, given, atShop)
}

// dayTime is the time by which a day counts the refund. Ours has that of its ledger row.
func (e *entry) dayTime() int64 {
	for _, m := range e.Movements {
		hasLedgerRow := m.Teller == Comanda || (m.Teller == Person && m.Carried)
		if m.State == Done && hasLedgerRow {
			return cmp.Or(m.At, m.KnownAt)
		}
	}
	done, isDone := e.firstIn(Done)
	if isDone {
		return cmp.Or(done.At, done.KnownAt)
	}
	return cmp.Or(e.date, e.Movements[0].KnownAt)
}

// bestAmount takes the first amount of the teller who knows it best. If we sent 300 and the shop's record says 290, it is
// 300, since shops convert and round. If the gateway says 290, or one record has two amounts, a person must look.
func (w *work) bestAmount(e *entry) (best money.Amount, flaw Flaw) {
	var first Movement
	found := false
	for _, teller := range []Teller{Comanda, Gateway, Shop, Person} {
		if !e.toldBy(teller) {
			continue
		}
		for _, m := range e.Movements {
			if m.Teller != teller {
				continue
			}
			amount, fault := w.amountOf(m)
			sameRecord := teller == Shop && first.Teller == Shop && m.OwnID == first.OwnID
			mustAgree := teller == Gateway || sameRecord
			switch {
			case !found && fault == "":
				best, flaw, first, found = amount, "", m, true
			case !found && (flaw == "" || flaw == Zero):
				flaw = fault
			case found && fault == "" && mustAgree && !amount.Equal(best):
				flaw = TwoAmounts
			}
		}
	}
	return best, flaw
}

func (w *work) amountOf(m Movement) (money.Amount, Flaw) {
	amount, err := money.Parse(m.Amount)
	if err != nil {
		return money.Amount{}, Unreadable
	}
	switch {
	case amount.Sign() < 0:
		return money.Amount{}, Unreadable
	case amount.IsZero():
		return money.Amount{}, Zero
	case m.Currency != "" && m.Currency != w.Order.Currency:
		return money.Amount{}, OtherCurrency
	}
	return amount, ""
}

// isShown reports whether a statement lists it. A refund of 0 is listed only if it gives back articles of its own. That by
// which comanda has restocked a return does not.
func (e *entry) isShown() bool {
	if e.Flaw == Zero {
		return slices.ContainsFunc(e.Movements, func(m Movement) bool { return len(m.Lines) > 0 })
	}
	return !e.Amount.IsZero() || e.Flaw != ""
}

// isFlawed reports whether a person must look at its amount. A refund of 0 is only a shop's way to put stock back.
func (e *entry) isFlawed() bool { return e.Flaw != "" && e.Flaw != Zero }
