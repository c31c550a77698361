package journal

import (
	"cmp"
	"fmt"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/shop"
)

// BookPayment books a payment of a customer's debt, in the drawer and on the account. There its id is its number.
func (tx *Tx) BookPayment(asked till.DebtPayment, preview bool) (Outcome, error) {
	r := request{till.Payment, asked.Request, asked.Digest()}
	p, err := tx.planUnlessRepeat(r, func() (plan, error) { return tx.planPayment(asked) })
	if err != nil {
		return p.Outcome, err
	}
	if p.Repeat || preview {
		return p.Outcome, nil
	}
	if err := tx.number(&p.Entry, r.digest); err != nil {
		return p.Outcome, err
	}
	if err := tx.notePayment(p.Entry); err != nil {
		return p.Outcome, err
	}
	err = tx.enter(&p.Entry)
	return p.Outcome, err
}

func (tx *Tx) planPayment(asked till.DebtPayment) (p plan, err error) {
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
	balance, err := tx.shop.Balance(customer.ID, string(currency))
	if err != nil {
		return p, err
	}
	owes, err := money.Parse(balance)
	if err != nil {
		return p, err
	}
	p.Entry, err = asked.Reckon(currency, customer.Label(), owes, s)
	p.CustomerID, p.CustomerName = customer.ID, customer.Name
	return p, err
}

func (tx *Tx) notePayment(e till.Entry) error {
	payment := shop.Entry{Kind: shop.EntryPayment, CustomerID: e.CustomerID, Currency: string(e.Currency), Amount: e.Total.String(), Who: whoAt(e)}
	_, added, err := tx.shop.NoteEntry(e.Number.String(), payment)
	if err != nil {
		return err
	}
	if !added {
		return fmt.Errorf("%w: another payment is called %s", shop.ErrEntryReused, e.Number)
	}
	return nil
}

// TakeBackPayment takes back, once, the payment that was noted for a customer under an id. A payment that a till has
// taken is reversed in the journal too.
func (tx *Tx) TakeBackPayment(customerID, id, note, who string) (shop.Entry, bool, error) {
	back, added, err := shop.ReversePayment(tx.shop, customerID, id, note, who)
	if err != nil {
		return back, added, err
	}
	if !added {
		return back, false, nil
	}
	return back, true, tx.bookUnpayment(id, who)
}

// bookUnpayment books the reverse of the payment with an id, if a till has taken it.
func (tx *Tx) bookUnpayment(id, who string) error {
	e, takenAtTill, err := tx.tillPayment(id)
	if err != nil {
		return err
	}
	if !takenAtTill {
		return nil
	}
	open, err := tx.drawer(e.Till, e.Currency)
	if err != nil {
		return err
	}
	if open.ID != e.Drawer { // its closing has shown the difference, and no later drawer gets it again
		e.Drawer = 0
	}
	e.Kind = till.Unpayment
	e.ID = id
	e.Details = till.Details{StandsWith: []string{e.Who}} // she had the money
	e.Approver = ""
	e.Who = who
	if err := tx.number(&e, e.Digest); err != nil {
		return err
	}
	return tx.enter(&e)
}

// tillPayment returns the entry of the payment that an account has under an id, if a till has taken it.
func (tx *Tx) tillPayment(id string) (till.Entry, bool, error) {
	e, found, err := tx.TillEntry(id)
	// TillEntry also finds a number as it is typed, but on the account a till's payment has exactly the printed one.
	return e, found && e.Kind == till.Payment && e.Number.String() == id, err
}

// paidOnDebt lists what the tills have taken for a sale's debt. A payment that was noted elsewhere has no known way.
func (tx *Tx) paidOnDebt(sale till.Entry) (paid []till.Paid, err error) {
	if sale.By(till.Account).IsZero() {
		return nil, nil
	}
	parts, err := shop.PaymentsOfDebt(tx.shop, sale.OrderID)
	if err != nil {
		return nil, err
	}
	for _, part := range parts {
		payment, takenAtTill, err := tx.tillPayment(part.ID)
		if err != nil {
			return nil, err
		}
		if takenAtTill {
			paid = append(paid, till.Paid{Way: payment.Payments[0].Way, Amount: part.Amount})
		}
	}
	return paid, nil
}
