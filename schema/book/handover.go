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

// Back is the money that the customer has got back, or is going to. An open dispute may yet be won.
func (s Statement) Back() money.Amount {
	return s.GivenBack.Add(s.UnderWay).Add(s.Owed).Add(s.OffDebt).Less(s.Disputed()).Less(s.work.echoes()).Like(s.Amount)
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
	return w.held.Add(w.debt).Add(w.echoes()).Above(w.gone.Add(s.Owed).Add(s.Waived))
}

// Ended says why no goods of an accepted order are to be sent any more: "cancelled", "taken back", "charged back" or
// "refunded". It is "" while the order stands.
func (s Statement) Ended() string {
	goesOn := !s.Stopped && (s.keepsMoney() || s.Back().IsZero())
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

// GateHandover says why a ticket that hands the order on must not leave, or returns "": the order is held, or the caller
// has an objection that no person has overruled.
func (s Statement) GateHandover(key, objection string) string {
	return s.StopOfHandover(key, Stop{Text: objection}).Text
}

// StopOfHandover is GateHandover with the ground.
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
