package till

import (
	"cmp"
	"slices"

	"comanda/schema/money"
)

// Drawer is a till's money in one currency, from its first act to its closing.
type Drawer struct {
	ID       int64    `json:"id"`
	Till     string   `json:"till"`
	Currency Currency `json:"currency"`
	OpenedAt int64    `json:"opened_at"`
	Sums     Sums     `json:"sums,omitzero"`

	Carried  money.Amount `json:"carried,omitzero"` // left by the last closing, and not counted by a float
	Handover *Handover    `json:"-"`                // for CashAction.Reckon; nil unless the last closing has said what stays
}

// Sum is the money of one kind of entry that was paid in one way. The way "" has their totals.
type Sum struct {
	Kind   Kind         `json:"kind"`
	Way    Way          `json:"way"`
	Count  int64        `json:"count"`
	Amount money.Amount `json:"amount"`
}

// Sums are the sums of some entries, in the order of Kinds and Ways.
type Sums []Sum

// Plus returns the sums with one more entry.
func (s Sums) Plus(e Entry) Sums {
	if e.Kind.IsMemo() {
		return s
	}
	more := Sums{{e.Kind, "", 1, e.Total}}
	for _, p := range e.Payments {
		more = append(more, Sum{e.Kind, p.Way, 1, p.Amount})
	}
	return s.Add(more)
}

// Add returns the sums with further ones.
func (s Sums) Add(more Sums) Sums {
	s = slices.Clone(s)
	for _, sum := range more {
		i, found := slices.BinarySearchFunc(s, sum, func(a, b Sum) int {
			return cmp.Or(slices.Index(Kinds(), a.Kind)-slices.Index(Kinds(), b.Kind), slices.Index(Ways(), a.Way)-slices.Index(Ways(), b.Way))
		})
		if !found {
			s = slices.Insert(s, i, Sum{Kind: sum.Kind, Way: sum.Way})
		}
		s[i].Count, s[i].Amount = s[i].Count+sum.Count, s[i].Amount.Add(sum.Amount)
	}
	return s
}

// Amount is the sum of a kind of entry in a way.
func (s Sums) Amount(k Kind, w Way) (amount money.Amount) {
	if i := slices.IndexFunc(s, func(sum Sum) bool { return sum.Kind == k && sum.Way == w }); i >= 0 {
		amount = s[i].Amount
	}
	return amount
}

// Net is what came in less what went out in a way. That of Cash is the money that the drawer should hold.
func (s Sums) Net(w Way) (net money.Amount) {
	for _, sum := range s {
		if sum.Way == w && sum.Kind.PaysOut() {
			net = net.Sub(sum.Amount)
		} else if sum.Way == w {
			net = net.Add(sum.Amount)
		}
	}
	return net
}

// Rounding is what the shop has gained by the rounding of cash.
func (s Sums) Rounding() money.Amount {
	gained := s.Net("").Neg()
	for _, w := range Ways() {
		gained = gained.Add(s.Net(w))
	}
	return gained
}

// Count is the result of a closing.
type Count struct {
	OpenedAt   int64        `json:"opened_at"`
	Sums       Sums         `json:"sums"`
	Rounding   money.Amount `json:"rounding"`
	Expected   money.Amount `json:"expected"`
	Counted    money.Amount `json:"counted"`
	Difference money.Amount `json:"difference"` // below 0 if cash is missing

	// Both are nil unless the closing has said what stays. They add up to Counted.
	Stays    *money.Amount `json:"stays,omitempty"`
	TakenOut *money.Amount `json:"taken_out,omitempty"`

	isBlind bool // both were removed for a cashier
}

// CashAction asks for a float, for cash to go in or out, for a closing, or for the drawer to open without a sale.
type CashAction struct {
	Request
	Kind   Kind   `json:"kind"`   // Float, CashIn, CashOut, Closing or DrawerOpened
	Amount Typed  `json:"amount"` // of a closing: the cash that was counted
	Note   string `json:"note"`   // the reason, which CashIn and CashOut need

	Stays Typed `json:"stays,omitempty"` // of a closing: the cash that it leaves for the next shift; "" does not say

	ToCount bool `json:"to_count,omitempty"` // of DrawerOpened: a float or a closing is to follow
}

// Digest is the same for requests that ask for the same act.
func (c CashAction) Digest() string {
	c.Request, c.Amount = c.canonical(), c.Amount.canonical()
	c.Stays = c.Stays.canonical()
	return digestOf(c)
}

// Reckon works out the act at a drawer. One that is not open has its currency alone.
func (c CashAction) Reckon(d Drawer) (e Entry, err error) {
	if e, err = c.Entry(c.Kind, d.Currency); err != nil {
		return e, err
	}
	if c.Stays != "" && c.Kind != Closing {
		return e, Refuse(BadRequest, string(c.Stays), "", "only a closing says what stays")
	}
	if c.ToCount && c.Kind != DrawerOpened {
		return e, Refuse(BadRequest, "", "", "only no_sale opens the drawer to count")
	}
	var noted error
	e.Note, noted = plainText("a note", c.Note, mostNote)
	if c.Kind == DrawerOpened {
		if c.Amount != "" {
			return e, Refuse(BadRequest, string(c.Amount), "", "no_sale takes no amount: book cash that moves as in or out")
		}
		return e, noted
	}
	e.Total, err = c.Amount.Money(e.Currency)
	moves := c.Kind == CashIn || c.Kind == CashOut
	switch {
	case !moves && c.Kind != Float && c.Kind != Closing:
		return e, Refuse(BadRequest, string(c.Kind), "", "the kind must be float, in, out, closing or no_sale")
	case err != nil || noted != nil:
		return e, cmp.Or(err, noted)
	case moves && e.Total.IsZero():
		return e, Refuse(BadAmount, string(c.Amount), "", "the amount must be above 0")
	case moves && e.Note == "":
		return e, Refuse(NoReason, "", "", "say in the note why this cash goes in or out")
	case c.Kind == Float:
		e.pay(Cash, e.Total)
		e.takeOver(d)
		return e, nil
	case moves:
		e.pay(Cash, e.Total)
		return e, nil
	case d.ID == 0:
		return e, Refuse(NotOpen, e.Till, "", "the drawer of the till %q is not open: it was closed, and nothing has happened at it since", e.Till)
	}
	err = e.close(d, c.Stays)
	return e, err
}

// DebtPayment asks for a payment of a customer's debt.
type DebtPayment struct {
	Request
	CustomerID string `json:"customer_id"` // an id or a name
	Way        Way    `json:"way"`         // "" is Cash
	Amount     Typed  `json:"amount"`
}

// Digest is the same for requests that ask for the same payment.
func (p DebtPayment) Digest() string {
	p.Request, p.Way, p.Amount = p.canonical(), cmp.Or(p.Way, Cash), p.Amount.canonical()
	return digestOf(p)
}

// Reckon works out the payment of a customer who owes an amount. Cash may pay the debt as it is rounded.
func (p DebtPayment) Reckon(c Currency, customer string, owes money.Amount, shop Shop) (e Entry, err error) {
	if e, err = p.Entry(Payment, c); err != nil {
		return e, err
	}
	way := cmp.Or(p.Way, Cash)
	paid, err := p.Amount.Money(c)
	owes = owes.Less(money.Amount{}).Like(e.Total)
	switch err = cmp.Or(err, way.Check(Cash, Card, Transfer)); {
	case err != nil:
		return e, err
	case paid.IsZero():
		return e, Refuse(BadAmount, string(p.Amount), "", "the amount must be above 0")
	case way == Cash && paid.Equal(shop.round(owes, c)):
		e.Total, e.Rounding = owes, paid.Sub(owes)
	case paid.Above(owes):
		return e, Refuse(NotOwed, customer, owes.String(), "%s owes only %s %s: note that much, and give the rest as change", customer, owes, c)
	default:
		e.Total = paid
	}
	e.pay(way, paid)
	return e, nil
}
