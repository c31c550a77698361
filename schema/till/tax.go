package till

import "comanda/schema/money"

// taxFactor turns an amount without the article's taxes into one with them: 1.4674 for 26.5 % and then 16 %.
func (a Article) taxFactor() money.Amount {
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
