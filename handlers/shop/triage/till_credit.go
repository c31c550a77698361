package triage

import (
	"context"
	"slices"

	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// askedOutside is the verdict of a credit source outside, with the sale for which it was asked.
type askedOutside struct {
	verdict Verdict // nil if nothing of that sale went on account
	sale    till.Entry
}

// creditOfCart asks a credit source outside, if there is one and the cart needs it. No transaction may wait for the
// network, so the cart is priced for that beforehand.
func (d *Director) creditOfCart(ctx context.Context, cart till.Cart) (*askedOutside, error) {
	onAccount := slices.ContainsFunc(cart.Payments, func(o till.Offer) bool { return o.Way == till.Account })
	if d.Credit == nil || !onAccount {
		return nil, nil
	}
	priced, err := d.PreviewSale(ctx, cart)
	if err != nil {
		return nil, err
	}
	if priced.Repeat {
		return nil, nil
	}
	o := orderOf(priced.Entry)
	o.EventID, o.OrderID = cart.ID, cart.ID // a sale that is refused uses up no number
	if !o.Unpaid {
		return &askedOutside{sale: priced.Entry}, nil
	}
	verdict, err := d.AskCredit(ctx, o)
	if err != nil {
		return nil, err
	}
	return &askedOutside{verdict, priced.Entry}, nil
}

// covers reports whether the source was asked about this very debt of this very customer.
func (a *askedOutside) covers(sale till.Entry) bool {
	return sale.By(till.Account).Equal(a.sale.By(till.Account)) && sale.CustomerID == a.sale.CustomerID
}

// saleCredit checks the part of a sale that goes on account. Without a source outside, the book answers.
func saleCredit(tx *outbox.Tx, sale till.Entry, outside *askedOutside) (c Credit, err error) {
	owed := sale.By(till.Account)
	if owed.IsZero() {
		return Credit{OK: true, Source: SourceNobody}, nil
	}
	if outside != nil && !outside.covers(sale) {
		return c, till.Refuse(till.TotalChanged, "", sale.Total.String(),
			"a price has changed during the credit check, and the total is %s %s: confirm again", sale.Total, sale.Currency)
	}
	if outside != nil {
		c, err = outside.verdict(tx)
	} else {
		c, err = askBook(tx, CreditQuestion{CustomerID: sale.CustomerID, Amount: owed, Currency: string(sale.Currency), Unpaid: true}, SourceBook)
	}
	if err != nil {
		return c, err
	}
	return c, withinAccount(tx, sale, c)
}

// withinAccount refuses a sale without credit. Where the book has a limit, one sum decides and is named in the refusal:
// the customer's CreditAtTill. The book's own verdict is that on a web order, which may leave the balance out.
func withinAccount(tx *outbox.Tx, sale till.Entry, c Credit) error {
	customer, _, err := shop.In(tx).Customer(sale.CustomerID)
	if err != nil {
		return err
	}
	name := customer.Label()
	limitBindsNoDebt := c.Terms.Limit == "" || customer.Mode == shop.ModeOrder
	switch {
	case !c.OK && c.Source == SourceRemote:
		return till.Refuse(till.NoCredit, name, "", "the credit check has refused %s: take another payment", name)
	case !c.OK && c.Unknown:
		return till.Refuse(till.NoLimit, name, "", "%s has no credit limit in %s: take another payment, or have the owner set one", name, sale.Currency)
	case c.OK && limitBindsNoDebt:
		return nil
	}
	balance, err := shop.In(tx).Balance(sale.CustomerID, string(sale.Currency))
	if err != nil {
		return err
	}
	left, err := customer.CreditAtTill(c.Terms.Limit, balance)
	if err != nil {
		return err
	}
	if !sale.By(till.Account).Above(left) {
		return nil
	}
	left = left.Like(sale.Total)
	return till.Refuse(till.OverLimit, name, left.String(), "%s has only %s %s of credit left: take the rest in another way", name, left, sale.Currency)
}
