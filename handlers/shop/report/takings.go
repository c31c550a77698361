package report

import (
	"cmp"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// RoundingIn is what the shop has gained in a currency by rounding cash. It is part of the takings, and not of the net.
func (r Report) RoundingIn(currency string) money.Amount {
	for _, m := range r.Till {
		if string(m.Currency) == currency {
			return m.Rounding
		}
	}
	return money.Amount{}
}

// roundTakings has the takings count cash as it was rounded. The orders, from which they are summed, know no rounding.
func (r *Report) roundTakings(tx *outbox.Tx) error {
	if len(r.Till) == 0 {
		return nil
	}
	atTill, err := journal.In(tx).TillTotalsBetween(r.Bounds())
	if err != nil {
		return err
	}
	for i := range r.Steps {
		for currency, sums := range atTill[i] {
			rounding := sums.Rounding()
			if rounding.IsZero() {
				continue
			}
			for _, totals := range []*views.Totals{&r.Totals, &r.Steps[i].Totals} {
				if err := addToTakings(totals, string(currency), rounding); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// addToTakings adds to the totals of a currency and of its till. It makes them if they are missing, as when the till has
// only paid out the return of a web order.
func addToTakings(t *views.Totals, currency string, amount money.Amount) (err error) {
	empty := views.TotalsOf(shop.TotalRows{{Source: book.Till, Currency: currency}: {}})

	i, found := slices.BinarySearchFunc(t.ByCurrency, currency, func(total views.Total, code string) int {
		return cmp.Compare(total.Currency, code)
	})
	if !found {
		t.ByCurrency = slices.Insert(t.ByCurrency, i, empty.ByCurrency[0])
	}
	t.ByCurrency[i].Takings, err = shop.AddSigned(t.ByCurrency[i].Takings, amount.String())
	if err != nil {
		return err
	}

	i, found = slices.BinarySearchFunc(t.BySource, empty.BySource[0], func(a, b views.SourceTotal) int {
		return cmp.Or(cmp.Compare(a.Currency, b.Currency), cmp.Compare(a.Source, b.Source))
	})
	if !found {
		t.BySource = slices.Insert(t.BySource, i, empty.BySource[0])
	}
	t.BySource[i].Takings, err = shop.AddSigned(t.BySource[i].Takings, amount.String())
	return err
}
