package till

import (
	"slices"

	"comanda/schema/money"
)

// taxFactor turns an amount without the article's taxes into one with them: 1.4674 for 26.5 % and then 16 %.
func (a Article) taxFactor() money.Amount {
	if a.TaxRate.IsZero() && a.FirstTaxRate.IsZero() { // a long list asks for each row, and the product takes big numbers
		return one
	}
	return hundred.Add(a.FirstTaxRate).Of(hundred.Add(a.TaxRate), money.Whole(100*100), exactPlaces)
}

// WithTax adds the article's taxes to an amount, and rounds it to the currency's decimals.
func (a Article) WithTax(net money.Amount) money.Amount {
	return net.Of(a.taxFactor(), one, a.Currency.places())
}

// takeTaxes finds the taxes in a line's total. The second tax is due on the first, so it comes off before that.
func (l *Line) takeTaxes(in Currency) {
	l.Tax = l.Total.Of(l.TaxRate, hundred.Add(l.TaxRate), in.places())
	if l.FirstTaxRate.IsZero() {
		return
	}
	l.FirstTax = l.Total.Sub(l.Tax).Of(l.FirstTaxRate, hundred.Add(l.FirstTaxRate), in.places())
	l.Tax = l.Tax.Add(l.FirstTax)
}

// Levy is one tax of an entry, with the amount that it is due on.
type Levy struct{ Rate, Base, Tax money.Amount }

// Levies lists each tax by itself, as paper does: the first taxes, and then those whose base includes them.
func (e Entry) Levies() []Levy {
	var first, second []Levy
	for _, s := range e.Taxes() {
		net := s.Total.Sub(s.Tax)
		if s.FirstRate.IsZero() {
			second = addLevy(second, Levy{s.Rate, net, s.Tax})
			continue
		}
		first = addLevy(first, Levy{s.FirstRate, net, s.FirstTax})
		second = addLevy(second, Levy{s.Rate, net.Add(s.FirstTax), s.Tax.Sub(s.FirstTax)})
	}
	return slices.Concat(first, second)
}

// addLevy keeps one levy of each rate, the lowest first.
func addLevy(all []Levy, l Levy) []Levy {
	i, found := slices.BinarySearchFunc(all, l, func(a, b Levy) int { return a.Rate.Cmp(b.Rate) })
	if !found {
		return slices.Insert(all, i, l)
	}
	all[i].Base, all[i].Tax = all[i].Base.Add(l.Base), all[i].Tax.Add(l.Tax)
	return all
}
