package triage

import (
	"comanda/handlers/shop/order"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// recordLate keeps a new event that came for an order which has its decision.
func (in incoming) recordLate(tx *outbox.Tx, standing shop.Order) (Answer, error) {
	differs, err := followLate(tx, standing, *in.order)
	if err != nil {
		return Answer{}, err
	}
	paidNow := standing.Unpaid && !in.order.Unpaid && len(differs) == 0
	if paidNow && in.from.Hold != "" { // it can be refunded from now on
		if err := shop.In(tx).Remark(standing.OrderID, holdFor(in.from.Hold)); err != nil {
			return Answer{}, err
		}
	}
	if _, err := shop.In(tx).Record(shop.Decision{Event: in.event(StatusAlreadyDecided, differs)}); err != nil {
		return Answer{}, err
	}
	a := in.answer(StatusAlreadyDecided, standing)
	a.Differs = differs
	return a, nil
}

// followLate returns the differences of a later event. One that only says that the order is paid now makes it so. If that
// can't be done, "unpaid" is a difference, which a person sees.
func followLate(tx *outbox.Tx, standing shop.Order, late order.Order) ([]string, error) {
	differs, err := Differs(tx, *Standing(standing), late)
	if err != nil {
		return nil, err
	}
	saysPaid := standing.Unpaid && !late.Unpaid
	if !saysPaid {
		return differs, nil
	}
	if len(differs) == 0 {
		paid, err := shop.In(tx).OrderPaid(standing, "shop")
		if err != nil {
			return nil, err
		}
		if paid {
			return differs, nil
		}
	}
	return append(differs, "unpaid"), nil
}

// Differs is order.Differs, except that two spellings of one customer of the book are no difference.
func Differs(tx *outbox.Tx, first, late order.Order) ([]string, error) {
	// The first order mostly has the book's id already, so the look-up of the late one is often enough.
	for _, o := range []*order.Order{&late, &first} {
		if late.CustomerID == first.CustomerID {
			break
		}
		terms, err := shop.In(tx).Terms(o.CustomerID, o.Currency)
		if err != nil {
			return nil, err
		}
		o.CustomerID = terms.CustomerID
	}
	return append([]string{}, order.Differs(&first, &late)...), nil
}
