package till

import (
	"comanda/schema/money"
)

// PriceChange is a new price for an article whose old one a person has seen. A nil price is asked for at each sale.
type PriceChange struct {
	SKU      string
	Name     string
	Unit     Unit
	Currency Currency
	Old, New *money.Amount
}

// ChangeOfPrice is the change from an article's present price to another.
func (a Article) ChangeOfPrice(price *money.Amount) PriceChange {
	return PriceChange{SKU: a.SKU, Name: a.Name, Unit: a.Unit, Currency: a.Currency, Old: a.Price, New: price}
}

// NewPrice reads a price that is typed beside an article. "" is none. 0 is refused, since it is a slip far more often
// than a gift; the article's own form takes it.
func (a Article) NewPrice(typed Typed) (*money.Amount, error) {
	var p ArticlePatch
	p.Set(FieldPrice, string(typed))
	changed, err := p.Apply(a)
	if err != nil {
		return nil, err
	}
	if changed.Price != nil && changed.Price.IsZero() {
		return nil, Refuse(ZeroPrice, a.Name, "", "%q would be sold for nothing: give it a price above 0", a.Name)
	}
	return changed.Price, nil
}

// SamePrice reports whether two prices are the same number, or both none.
func SamePrice(a, b *money.Amount) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Equal(*b)
}

// Margin is the per cent of the price that is profit, both without tax. It is nil without a cost or a price above 0.
func (a Article) Margin() *money.Amount {
	if a.Cost == nil || a.Price == nil {
		return nil
	}
	net := Shop{CostsWithTax: true}.NetCost(*a.Price, a)
	if net.IsZero() {
		return nil
	}
	return new(net.Sub(*a.Cost).Of(hundred, net, 0))
}

// mostRaise is the highest percentage. A higher one is a slip, such as a price in the wrong field.
var mostRaise = money.Whole(500)

// Repricing changes prices by a percentage, and rounds them to the nearest multiple of a step.
type Repricing struct {
	Percent money.Amount // below 0 lowers them
	Step    money.Amount // 0 is the currency's smallest unit
}

// Percent reads a percentage above 0, such as "10" or "7,5".
func (t Typed) Percent() (money.Amount, error) {
	percent, ok := t.number()
	isInRange := percent.Sign() > 0 && !percent.Above(mostRaise)
	if !ok || !isInRange || percent.Places() > 2 || perhapsGroup.MatchString(string(t)) {
		return percent, Refuse(BadPercent, string(t), mostRaise.String(), "%.40q is no percentage: write a number above 0 and up to %s, like 5 or 7.5", t, mostRaise)
	}
	return percent, nil
}

// PriceSteps are the usual steps to which prices in a currency are rounded, from its smallest unit up.
func (c Currency) PriceSteps() []money.Amount {
	perWhole := one
	for range c.places() {
		perWhole = perWhole.Of(money.Whole(10), one, 0)
	}
	var steps []money.Amount
	for _, units := range []int64{1, 5, 10, 50, 100, 500, 1000} {
		steps = append(steps, money.Whole(units).Of(one, perWhole, c.places()))
	}
	return steps
}

// Change returns an article's new price. changes is false for an article without a price or a free one, and where
// the rounding eats the percentage up: a raise never lowers a price, and a reduction never raises one.
func (r Repricing) Change(a Article) (c PriceChange, changes bool, err error) {
	if a.Price == nil || a.Price.IsZero() {
		return c, false, nil
	}
	places := a.Currency.places()
	step := r.Step
	if step.IsZero() || step.Short().Places() > places {
		step = a.Currency.PriceSteps()[0]
	}
	steps := a.Price.Of(hundred.Add(r.Percent), step.Of(hundred, one, places), 0)
	price := steps.Of(step, one, places)
	if price.Cmp(*a.Price) != r.Percent.Sign() {
		return c, false, nil
	}
	if price.Sign() <= 0 {
		return c, false, Refuse(ZeroPrice, a.Name, "", "%q would be sold for nothing: lower the prices by less, or round them more finely", a.Name)
	}
	if price.Above(mostAmount) {
		return c, false, Refuse(HugePrice, a.Name, mostAmount.String(), "%q would cost more than %s: correct its price first", a.Name, mostAmount)
	}
	return a.ChangeOfPrice(&price), true, nil
}
