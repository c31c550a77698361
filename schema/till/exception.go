package till

import (
	"slices"

	"comanda/schema/money"
)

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

	FloatShort       ExceptionKind = "float_short" // less than the last closing has left
	FloatOver        ExceptionKind = "float_over"
	FurtherFloat     ExceptionKind = "further_float"
	TakenAtClosing   ExceptionKind = "closing_out"
	CartEmptied      ExceptionKind = "cart_emptied"
	CartAbandoned    ExceptionKind = "cart_abandoned"
	CartLowered      ExceptionKind = "cart_lowered" // after its total was shown for payment
	LineRemoved      ExceptionKind = "line_removed" // before that
	OpenedNoSale     ExceptionKind = "no_sale"
	SoldByTransfer   ExceptionKind = "sale_transfer" // no terminal's total vouches for it, as for a card
	DebtWithoutCash  ExceptionKind = "debt_no_cash"  // paid by card or transfer
	PaymentTakenBack ExceptionKind = "unpayment"
	ReturnOtherWay   ExceptionKind = "return_other_way" // a part of a ReturnTaken
	Mistyped         ExceptionKind = "corrected"        // its amount is the size of the typing error
	CashPutIn        ExceptionKind = "cash_in"          // it opens the drawer, whatever its amount
	SoldOnAccount    ExceptionKind = "sale_account"     // the customer may have paid cash
)

// ExceptionKinds are all that there are, in the order of a report's columns. A new one goes last.
func ExceptionKinds() []ExceptionKind {
	return []ExceptionKind{Discounted, PriceLowered, PriceRaised, FreeLine, ReturnTaken, CashTakenOut, CashMissing, CashOver,
		FloatShort, FloatOver, FurtherFloat, TakenAtClosing, CartEmptied, CartAbandoned, CartLowered, LineRemoved, OpenedNoSale,
		SoldByTransfer, DebtWithoutCash, PaymentTakenBack, ReturnOtherWay, Mistyped, CashPutIn, SoldOnAccount}
}

// Exception is something that a cashier did, and that the owner wants to see.
type Exception struct {
	Kind   ExceptionKind
	Amount money.Amount // never below 0, and with tax
	Line   *Line        // nil if it is of the whole entry
}

// Exceptions lists those of an entry, by its corrected figures. Those of a correction are found at the entries that it restates.
func (e Entry) Exceptions() (all []Exception) {
	add := func(kind ExceptionKind, amount money.Amount) {
		all = append(all, Exception{Kind: kind, Amount: amount})
	}
	addAboveZero := func(kind ExceptionKind, amount money.Amount) {
		if amount.Sign() > 0 {
			add(kind, amount)
		}
	}
	now := e.Current()
	switch e.Kind {
	case Sale:
		for i := range e.Lines {
			all = append(all, e.Lines[i].exceptions()...)
		}
		addAboveZero(SoldByTransfer, e.By(Transfer))
		addAboveZero(SoldOnAccount, e.By(Account))
	case Return:
		add(ReturnTaken, e.Total)
		addAboveZero(ReturnOtherWay, e.OtherWay)
	case Payment:
		addAboveZero(DebtWithoutCash, e.By(Card).Add(e.By(Transfer)))
	case Unpayment:
		add(PaymentTakenBack, e.Total)
	case CashIn:
		add(CashPutIn, now.Total)
	case CashOut:
		add(CashTakenOut, now.Total)
	case DrawerOpened:
		if !e.ToCount {
			add(OpenedNoSale, e.Total)
		}
	case Void:
		add(e.Voided.exceptionKind(), e.Total)
	case Float:
		if e.IsFurtherFloat {
			add(FurtherFloat, now.Total)
		}
		if now.Handover != nil {
			addAboveZero(FloatShort, now.Handover.Difference.Neg())
			addAboveZero(FloatOver, now.Handover.Difference)
		}
	case Closing:
		if now.Closing == nil { // a preview
			break
		}
		addAboveZero(CashMissing, now.Closing.Difference.Neg())
		addAboveZero(CashOver, now.Closing.Difference)
		addAboveZero(TakenAtClosing, now.takenAtClosing())
	}
	if e.IdleOpening != nil || e.InUnusedCurrency {
		add(OpenedNoSale, e.Currency.Zero())
	}
	if e.WasMistyped() {
		add(Mistyped, typingError(e, now))
	}
	return all
}

// takenAtClosing is the cash that a closing has taken out. At a till whose cash is followed from shift to shift, a closing
// that does not say what stays takes all, or a cashier could end the comparison unseen.
func (e Entry) takenAtClosing() money.Amount {
	switch {
	case e.Closing.TakenOut != nil:
		return *e.Closing.TakenOut
	case e.Handover != nil && !e.Closing.isBlind:
		return e.Closing.Counted
	}
	return money.Amount{}
}

func (v *Voided) exceptionKind() ExceptionKind {
	switch {
	case v == nil || v.Cause == Emptied:
		return CartEmptied
	case v.Cause == Abandoned:
		return CartAbandoned
	case v.WasShown:
		return CartLowered
	}
	return LineRemoved
}

// typingError is the distance of a corrected figure from the booked one. Of a closing it is the larger of two.
func typingError(booked, now Entry) money.Amount {
	distance := func(a, b money.Amount) money.Amount { return a.Less(b).Add(b.Less(a)) }
	size := distance(booked.Total, now.Total)
	if booked.Closing != nil && booked.Closing.Stays != nil {
		size = money.Max(size, distance(*booked.Closing.Stays, *now.Closing.Stays))
	}
	return size.Like(booked.Total)
}

// Share is the part of an exception that stands with one person.
type Share struct {
	Who    string
	Amount money.Amount
}

// Shares divides one of the entry's exceptions evenly among those who answer for it. The shares add up to its amount, so
// no total counts it twice.
func (e Entry) Shares(x Exception) []Share {
	people := e.answerable(x.Kind)
	if len(people) == 1 {
		return []Share{{Who: people[0], Amount: x.Amount}}
	}
	shares := make([]Share, len(people))
	for i, who := range people {
		amount := x.Amount.Share(money.Whole(int64(i)), one, money.Whole(int64(len(people))), e.Currency.places())
		shares[i] = Share{Who: who, Amount: amount}
	}
	return shares
}

func (e Entry) answerable(kind ExceptionKind) []string {
	isOwnAct := kind == TakenAtClosing || kind == Mistyped || kind == OpenedNoSale
	switch {
	case kind == OpenedNoSale && e.IdleOpening != nil:
		return []string{e.IdleOpening.Who}
	case kind == FloatShort || kind == FloatOver: // either count may be the wrong one
		return slices.Compact([]string{e.Handover.LeftBy, e.Who})
	case isOwnAct || len(e.StandsWith) == 0:
		return []string{e.Who}
	}
	return e.StandsWith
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

// TaxIn is the tax in an amount that was paid for the article.
func (a Article) TaxIn(total money.Amount) money.Amount {
	l := Line{Total: total, TaxRate: a.TaxRate, FirstTaxRate: a.FirstTaxRate}
	l.takeTaxes(a.Currency)
	return l.Tax
}
