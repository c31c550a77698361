package oldbook

import (
	"cmp"
	"slices"

	"comanda/schema/money"
)

// entry is a refund while it is worked out.
type entry struct {
	Refund
	key, gatewayID string
	known          int64 // the sequence number from which it was known
	madeAt         int64 // its own time, or else when it was first known
	timed          bool  // madeAt is its own
	sentSeq        int64
	tellers        []Teller
	recorded       bool         // a shop's record of it is known
	noted          bool         // a person's note of it is known
	guessed        bool         // that note may as well tell of another refund
	host           *entry       // the refund that it was joined with
	free           money.Amount // the share that pays no return
	inSums         money.Amount // the share that has taken the place of a shop's sum
	perhapsOurs    bool         // it may be the echo of a send whose outcome is unknown
	echoed         money.Amount // the amount of that send; a shop's sum may have more
	echoedLines    bool         // it is no more than that send, whose return names its articles
}

func (e *entry) toldBy(t Teller) bool { return slices.Contains(e.tellers, t) }

// onlyBy reports whether no other source has reported it.
func (e *entry) onlyBy(t Teller) bool { return len(e.tellers) == 1 && e.tellers[0] == t }

// firstIn returns the first of its movements in a state.
func (e *entry) firstIn(p Progress) (Movement, bool) {
	i := slices.IndexFunc(e.Movements, func(m Movement) bool { return m.State == p })
	if i < 0 {
		return Movement{}, false
	}
	return e.Movements[i], true
}

func rank(p Progress) int { return slices.Index([]Progress{Reported, Pending, Done, Failed}, p) }

// names are those by which movements are one refund. A person's reference is weighed later, since it may be any text.
func names(m Movement) (all []string) {
	if m.Teller == Person {
		return []string{"act " + m.OwnID}
	}
	for _, n := range [][2]string{{"key ", m.Key}, {"gateway ", m.GatewayID}, {"shop ", m.OwnID}} {
		if n[1] != "" {
			all = append(all, n[0]+n[1])
		}
	}
	if m.Way == Simulated {
		return []string{"simulated " + m.Pays}
	}
	if m.Teller == Comanda && m.GatewayID != "" { // a refund through a shop is answered with the shop's id
		all = append(all, "shop "+m.GatewayID)
	}
	return all
}

// apart reports whether a movement can't be of a refund with which it shares a name. Each key of ours is a refund of its
// own, and so is each id of a gateway.
func (e *entry) apart(m Movement) bool {
	if e.key != "" && m.Key != "" && e.key != m.Key {
		return true
	}
	return m.Teller == Gateway && m.GatewayID != "" && slices.ContainsFunc(e.Movements, func(o Movement) bool {
		return o.Teller == Gateway && o.GatewayID != "" && o.GatewayID != m.GatewayID
	})
}

// groupByName makes one entry of the movements that share a name. Ours come first, so that an id belongs to the first key
// that was answered with it.
func (w *work) groupByName() {
	var ours, others []Movement
	for _, m := range w.Movements {
		switch {
		case m.Kind != Refunded && m.Kind != Chargeback:
		case m.Teller == Comanda:
			ours = append(ours, m)
		default:
			others = append(others, m)
		}
	}
	named := map[string]*entry{}
	for _, m := range append(ours, others...) {
		var e *entry
		for _, name := range names(m) {
			switch other := named[name].last(); {
			case other == nil || other == e || other.apart(m):
			case e == nil:
				e = other
			case !slices.ContainsFunc(other.Movements, e.apart):
				e.key, e.Movements, other.host = cmp.Or(e.key, other.key), append(e.Movements, other.Movements...), e
			}
		}
		if e == nil {
			e = &entry{}
			w.entries = append(w.entries, e)
		}
		e.Movements = append(e.Movements, m)
		if m.Teller != Person {
			e.key = cmp.Or(e.key, m.Key)
		}
		for _, name := range names(m) {
			if named[name] == nil {
				named[name] = e
			}
		}
	}
	w.entries = slices.DeleteFunc(w.entries, func(e *entry) bool { return e.host != nil })
	for _, e := range w.entries {
		w.describe(e)
	}
	slices.SortFunc(w.entries, func(a, b *entry) int { return cmp.Compare(a.ID, b.ID) })
}

// last follows the joins to the refund that stands for all of them. It is nil for nil.
func (e *entry) last() *entry {
	for e != nil && e.host != nil {
		e = e.host
	}
	return e
}

// describe fills in an entry from its movements.
func (w *work) describe(e *entry) {
	slices.SortFunc(e.Movements, func(a, b Movement) int { return cmp.Compare(a.Seq, b.Seq) })
	first := e.Movements[0]
	e.ID, e.known, e.Kind, e.Origin, e.OrderID, e.Carried = first.Seq, first.Seq, first.Kind, ShopsWord, first.OrderID, first.Carried
	e.madeAt, e.Pays = first.KnownAt, []string{}
	var ownID string
	for _, m := range e.Movements {
		w.byMovement[m.Seq] = e
		if !e.toldBy(m.Teller) {
			e.tellers = append(e.tellers, m.Teller)
		}
		if rank(m.State) > rank(e.State) {
			e.State = m.State
		}
		if m.At != 0 && m.Teller != Person && (!e.timed || m.At < e.madeAt) {
			e.madeAt, e.timed = m.At, true
		}
		if m.Pays != "" && !slices.Contains(e.Pays, m.Pays) {
			e.Pays, e.OrderID = append(e.Pays, m.Pays), m.OrderID
		}
		if m.Teller == Shop {
			ownID = cmp.Or(ownID, m.OwnID)
		}
		if m.Teller != Person {
			e.gatewayID = cmp.Or(e.gatewayID, m.GatewayID)
		}
		e.Way, e.sentSeq, e.Reference = cmp.Or(e.Way, m.Way), cmp.Or(e.sentSeq, m.SentSeq), cmp.Or(e.Reference, m.GatewayID)
	}
	switch {
	case e.toldBy(Comanda) || (e.key != "" && slices.ContainsFunc(e.Movements, hasOurKey)):
		e.Origin = Ours
	case e.State != Reported || e.gatewayID != "":
		e.Origin = Elsewhere
	}
	e.OrderID, e.Reference = cmp.Or(e.OrderID, w.Order.ID), cmp.Or(e.gatewayID, e.Reference, ownID)
	e.recorded, e.noted = e.recorded || e.toldBy(Shop), e.noted || e.toldBy(Person)
	w.readAmount(e)
	w.readTime(e)
}

func hasOurKey(m Movement) bool { return m.Teller != Person && m.Key != "" && m.Pays != "" }

// readAmount takes the first amount of the teller who knows it best.
func (w *work) readAmount(e *entry) {
	e.Amount, e.Flaw = money.Amount{}, ""
	var by Teller
	var first Movement
	for _, teller := range []Teller{Comanda, Gateway, Shop, Person} {
		for _, m := range e.Movements {
			if m.Teller != teller {
				continue
			}
			amount, flaw := w.amountOf(m)
			switch {
			case by == "" && flaw == "":
				e.Amount, e.Flaw, by, first = amount, "", teller, m
			case by == "" && (e.Flaw == "" || e.Flaw == Zero):
				e.Flaw = flaw
			case by != "" && flaw == "" && !amount.Equal(e.Amount) && (teller == Gateway || (teller == Shop && by == Shop && m.OwnID == first.OwnID)):
				e.Flaw = TwoAmounts
			}
		}
	}
}

func (w *work) amountOf(m Movement) (money.Amount, Flaw) {
	amount, err := money.Parse(m.Amount)
	switch {
	case err != nil || amount.Sign() < 0:
		return money.Amount{}, Unreadable
	case amount.IsZero():
		return money.Amount{}, Zero
	case m.Currency != "" && m.Currency != w.Order.Currency:
		return money.Amount{}, OtherCurrency
	}
	return amount, ""
}

// readTime sets the time by which a day counts the refund. Ours has that of its ledger row.
func (w *work) readTime(e *entry) {
	e.At = e.madeAt
	for _, m := range e.Movements {
		if m.State == Done && (m.Teller == Comanda || (m.Teller == Person && m.Carried)) {
			e.At = cmp.Or(m.At, m.KnownAt)
			return
		}
	}
	if done, is := e.firstIn(Done); is {
		e.At = cmp.Or(done.At, done.KnownAt)
	}
}
