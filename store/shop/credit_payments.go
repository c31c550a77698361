package shop

import (
	"errors"
	"fmt"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
)

// A payment that a person notes may name the order that it is for, and can be taken back. The history is never edited: a
// charge of the same amount takes it back.

// takenBack begins the key of the entry that takes a payment back. The payment's id follows.
const takenBack = "undo:" + EntryPayment + ":"

// ErrNotOwed is wrapped by NoteEntry for a payment that names an order on which its customer does not owe so much.
var ErrNotOwed = errors.New("this payment can't be for the order")

// ErrNoPayment is wrapped by TakeBackPayment for an id under which the customer has none.
var ErrNoPayment = errors.New("no such payment was noted")

// CheckOwed returns an error that wraps ErrNotOwed unless a customer owes at least an amount on an order. Payments that
// name no order do not count here: they go to the next debt instead.
func (tx *Tx) CheckOwed(customerID, orderID, amount, currency string) error {
	share, entries, err := tx.Share(orderID)
	if err != nil {
		return err
	}
	o, _, err := tx.Order(orderID)
	if err != nil {
		return err
	}
	open, err := money.Parse(share)
	if err != nil {
		return err
	}
	paid, err := money.Parse(amount)
	if err != nil {
		return err
	}
	var why string
	switch {
	case len(entries) == 0 || entries[0].CustomerID != customerID:
		why = fmt.Sprintf("it is not on the account of %q", customerID)
	case entries[0].Currency != currency:
		why = "it is owed in " + entries[0].Currency
	case open.Sign() <= 0 || !o.Unpaid:
		why = "nothing is open on it"
	case paid.Above(open):
		why = fmt.Sprintf("only %s %s is open on it; note the rest without an order", open, currency)
	default:
		return nil
	}
	return fmt.Errorf("%w %q: %s", ErrNotOwed, orderID, why)
}

// bookPayment puts a payment that names its order into that order's statement, or with Failed takes it out again. The
// movement is called by the entry's number, since a person's id may hold a name and the book is kept for ever.
func (tx *Tx) bookPayment(payment Entry, state book.Progress) error {
	if payment.OrderID == "" {
		return nil
	}
	tx.touch(payment.OrderID)
	return tx.insertMovements(book.Movement{OrderID: payment.OrderID, Kind: book.Payment, Teller: book.Person, State: state,
		Amount: Negated(payment.Amount), Currency: payment.Currency, OwnID: "entry " + Digits(payment.Seq), At: tx.Now()})
}

// PaymentTakenBack returns the entry that has taken a noted payment back.
func (tx *Tx) PaymentTakenBack(payment Entry) (Entry, bool, error) {
	back, found, err := tx.entryByKey(takenBack + payment.NotedID())
	if err != nil {
		return Entry{}, false, err
	}
	if found {
		return back, true, nil
	}
	back, found, err = tx.NotedEntry(EntryCharge, payment.NotedID()+"-undo") // the console of older releases undid it so
	if err != nil {
		return Entry{}, false, err
	}
	undoesIt := back.CustomerID == payment.CustomerID && back.Amount == Negated(payment.Amount)
	return back, found && undoesIt, nil
}

// ReversePayment takes back, once, the payment that was noted for a customer under an id. The customer owes its amount
// again, and it leaves the takings of its day. It returns the entry that stands. It leaves a till's drawer alone, so callers outside
// of store use TakeBackPayment of package journal (TestLayers).
func ReversePayment(tx *Tx, customerID, id, note, who string) (_ Entry, added bool, err error) {
	payment, found, err := tx.NotedEntry(EntryPayment, id)
	if err != nil {
		return Entry{}, false, err
	}
	if !found || payment.CustomerID != customerID {
		return Entry{}, false, fmt.Errorf("%w for %q as %q: `comanda credit history` lists the payments with their ids", ErrNoPayment, customerID, id)
	}
	back, repeat, err := tx.PaymentTakenBack(payment)
	if err != nil {
		return Entry{}, false, err
	}
	if repeat {
		return back, false, nil
	}
	e := Entry{Key: takenBack + id, Kind: EntryCharge, CustomerID: customerID, Currency: payment.Currency, Amount: Negated(payment.Amount),
		Note: note, Who: who, TakesBack: id}
	o, _, err := tx.Order(payment.OrderID)
	if err != nil {
		return e, false, err
	}
	if o.Unpaid { // an order that the shop has called paid since stays so, and the debt is on the account alone
		e.OrderID = o.OrderID
	}
	if err := tx.addEntry(&e); err != nil {
		return e, false, err
	}
	if err := tx.bookPayment(payment, book.Failed); err != nil {
		return e, false, err
	}
	if err := tx.countPayment(id, payment.At, e.Amount, e.Currency, -1); err != nil {
		return e, false, err
	}
	return e, true, tx.Log(who, "credit payment undone", "entry "+Digits(payment.Seq), e.Amount+" "+e.Currency)
}

// OpenOrder is an order with the amount that is open on it.
type OpenOrder struct{ OrderID, Amount, Currency, Number string }

// By credit_entries_customer and credit_entries_order.
const sqlOpenOrders = `SELECT e.order_id FROM credit_entries AS e CROSS JOIN orders AS o
	WHERE e.customer_id = $1 AND e.currency = $2 AND e.entry_key LIKE 'order:%' AND o.order_id = e.order_id AND o.unpaid = 1
	AND (SELECT sum(` + EntryUnits + `) FROM credit_entries AS s WHERE s.order_id = e.order_id AND s.order_id <> '') > 0
	ORDER BY e.seq DESC LIMIT $3`

// OpenOrders lists the orders on which a customer still owes something, newest first and up to a limit in each currency.
func (tx *Tx) OpenOrders(c CustomerCredit, limit int) (all []OpenOrder, err error) {
	for _, line := range c.Lines {
		if SignOf(line.Balance) <= 0 {
			continue
		}
		open, err := tx.openOrdersIn(c.ID, line.Currency, limit)
		if err != nil {
			return nil, err
		}
		all = append(all, open...)
	}
	return all, nameEach(tx, all, func(o OpenOrder) string { return o.OrderID }, func(o *OpenOrder, n OrderName) { o.Number = n.Number })
}

// openOrdersIn ends before the newest order that is paid. Payments go to the oldest debt, so the older orders are paid too.
func (tx *Tx) openOrdersIn(customerID, currency string, limit int) ([]OpenOrder, error) {
	ids, err := db.Collect(tx.sql, sqlOpenOrders, []any{customerID, currency, limit}, db.ScanText)
	if err != nil {
		return nil, err
	}
	open := make([]OpenOrder, len(ids))
	firstPaid := len(ids)
	err = tx.sql.ForAll(len(ids), func(i int) error {
		if i > firstPaid {
			return nil
		}
		share, err := tx.openShare(ids[i])
		if err != nil {
			return err
		}
		open[i] = OpenOrder{OrderID: ids[i], Amount: share.open.String(), Currency: currency}
		if share.open.Sign() <= 0 {
			firstPaid = min(firstPaid, i)
		}
		return nil
	})
	return open[:firstPaid], err
}

// EntryUnits is the amount of a row of credit_entries in the currency's smallest unit.
const EntryUnits = `CAST(replace(amount, '.', '') AS BIGINT)`
