package till

import "comanda/schema/money"

// A cashier must not learn a cost. So Article and Line leave theirs out of JSON, and an answer has one only where it is
// added on purpose, as in CostedArticle and CostedLine.

// CostedArticle is an article whose JSON has its cost.
type CostedArticle struct {
	Article
	Cost *money.Amount `json:"cost"`
}

// Costed is the article for a reader who may see costs.
func (a Article) Costed() CostedArticle { return CostedArticle{a, a.Cost} }

// CostedLine is a line whose JSON has its cost. The journal stores these.
type CostedLine struct {
	Line
	Cost *money.Amount `json:"cost,omitempty"`
}

// CostedLines are the entry's lines for a reader who may see costs.
func (e Entry) CostedLines() []CostedLine {
	lines := make([]CostedLine, len(e.Lines))
	for i, l := range e.Lines {
		lines[i] = CostedLine{l, l.Cost}
	}
	return lines
}

// costPlaces is how many decimals a cost may have. It needs more than a price, being a box's price divided by its pieces,
// or an amount less its tax.
func (c Currency) costPlaces() int { return c.places() + 4 }

// Cost reads a cost in a currency. "1,250" and "1.250" are refused where they could be about one or about a thousand.
func (t Typed) Cost(c Currency) (money.Amount, error) {
	n, ok := t.number()
	mayBeThousands := c.places() < 3 && perhapsGroup.MatchString(string(t))
	switch {
	case t.isBarcode():
		return n, t.AsScan()
	case !ok || n.Places() > c.costPlaces() || n.Above(mostAmount) || mayBeThousands:
		return n, Refuse(BadAmount, string(t), "", "%.40q is no cost in %s: write it like %s, without a minus and without a sign for the thousands", t, c, money.Whole(1250).Like(c.Zero()))
	}
	return c.asCost(n), nil
}

// asCost gives a cost the decimals with which it is written. 8.125 becomes 8.1250, so that Typed.Cost reads it back.
func (c Currency) asCost(n money.Amount) money.Amount {
	n = n.Short().Like(c.Zero())
	if n.Places() == 3 && c.places() < 3 {
		return n.Of(one, one, 4)
	}
	return n
}

// NetCost is the cost without tax of one that the shop has typed for an article.
func (s Shop) NetCost(typed money.Amount, a Article) money.Amount {
	if !s.CostsWithTax {
		return a.Currency.asCost(typed)
	}
	return a.Currency.asCost(typed.Of(one, a.taxFactor(), a.Currency.costPlaces()))
}

// TypedCost is an article's cost as the shop types and reads it, or "" for none. It is the shortest number that NetCost
// turns into the cost again, so a form that is saved unchanged changes nothing.
func (s Shop) TypedCost(a Article) Typed {
	if a.Cost == nil {
		return ""
	}
	return Typed(s.typedCost(a).String())
}

// typedCost is TypedCost of an article that has a cost.
func (s Shop) typedCost(a Article) money.Amount {
	if !s.CostsWithTax {
		return a.Currency.asCost(*a.Cost)
	}
	var typed money.Amount
	for places := a.Currency.places(); places <= a.Currency.costPlaces(); places++ {
		typed = a.Cost.Of(a.taxFactor(), one, places)
		if s.NetCost(typed, a).Equal(*a.Cost) {
			break
		}
	}
	return a.Currency.asCost(typed)
}

// SellsAtLoss reports whether the article's cost is above its price without tax. That may be meant, so it refuses nothing.
func (a Article) SellsAtLoss() bool {
	if a.Cost == nil || a.Price == nil {
		return false
	}
	return a.WithTax(*a.Cost).Above(*a.Price)
}

// Profit is the price of one unit without its tax, less its cost. known is false if the article lacks either.
func (a Article) Profit() (_ money.Amount, known bool) {
	if a.Cost == nil || a.Price == nil {
		return money.Amount{}, false
	}
	l := Line{Total: *a.Price, TaxRate: a.TaxRate, FirstTaxRate: a.FirstTaxRate}
	l.takeTaxes(a.Currency)
	return l.Total.Sub(l.Tax).Sub(*a.Cost).Of(one, one, a.Currency.places()), true
}
