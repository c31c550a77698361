package till

import (
	"slices"
	"strings"

	"comanda/schema/money"
)

// Offer is money that a customer hands over.
type Offer struct {
	Way    Way   `json:"way"`
	Amount Typed `json:"amount"` // "" is all that the other payments leave
}

// mostOffers is how many payments a sale may have.
const mostOffers = 10

// Check refuses a way that is not one of some.
func (w Way) Check(among ...Way) error {
	if !slices.Contains(among, w) {
		return Refuse(BadWay, string(w), "", "the way must be one of %v, not %.20q", among, w)
	}
	return nil
}

// Pay settles a priced sale. Only cash gives change, and only cash that pays the rest of the sale is rounded.
func (e *Entry) Pay(offers []Offer, shop Shop) error {
	offered, open, err := e.readOffers(offers)
	if err != nil {
		return err
	}
	rest := e.Total.Sub(offered[Card]).Sub(offered[Transfer]).Sub(offered[Account])
	cash, due := offered[Cash], shop.round(rest, e.Currency)
	switch {
	case rest.Sign() < 0, open != "" && open != Cash && cash.Above(rest):
		return Refuse(Overpaid, "", e.Total.String(), "the payments are more than the total of %s %s, and only cash gives change", e.Total, e.Currency)
	case open != "" && open != Cash:
		offered[open] = offered[open].Add(rest.Sub(cash))
	case rest.Above(cash) && due.Above(cash) && open == "", cash.IsZero() && !rest.IsZero() && open == "":
		lacks := money.Max(due, rest).Sub(cash)
		if !cash.IsZero() {
			lacks = due.Sub(cash)
		}
		return Refuse(Short, "", lacks.String(), "%s %s are still due", lacks, e.Currency)
	default:
		if open == Cash {
			cash = money.Max(cash, due)
		}
		offered[Cash] = money.Min(cash, due) // a customer who has the exact coins pays no rounding
		e.Change, e.Rounding = cash.Sub(offered[Cash]).Like(e.Total), offered[Cash].Sub(rest).Like(e.Total)
	}
	for _, w := range Ways() {
		e.pay(w, offered[w])
	}
	return nil
}

// readOffers adds the offers up by their way. open is the way of the one without an amount, or "".
func (e *Entry) readOffers(offers []Offer) (offered map[Way]money.Amount, open Way, err error) {
	offered = map[Way]money.Amount{}
	for _, o := range offers {
		if err := o.Way.Check(Ways()...); err != nil {
			return nil, "", err
		}
		if (o.Amount == "" && open != "") || len(offers) > mostOffers {
			return nil, "", Refuse(BadRequest, "", "", "a sale has %d payments at most, and only one of them may lack its amount", mostOffers)
		}
		if o.Amount == "" {
			open = o.Way
			continue
		}
		amount, err := o.Amount.Money(e.Currency)
		if err == nil && o.Amount.isShopsCode(amount, e.Total) {
			err = o.Amount.AsScan()
		}
		if err != nil {
			return nil, "", err
		}
		offered[o.Way] = offered[o.Way].Add(amount)
	}
	return offered, open, nil
}

// isShopsCode reports whether digits are more likely one of the shop's own short barcodes than money for a total. Notes
// that are worth ten times a sale are round.
func (t Typed) isShopsCode(amount, total money.Amount) bool {
	return t.MayBeCode() && (len(t) >= 8 || !strings.HasSuffix(string(t), "000")) && amount.Above(total.Of(money.Whole(10), one, 0))
}

// chileanPeso is the one currency whose halves go down: by article 13 of Chile's Ley 20.956, every payment in cash that
// ends in 1 to 5 goes to the ten below. The law makes no exception for money that the shop pays back.
const chileanPeso Currency = "CLP"

// round is an amount as it can be paid in cash. Halves go up, except in Chile.
func (s Shop) round(amount money.Amount, in Currency) money.Amount {
	if s.CashStep.IsZero() || s.CashStep.Short().Places() > amount.Places() {
		return amount
	}
	nearest := amount.Of(one, s.CashStep, 0).Of(s.CashStep, one, amount.Places())
	raisedBy := nearest.Sub(amount)
	isHalf := raisedBy.Add(raisedBy).Equal(s.CashStep)
	if isHalf && in == chileanPeso {
		return amount.Sub(raisedBy)
	}
	return nearest
}
