package journal

import (
	"cmp"
	"errors"

	"comanda/schema/till"
	"comanda/store/internal/shop"
	"comanda/store/internal/stock"
)

// Decider is the director's part in a sale. It checks the credit of the priced sale, and may refuse it with a *till.Refusal.
// Otherwise it returns the write of the order, which is called once the sale has its number and its order's id.
type Decider func(priced till.Entry) (record func(numbered till.Entry) error, err error)

// BookSale books a cart: number, order, money, debt, tickets and drawer. Without a decider it is a preview, in which a
// cart without payments is paid in cash.
func (tx *Tx) BookSale(c till.Cart, decide Decider) (Outcome, error) {
	out, err := tx.act(request{till.Sale, c.Request, c.Digest(), decide == nil}, func() (p plan, err error) {
		if decide == nil && len(c.Payments) == 0 {
			c.Payments = []till.Offer{{Way: till.Cash}}
		}
		if p.Entry, err = tx.price(c); err != nil || decide == nil {
			return p, err
		}
		record, err := decide(p.Entry)
		p.write = func(e *till.Entry) error {
			e.OrderID = e.Number.OrderID()
			if err := record(*e); err != nil {
				return err
			}
			return shop.BookTillSale(tx.shopTx, *e)
		}
		return p, err
	})
	if err == nil && out.Repeat && out.Expect(c.Total) != nil {
		err = till.Refuse(till.IDReused, out.Number.String(), "", "the id %q is that of %s, whose total is %s: a new sale needs an id of its own", c.ID, out.Number, out.Total)
	}
	return out, err
}

// price reckons a cart with its payments and its customer.
func (tx *Tx) price(c till.Cart) (e till.Entry, err error) {
	articles, err := tx.ArticlesWith(c.SKUs())
	s, unread := tx.TillShop()
	if err = cmp.Or(err, unread); err != nil {
		return e, err
	}
	if e, err = c.Price(articles, s); err != nil {
		return e, err
	}
	for i, l := range c.Lines {
		if err := stock.RefuseCode(tx.stockTx, l.Quantity); err != nil {
			if r, is := errors.AsType[*till.Refusal](err); is {
				r.Line = i + 1
			}
			return e, err
		}
	}
	if err := e.Pay(c.Payments, s); err != nil || (c.CustomerID == "" && e.By(till.Account).IsZero()) {
		return e, err
	}
	customer, err := tx.customer(c.CustomerID)
	e.CustomerID = customer.ID
	return e, err
}

// customer finds the one customer of the book with an id or a name.
func (tx *Tx) customer(name string) (c shop.Customer, err error) {
	var all []shop.Customer
	if shop.IsPlain(name, 1, 200) && name != shop.Forgotten && name != till.WalkIn {
		all, err = tx.FindCustomer(name)
	}
	switch {
	case err != nil:
		return c, err
	case name == "":
		return c, till.Refuse(till.NoCustomer, "", "", "choose the customer whose account this is")
	case len(all) == 0:
		return c, till.Refuse(till.NoCustomer, name, "", "no customer is called %.100q: the owner adds customers, and sets their limits", name)
	case len(all) > 1:
		return c, till.Refuse(till.WhichCustomer, name, "", "several customers are called %.100q: choose one by its id", name)
	}
	return all[0], nil
}
