package triage

import (
	"fmt"

	"comanda/handlers/order"
	"comanda/store"
)

// WithinLimit compares an amount, on top of a balance, with a limit of the book.
func WithinLimit(terms store.Terms, balance string, amount order.Amount, currency string) (bool, error) {
	most, err := order.ParseAmount(terms.Limit, currency)
	if err != nil { // written by another client
		return false, noCreditAnswer(fmt.Errorf("the limit of %q in %s %w", terms.CustomerID, currency, err))
	}
	if store.SignOf(balance) == 0 {
		return amount.Cmp(most) <= 0, nil
	}
	above, err := store.AddSigned(balance, amount.String(), store.Negated(most.String()))
	if err != nil {
		return false, noCreditAnswer(err)
	}
	return store.SignOf(above) <= 0, nil
}

// askBook is the book's answer. Only an unpaid order on an account counts the balance, and costs a second statement.
func askBook(tx *store.Tx, q CreditQuestion, source string) (Credit, error) {
	terms, err := tx.Terms(q.CustomerID, q.Currency)
	c := Credit{Source: source, Unknown: terms.Limit == "", Terms: terms}
	if terms.Doubt {
		c.Source = SourceDoubt
	}
	if err != nil || c.Unknown {
		return c, err
	}
	balance := "0"
	if q.Unpaid && terms.Account {
		if balance, err = tx.Balance(terms.CustomerID, q.Currency); err != nil {
			return c, err
		}
	}
	c.OK, err = WithinLimit(terms, balance, q.Amount, q.Currency)
	return c, err
}

// heldToAccount lets a customer's account overrule the yes of a source outside, which sees neither the balance nor the
// other orders of this commit.
func heldToAccount(outside Verdict, q CreditQuestion) Verdict {
	return func(tx *store.Tx) (Credit, error) {
		c, err := outside(tx)
		if err != nil || c.Terms.CustomerID != "" { // the book has stood in
			return c, err
		}
		book, err := askBook(tx, q, SourceBook)
		if book.Terms.Account && !book.Unknown && !book.OK {
			return book, err
		}
		c.Terms = book.Terms
		return c, err
	}
}

// record writes a decision under the book's id of its customer. An unpaid order that is accepted is owed, whatever the
// customer's mode. Every decision on an order passes here, also one that a person or a setting takes above the limit.
func (c Credit) record(tx *store.Tx, d store.Decision) (err error) {
	o, terms := d.Order, c.Terms
	if terms.CustomerID == "" && o.Unpaid { // the book was not asked
		if terms, err = tx.Terms(o.CustomerID, o.Currency); err != nil {
			return err
		}
	}
	if terms.CustomerID != "" {
		o.CustomerID = terms.CustomerID
	}
	d.Draws = o.CreditOK && o.Unpaid && store.SignOf(o.Amount) > 0
	_, err = tx.Record(d)
	return err
}

// Differs is order.Differs, except that two spellings of one customer of the book are no difference.
func Differs(tx *store.Tx, first, late order.Order) ([]string, error) {
	for _, o := range []*order.Order{&late, &first} {
		if late.CustomerID != first.CustomerID {
			terms, err := tx.Terms(o.CustomerID, o.Currency)
			if err != nil {
				return nil, err
			}
			o.CustomerID = terms.CustomerID
		}
	}
	return append([]string{}, order.Differs(&first, &late)...), nil
}

// followLate returns the differences of a later event. One that only says that the order is paid now makes it so. If that
// can't be done, "unpaid" is a difference, which a person sees.
func followLate(tx *store.Tx, standing store.Order, late order.Order) ([]string, error) {
	differs, err := Differs(tx, *Standing(standing), late)
	if err != nil || !standing.Unpaid || late.Unpaid {
		return differs, err
	}
	if len(differs) == 0 {
		if paid, err := tx.OrderPaid(standing, "shop"); err != nil || paid {
			return differs, err
		}
	}
	return append(differs, "unpaid"), nil
}
