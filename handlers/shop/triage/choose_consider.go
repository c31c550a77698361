package triage

import (
	"slices"

	"comanda/handlers/shop/mapping"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The objections against a choice. The console has a sentence for each, and its tests list them.
const (
	ObjectUnknown  = "unknown"   // no source told of the order
	ObjectSettled  = "settled"   // it does not wait any more
	ObjectSamePaid = "same_paid" // its payment is given back with another order
	ObjectGiven    = "given"     // the shop gives back money of it itself
	ObjectChanged  = "changed"   // it is not as the person saw it
)

// settled explains, by state, why an order no longer waits.
var settled = map[string]string{
	shop.SaleDecided: "it was decided; act on its tickets instead",
	shop.SaleClosed:  "a person closed it, and it stays so",
	shop.SaleGone:    "the shop cancelled it before it was decided",
}

// reading is an order as a choice has found it. A refusal is part of it and no error, since the other orders go on.
type reading struct {
	Chosen
	sale Sale
	row  shop.Sale
}

func (r reading) isRefused() bool { return r.Why != "" }

func (r reading) refused(objection, why string) reading {
	r.Objection, r.Why = objection, why
	return r
}

// givenWith refuses to give one payment back twice.
func (r reading) givenWith(order string) reading {
	return r.refused(ObjectSamePaid, "its payment is given back with the order "+order+": choose nothing")
}

// consider reads an order, and tells whether the choice is allowed for it.
func (c Choice) consider(tx *outbox.Tx, id string) (reading, error) {
	r := reading{Chosen: Chosen{OrderID: id}}
	shown, known, err := shop.In(tx).Notice(id) // its row as the list shows it, with any question of the book
	if err != nil {
		return r, err
	}
	if r.row, _, err = shop.In(tx).Sale(id); err != nil {
		return r, err
	}
	changed := c.Seen != nil && c.Seen[id] != r.row.Seq && c.Seen[id] != shown.Seq
	hasOnlyNotice := shown.State != shop.SaleHeld && shown.Notice != ""
	switch {
	case !known:
		return r.refused(ObjectUnknown, "no shop's system told of such an order: look at the list of those that wait"), nil
	case changed:
		return r.refused(ObjectChanged, "has changed since you looked: look again"), nil
	case hasOnlyNotice && c.Do == ChooseNothing:
		return considerNotice(tx, shown)
	case r.row.State != shop.SaleHeld:
		return r.refused(ObjectSettled, "is not held: "+settled[shown.State]), nil
	}
	return c.considerHeld(tx, id, r.row)
}

// considerNotice reads a decided order whose notice a person has seen to. A question that asks for a choice needs its own answer.
func considerNotice(tx *outbox.Tx, shown shop.Sale) (reading, error) {
	r := reading{Chosen: Chosen{OrderID: shown.OrderID, Number: shown.Number, Cause: shown.Notice, Seq: shown.Seq}, row: shown}
	st, err := shop.In(tx).Statement(shown.OrderID)
	if err != nil {
		return r, err
	}
	r.Amount, r.Currency = st.Amount.Less(st.Outside).String(), st.Currency
	allNeedAnswers := len(st.Questions) > 0 && !slices.ContainsFunc(st.Questions, book.Question.MayBeSeen)
	if allNeedAnswers {
		return r.refused(ObjectSettled, "has a question that needs its own answer, on the order's page or by `comanda order money`: "+st.Questions[0].Text), nil
	}
	return r, nil
}

// considerHeld reads an order that waits for its decision. Only a refund can be refused for it.
func (c Choice) considerHeld(tx *outbox.Tx, id string, row shop.Sale) (reading, error) {
	r := reading{Chosen: Chosen{OrderID: id, Number: row.Number, Cause: row.Cause, Seq: row.Seq}, row: row}
	told, err := mapping.Read(row.Sale)
	if err != nil {
		return r, err
	}
	r.sale = Sale{Sale: told, Source: row.Source, Delivery: row.DeliveryID}
	r.sale.Order.OrderID = id // an order whose id came back has one of its own
	unclear, err := r.sale.CountShopRefunds(tx)
	if err != nil {
		return r, err
	}
	left := r.sale.Left()
	r.Amount, r.Currency = left.Amount.String(), left.Currency
	if r.SamePaid, err = samePaid(tx, row); err != nil {
		return r, err
	}
	if c.Do != ChooseRefund {
		return r, nil
	}
	return considerRefund(tx, r, unclear)
}

// considerRefund refuses a refund of money that goes back in another way. unclear is that of CountShopRefunds.
func considerRefund(tx *outbox.Tx, r reading, unclear bool) (reading, error) {
	for i, other := range r.SamePaid {
		standing, decided, err := shop.In(tx).Order(other)
		if err != nil {
			return r, err
		}
		if decided && standing.Decision == Refund {
			r.SamePaid = r.SamePaid[:i+1] // the list ends with the order that the refusal names
			return r.givenWith(other), nil
		}
	}
	left := r.sale.Left()
	if left.Unpaid { // it is declined, and no more than its deposit goes back
		r.Amount = left.Deposit.Like(left.Amount).String()
	}
	nothingWasPaid := left.Unpaid && r.sale.Order.Deposit.IsZero()
	if nothingWasPaid {
		return r, nil
	}
	allGivenBack := left.Amount.IsZero() && !r.sale.GivenBack.IsZero()
	if unclear || allGivenBack {
		return r.refused(ObjectGiven, "the shop has told of a refund of its own: give any rest back there, and choose nothing"), nil
	}
	return r, nil
}

// samePaid lists the other orders with the same payment.
func samePaid(tx *outbox.Tx, row shop.Sale) (others []string, err error) {
	if row.PaymentID == nil {
		return nil, nil
	}
	all, err := shop.In(tx).OrdersPaidBy(*row.PaymentID)
	if err != nil {
		return nil, err
	}
	for _, other := range all {
		if other != row.OrderID {
			others = append(others, other)
		}
	}
	return others, nil
}

// payOnce refuses an order whose payment goes back with an earlier one of the same choice.
func (c Choice) payOnce(r reading, earlier []reading) reading {
	if c.Do != ChooseRefund || r.isRefused() || r.row.PaymentID == nil {
		return r
	}
	for _, e := range earlier {
		samePayment := e.row.PaymentID != nil && *e.row.PaymentID == *r.row.PaymentID
		if samePayment && !e.isRefused() {
			return r.givenWith(e.OrderID)
		}
	}
	return r
}
