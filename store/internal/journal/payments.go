package journal

import (
	"cmp"
	"fmt"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/internal/shop"
)

// BookPayment books a payment of a customer's debt, in the drawer and on the account. There its id is its number.
func (tx *Tx) BookPayment(asked till.DebtPayment, preview bool) (Outcome, error) {
	return tx.act(request{till.Payment, asked.Request, asked.Digest(), preview}, func() (p plan, err error) {
		customer, err := tx.customer(asked.CustomerID)
		if err != nil {
			return p, err
		}
		s, err := tx.TillShop()
		if err != nil {
			return p, err
		}
		currency := cmp.Or(asked.Currency, s.Currency)
		if err := currency.Check(); err != nil {
			return p, err
		}
		balance, err := tx.Balance(customer.ID, string(currency))
		owes, unread := money.Parse(balance)
		if err = cmp.Or(err, unread); err != nil {
			return p, err
		}
		p.Entry, err = asked.Reckon(currency, customer.Label(), owes, s)
		p.CustomerID, p.write = customer.ID, tx.notePayment
		return p, err
	})
}

func (tx *Tx) notePayment(e *till.Entry) error {
	_, added, err := tx.NoteEntry(e.Number.String(), shop.Entry{Kind: shop.EntryPayment, CustomerID: e.CustomerID, Currency: string(e.Currency), Amount: e.Total.String(), Who: whoAt(*e)})
	if err == nil && !added {
		err = fmt.Errorf("%w: another payment is called %s", shop.ErrEntryReused, e.Number)
	}
	return err
}

// TakeBackPayment is that of package shop. A payment that a till has taken leaves that till's open drawer too. If the
// drawer was closed meanwhile, the closing has shown the difference, and no later one gets it again.
func TakeBackPayment(tx *Tx, customerID, id, note, who string) (shop.Entry, bool, error) {
	back, added, err := tx.shopTx.TakeBackPayment(customerID, id, note, who)
	if err != nil || !added {
		return back, added, err
	}
	e, atTill, err := tx.TillEntry(id)
	if err != nil || !atTill || e.Kind != till.Payment || e.Number.String() != id {
		return back, true, err
	}
	if d, err := tx.drawer(e.Till, e.Currency); err != nil || d.ID != e.Drawer {
		return back, true, err
	}
	e.Kind, e.ID, e.Who = till.Unpayment, id, who
	return back, true, tx.book(&plan{Entry: e})
}
