package triage

import (
	"fmt"

	"comanda/handlers/shop/order"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// WithinLimit compares an amount, on top of a balance, with a limit of the book.
func WithinLimit(terms shop.Terms, balance string, amount money.Amount, currency string) (bool, error) {
	most, err := order.ParseAmount(terms.Limit, currency)
	if err != nil { // written by another client
		return false, noCreditAnswer(fmt.Errorf("the limit of %q in %s %w", terms.CustomerID, currency, err))
	}
	if shop.SignOf(balance) == 0 {
		return amount.Cmp(most) <= 0, nil
	}
	above, err := shop.AddSigned(balance, amount.String(), shop.Negated(most.String()))
	if err != nil {
		return false, noCreditAnswer(err)
	}
	return shop.SignOf(above) <= 0, nil
}

// askBook is the lesson's check-credit: there is credit if the amount is within the customer's limit in the local book.
// Only an unpaid order on an account counts the balance, and costs a second statement.
func askBook(tx *outbox.Tx, q CreditQuestion, source string) (Credit, error) {
	terms, err := shop.In(tx).Terms(q.CustomerID, q.Currency)
	if err != nil {
		return Credit{}, err
	}
	c := Credit{Source: source, Unknown: terms.Limit == "", Terms: terms}
	if terms.Doubt {
		c.Source = SourceDoubt
	}
	if c.Unknown {
		return c, nil
	}
	balance := "0"
	if q.Unpaid && terms.Account {
		if balance, err = shop.In(tx).Balance(terms.CustomerID, q.Currency); err != nil {
			return c, err
		}
	}
	c.OK, err = WithinLimit(terms, balance, q.Amount, q.Currency)
	return c, err
}

// heldToAccount lets a customer's account overrule the yes of a source outside, which sees neither the balance nor the
// other orders of this commit.
func heldToAccount(outside Verdict, q CreditQuestion) Verdict {
	return func(tx *outbox.Tx) (Credit, error) {
		c, err := outside(tx)
		if err != nil {
			return c, err
		}
		if c.Terms.CustomerID != "" { // the book has stood in for a silent source
			return c, nil
		}
		book, err := askBook(tx, q, SourceBook)
		if err != nil {
			return book, err
		}
		accountIsFull := book.Terms.Account && !book.Unknown && !book.OK
		if accountIsFull {
			return book, nil
		}
		c.Terms = book.Terms
		return c, nil
	}
}

// record writes a decision under the book's id of its customer. An unpaid order that is accepted is owed, whatever the
// customer's mode. Every decision on an order passes here, also one that a person or a setting takes above the limit.
func (c Credit) record(tx *outbox.Tx, d shop.Decision) (err error) {
	o, terms := d.Order, c.Terms
	if terms.CustomerID == "" && o.Unpaid { // the book was not asked
		if terms, err = shop.In(tx).Terms(o.CustomerID, o.Currency); err != nil {
			return err
		}
	}
	if terms.CustomerID != "" {
		o.CustomerID = terms.CustomerID
	}
	d.Draws = o.CreditOK && o.Unpaid && shop.SignOf(o.Amount) > 0
	_, err = shop.In(tx).Record(d)
	return err
}
