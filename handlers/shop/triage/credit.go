package triage

import (
	"context"
	"errors"
	"time"

	"comanda/handlers/shop/order"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// CreditQuestion asks whether a customer has credit for an amount.
type CreditQuestion struct {
	EventID    string
	OrderID    string
	CustomerID string
	Amount     money.Amount // the order's, less its deposit
	Currency   string
	Unpaid     bool
}

// CreditSource answers check-credit. A remote source has its answer when Check returns; the local book's verdict reads the
// limit inside the deciding transaction. After an error, or when ctx ends, the event is not taken. Check may be called
// concurrently, and more than once for copies of one event.
type CreditSource interface {
	Check(ctx context.Context, q CreditQuestion) (Verdict, error)
}

// Credit is an answer of check-credit.
type Credit struct {
	OK      bool
	Source  string     // one of the Source constants
	Unknown bool       // the source does not know the customer
	Terms   shop.Terms // zero if the book was not asked
}

// MayBeTaken reports whether a sender that accepts unknown customers accepts o. A debt needs a debtor beyond doubt.
func (c Credit) MayBeTaken(o *order.Order) bool { return c.Unknown && !(c.Terms.Doubt && o.Unpaid) }

// The sources of a credit answer, as they are recorded with the decision.
const (
	SourceNobody = ""                    // an amount of 0 always has credit
	SourceBook   = "book"                // the local credit book
	SourceRemote = "remote"              // the credit source outside
	SourceSilent = "book: remote silent" // the local book, because the source outside gave no answer
	SourceDoubt  = "book: name in doubt" // the local book, in which several customers have the order's name
	SourcePerson = "person"              // an operator, for an order that was left to one
)

// Verdict says in the deciding transaction whether there is credit. It may be run more than once and
// waits for nothing but the transaction.
type Verdict func(tx *outbox.Tx) (Credit, error)

// Known is the verdict of a source that has its answer already.
func Known(c Credit) Verdict {
	return func(*outbox.Tx) (Credit, error) { return c, nil }
}

// DefaultCreditWait bounds a credit check. The server's read timeout must be longer.
const DefaultCreditWait = 15 * time.Second

// localBook is the credit book of the file: one limit for each customer and currency.
type localBook struct{ source string }

// Check returns a verdict that compares with the limit as it stands in the deciding transaction.
func (b localBook) Check(_ context.Context, q CreditQuestion) (Verdict, error) {
	return func(tx *outbox.Tx) (Credit, error) { return askBook(tx, q, b.source) }, nil
}

// checkCredit is the verdict on an order in comanda's own format, by the settings of its sender.
func (d *Director) checkCredit(ctx context.Context, in incoming, first firstLook) (Verdict, error) {
	if first.isDecided { // no question is needed, and the verdict is run only if that decision is gone by then
		return func(*outbox.Tx) (Credit, error) { return Credit{}, ErrDecisionGone }, nil
	}
	if in.from.PaidAtOnce && !in.order.Unpaid {
		return Known(Credit{OK: true, Source: SourceNobody}), nil
	}
	verdict, err := d.AskCredit(ctx, in.order)
	if err != nil {
		return nil, err
	}
	if in.from.TakeUnknown {
		return takingUnknown(verdict, in.order), nil
	}
	return verdict, nil
}

// takingUnknown gives credit to a customer whom a verdict does not know.
func takingUnknown(verdict Verdict, o *order.Order) Verdict {
	return func(tx *outbox.Tx) (Credit, error) {
		c, err := verdict(tx)
		if err != nil {
			return c, err
		}
		c.OK = c.OK || c.MayBeTaken(o)
		return c, nil
	}
}

// AskCredit asks the source, once and outside every transaction. An amount of 0 always has credit.
func (d *Director) AskCredit(ctx context.Context, o *order.Order) (Verdict, error) {
	if o.Rest().IsZero() {
		return Known(Credit{OK: true, Source: SourceNobody}), nil
	}
	q := CreditQuestion{EventID: o.EventID, OrderID: o.OrderID, CustomerID: o.CustomerID, Amount: o.Rest(), Currency: o.Currency, Unpaid: o.Unpaid}
	if d.Credit == nil {
		return localBook{SourceBook}.Check(ctx, q)
	}
	wait := d.CreditWait
	if wait == 0 {
		wait = DefaultCreditWait
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	verdict, err := d.Credit.Check(ctx, q)
	if err != nil {
		return nil, noCreditAnswer(err)
	}
	if verdict == nil {
		return nil, noCreditAnswer(errors.New("the credit source gave no verdict"))
	}
	if o.Unpaid {
		verdict = heldToAccount(verdict, q)
	}
	return verdict, nil
}
