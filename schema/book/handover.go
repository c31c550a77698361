package book

import (
	"slices"

	"comanda/schema/money"
)

// Back is the money that the customer has got back, or is going to.
func (s Statement) Back() money.Amount {
	return s.GivenBack.Add(s.UnderWay).Add(s.Owed).Add(s.OffDebt).Like(s.Amount)
}

// Ended says why no goods of an accepted order are to be sent any more: "cancelled", "taken back", "disputed" or
// "refunded". It is "" while the order stands.
func (s Statement) Ended() string {
	switch {
	case s.Cancelled:
		return "cancelled"
	case s.OwedAll():
		return "taken back"
	case !s.Stopped && (!s.Left.IsZero() || s.Back().IsZero()):
		return ""
	case slices.ContainsFunc(s.Refunds, func(r Refund) bool { return r.Kind == Chargeback && r.Counts }):
		return "disputed"
	}
	return "refunded"
}

// GateHandover says why a ticket that hands the order on must not leave, or returns "": the order is held, or the caller
// has an objection that no person has overruled.
func (s Statement) GateHandover(key, objection string) string {
	if h := s.work.hold(key, nil); h.Seq != 0 {
		return holdText(h)
	}
	if s.work.confirmed(key, AskStopped) != 0 {
		return ""
	}
	return objection
}
