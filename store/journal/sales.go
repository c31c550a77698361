package journal

import (
	"errors"

	"comanda/schema/till"
	"comanda/store/shop"
	"comanda/store/stock"
)

// PricedSale is a cart on its way into the journal, within the transaction that priced it. The director checks its credit,
// calls TakeNumber, records its order, and calls Book. A repeat and a preview go no further than their Outcome.
type PricedSale struct {
	Outcome
	tx         *Tx
	cartDigest string
}

// PriceSale answers a repeat with its first entry, and otherwise prices the cart. It writes nothing. In a preview, a cart
// without payments is paid in cash.
func (tx *Tx) PriceSale(c till.Cart, preview bool) (PricedSale, error) {
	r := request{till.Sale, c.Request, c.Digest()}
	if preview && len(c.Payments) == 0 {
		c.Payments = []till.Offer{{Way: till.Cash}}
	}
	p, err := tx.planUnlessRepeat(r, func() (p plan, err error) {
		p.cart = c.Lines
		p.Entry, err = tx.price(c)
		return p, err
	})
	sale := PricedSale{Outcome: p.Outcome, tx: tx, cartDigest: r.digest}
	if err != nil {
		return sale, err
	}
	// The digest leaves out the total that the cashier saw, so a repeat is held against that here.
	if sale.Repeat && sale.Expect(c.Total) != nil {
		return sale, till.Refuse(till.IDReused, sale.Number.String(), "",
			"the id %q is that of %s, whose total is %s: a new sale needs an id of its own", c.ID, sale.Number, sale.Total)
	}
	return sale, nil
}

// TakeNumber gives the sale its number, and with that the id of its order. The sale can't be refused afterwards.
func (s *PricedSale) TakeNumber() error {
	if err := s.tx.number(&s.Entry, s.cartDigest); err != nil {
		return err
	}
	s.OrderID = s.Number.OrderID()
	return nil
}

// Book puts the payments into the book of the sale's order, which must be recorded by now, and the sale into the journal
// and its drawer.
func (s *PricedSale) Book() error {
	if err := shop.BookTillSale(s.tx.shop, s.Entry); err != nil {
		return err
	}
	return s.tx.enter(&s.Entry)
}

// price reckons a cart with its payments and its customer.
func (tx *Tx) price(c till.Cart) (e till.Entry, err error) {
	articles, err := tx.stock.ArticlesWith(c.SKUs())
	if err != nil {
		return e, err
	}
	s, err := tx.TillShop()
	if err != nil {
		return e, err
	}
	if e, err = c.Price(articles, s); err != nil {
		return e, err
	}
	if err := tx.refuseScannedQuantities(c.Lines); err != nil {
		return e, err
	}
	if err := e.Pay(c.Payments, s); err != nil {
		return e, err
	}
	walkIn := c.CustomerID == "" && e.By(till.Account).IsZero()
	if walkIn {
		return e, nil
	}
	customer, err := tx.customer(c.CustomerID)
	if err != nil {
		return e, err
	}
	e.CustomerID, e.CustomerName = customer.ID, customer.Name
	return e, nil
}

// refuseScannedQuantities refuses the first line whose quantity is an article's code: a scanner has typed into that field.
func (tx *Tx) refuseScannedQuantities(lines []till.CartLine) error {
	for i, l := range lines {
		err := stock.RefuseCode(tx.stock, l.Quantity)
		if refusal, is := errors.AsType[*till.Refusal](err); is {
			refusal.Line = i + 1
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// customer finds the one customer of the book with an id or a name.
func (tx *Tx) customer(name string) (c shop.Customer, err error) {
	if name == "" {
		return c, till.Refuse(till.NoCustomer, "", "", "choose the customer whose account this is")
	}
	var all []shop.Customer
	standsForMany := name == shop.Forgotten || name == till.WalkIn
	if shop.IsPlain(name, 1, 200) && !standsForMany {
		if all, err = tx.shop.FindCustomer(name); err != nil {
			return c, err
		}
	}
	switch {
	case len(all) == 0:
		return c, till.Refuse(till.NoCustomer, name, "", "no customer is called %.100q: the owner adds customers, and sets their limits", name)
	case len(all) > 1:
		return c, till.Refuse(till.WhichCustomer, name, "", "several customers are called %.100q: choose one by its id", name)
	}
	return all[0], nil
}
