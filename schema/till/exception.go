package till

import "comanda/schema/money"

// ExceptionKind is a way in which an entry differs from a sale at the shop's prices.
type ExceptionKind string

// The kinds of exceptions. Those that go both ways are two kinds, so that a loss is not hidden by a gain.
const (
	Discounted   ExceptionKind = "discount"
	PriceLowered ExceptionKind = "price_lowered"
	PriceRaised  ExceptionKind = "price_raised"
	FreeLine     ExceptionKind = "free_line"
	ReturnTaken  ExceptionKind = "return"
	CashTakenOut ExceptionKind = "cash_out"
	CashMissing  ExceptionKind = "cash_missing"
	CashOver     ExceptionKind = "cash_over"
)

// ExceptionKinds are all that there are, in the order of a report.
func ExceptionKinds() []ExceptionKind {
	return []ExceptionKind{Discounted, PriceLowered, PriceRaised, FreeLine, ReturnTaken, CashTakenOut, CashMissing, CashOver}
}

// Exception is something that a cashier did, and that the owner wants to see.
type Exception struct {
	Kind   ExceptionKind
	Amount money.Amount // never below 0, and with tax
	Line   *Line        // nil if it is of the whole entry
}

// Exceptions lists those of an entry.
func (e Entry) Exceptions() (all []Exception) {
	switch e.Kind {
	case Sale:
		for i := range e.Lines {
			all = append(all, e.Lines[i].exceptions()...)
		}
	case Return:
		all = append(all, Exception{Kind: ReturnTaken, Amount: e.Total})
	case CashOut:
		all = append(all, Exception{Kind: CashTakenOut, Amount: e.Total})
	case Closing:
		all = e.Closing.exceptions()
	}
	return all
}

func (l *Line) exceptions() (all []Exception) {
	if l.SKU == "" {
		all = append(all, Exception{FreeLine, l.Total, l})
	}
	if !l.Listed.IsZero() {
		kind, change := PriceLowered, l.Listed.Sub(l.Price)
		if change.Sign() < 0 {
			kind, change = PriceRaised, change.Neg()
		}
		all = append(all, Exception{kind, change.Of(l.Quantity, one, l.Total.Places()), l})
	}
	if !l.Discount.IsZero() {
		all = append(all, Exception{Discounted, l.Discount, l})
	}
	return all
}

// exceptions is empty for the nil Count of a preview.
func (c *Count) exceptions() []Exception {
	switch {
	case c == nil || c.Difference.IsZero():
		return nil
	case c.Difference.Sign() < 0:
		return []Exception{{Kind: CashMissing, Amount: c.Difference.Neg()}}
	}
	return []Exception{{Kind: CashOver, Amount: c.Difference}}
}

// TaxIn is the tax in an amount that was paid for the article.
func (a Article) TaxIn(total money.Amount) money.Amount {
	l := Line{Total: total, TaxRate: a.TaxRate, FirstTaxRate: a.FirstTaxRate}
	l.takeTaxes(a.Currency)
	return l.Tax
}
