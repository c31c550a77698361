package shop

import (
	"strings"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/outbox"
)

// An order's share is the sum of its entries. Without its payments that is Statement.Drawn, for as long as it is unpaid.

// By credit_entries_order.
const (
	sqlOrderEntries = `SELECT ` + entryColumns + ` FROM credit_entries WHERE order_id = $1 AND order_id <> '' ORDER BY seq`
	sqlDrawn        = `SELECT 1 FROM credit_entries WHERE order_id = $1 AND order_id <> '' LIMIT 1`
)

// Share returns an order's share with its entries: "0" and none if it drew no account down.
func (tx *Tx) Share(orderID string) (share string, entries []Entry, err error) {
	if entries, err = db.Collect(tx.sql, sqlOrderEntries, []any{orderID}, scanEntry); err != nil {
		return "", nil, err
	}
	sum, err := sumOfEntries(entries, anyEntry)
	return sum.String(), entries, err
}

func anyEntry(Entry) bool { return true }

func sumOfEntries(entries []Entry, counts func(Entry) bool) (sum money.Amount, err error) {
	for _, e := range entries {
		amount, err := money.Parse(e.Amount)
		if err != nil {
			return sum, unreadable(err, "the entry", e.Key)
		}
		if counts(e) {
			sum = sum.Add(amount)
		}
	}
	return sum, nil
}

// ChangeShare adds an entry of an unpaid order to its customer's account.
func ChangeShare(tx *Tx, o Order, kind, key, amount string) error {
	return tx.addEntry(&Entry{Key: key, CustomerID: o.CustomerID, Currency: o.Currency, Kind: kind, OrderID: o.OrderID, Amount: amount})
}

// addToShare adds an entry to an order's share. An order that drew no account down gets none, nor does a forgotten customer.
func (tx *Tx) addToShare(b *OrderBook, kind string, change money.Amount) error {
	_, entries, err := tx.Share(b.OrderID)
	if err != nil {
		return err
	}
	if len(entries) == 0 || b.customer == Forgotten || change.IsZero() {
		return nil
	}
	o := Order{OrderID: b.OrderID, CustomerID: b.customer, Currency: b.Currency}
	return ChangeShare(tx, o, kind, outbox.Key("share", b.OrderID, Digits(int64(len(entries)))), change.Like(b.Amount).String())
}

// followDebt brings an unpaid order's share in line with its statement.
func (tx *Tx) followDebt(b *OrderBook) error {
	if !b.Rows.Order.Unpaid {
		return nil
	}
	_, entries, err := tx.Share(b.OrderID)
	if err != nil {
		return err
	}
	drawn, err := sumOfEntries(entries, func(e Entry) bool { return e.Kind == EntryOrder || e.Kind == EntryReturn })
	if err != nil {
		return err
	}
	if b.Drawn().Above(drawn) {
		return tx.addToShare(b, EntryOrder, b.Drawn().Sub(drawn))
	}
	return tx.addToShare(b, EntryReturn, b.Drawn().Sub(drawn))
}

// openShare is how much of an order's share the payments without an order have left open. They go to the oldest debt.
type openShare struct {
	all, open money.Amount
	unsure    bool // open would be another amount if such a payment had been for another debt
	since     laterEntries
}

// By credit_entries_customer.
const sqlEntriesSince = `SELECT ` + entryColumns + ` FROM credit_entries WHERE customer_id = $1 AND currency = $2 AND seq > $3 ORDER BY seq`

func (tx *Tx) openShare(orderID string) (s openShare, err error) {
	_, own, err := tx.Share(orderID)
	if err != nil {
		return s, err
	}
	if len(own) == 0 {
		return s, nil
	}
	s.all, err = sumOfEntries(own, anyEntry)
	if err != nil {
		return s, err
	}
	first := own[0]
	account, err := tx.accountSince(first)
	if err != nil {
		return s, err
	}
	if s.all.Sign() < 0 || first.CustomerID == Forgotten { // it is no debt, or its account can't be told from others'
		s.open = s.all
		return s, nil
	}
	// The balance is owed for the newest debts, so this order has of it what those leave.
	s.open = money.Min(s.all, account.balance.Less(account.newerDebts))
	s.since = account
	mostOpen := money.Min(s.all, account.balance)
	leastOpen := money.Min(s.open, s.all.Less(account.paid))
	s.unsure = account.paid.Sign() > 0 && mostOpen.Above(leastOpen)
	return s, nil
}

// laterEntries sums up what has happened on an account since one of its entries.
type laterEntries struct {
	balance    money.Amount // of the whole account, now
	newerDebts money.Amount // the shares of later orders, and charges
	paid       money.Amount // by payments that name no order, less those that were taken back
	payments   []Entry      // those payments and their reversals, oldest first
}

func (tx *Tx) accountSince(first Entry) (a laterEntries, err error) {
	later, err := db.Collect(tx.sql, sqlEntriesSince, []any{first.CustomerID, first.Currency, first.Seq}, scanEntry)
	if err != nil {
		return a, err
	}
	newerOrders := map[string]bool{}
	for _, e := range later {
		if e.Key == outbox.Key(EntryOrder, e.OrderID) {
			newerOrders[e.OrderID] = true
		}
	}
	for _, e := range later {
		amount, err := money.Parse(e.Amount)
		if err != nil {
			return a, unreadable(err, "the entry", e.Key)
		}
		a.balance = a.balance.Add(amount)
		ofPayment := e.Kind == EntryPayment || strings.HasPrefix(e.Key, "undo:")
		switch {
		case e.Kind == EntryCorrection && e.Corrects < first.Seq: // it changes an older debt
		case e.OrderID == "" && ofPayment:
			a.paid = a.paid.Sub(amount)
			a.payments = append(a.payments, e)
		case e.OrderID == "" || newerOrders[e.OrderID]:
			a.newerDebts = a.newerDebts.Add(amount)
		}
	}
	before, err := money.Parse(first.Balance)
	if err != nil {
		return a, err
	}
	a.balance = a.balance.Add(before)
	return a, nil
}

const actionPaid = "order paid"

const sqlOrderPaid = `UPDATE orders SET unpaid = 0 WHERE order_id = $1 AND unpaid = 1 AND decision = 'inventory' AND compensating = 0`

// OrderPaid notes that the shop has got the money of an unpaid order: what was still open counts as a payment, and from now
// on it is refunded in money. It reports false for an order that was declined, cancelled or taken back, which needs a person.
func (tx *Tx) OrderPaid(o Order, who string) (bool, error) {
	if err := tx.followTouched(); err != nil {
		return false, err
	}
	b, err := tx.readDecided(o.OrderID)
	if err != nil {
		return false, err
	}
	if b.Stopped {
		return false, nil
	}
	share, err := tx.openShare(o.OrderID)
	if err != nil {
		return false, err
	}
	n, err := tx.sql.Exec(sqlOrderPaid, o.OrderID)
	if err != nil {
		return false, err
	}
	if n == 0 {
		return false, nil
	}
	if err := tx.Log(who, actionPaid, o.OrderID, ""); err != nil {
		return false, err
	}
	if err := tx.Remark(o.OrderID, book.Remark{Says: book.PaidUp}); err != nil {
		return false, err
	}
	if share.unsure {
		if err := tx.Remark(o.OrderID, book.Remark{Says: book.Ask, Word: string(book.AskAccount), Amount: b.Owes}); err != nil {
			return false, err
		}
	}
	return true, tx.collectDebt(b, b.Owes)
}

// collectDebt books a payment that the shop took for an order.
func (tx *Tx) collectDebt(b *OrderBook, amount money.Amount) error {
	if amount.IsZero() {
		return nil
	}
	if err := tx.countPayment("", tx.Now(), amount.String(), b.Currency, 1); err != nil {
		return err
	}
	return tx.addToShare(b, EntryPayment, amount.Neg())
}

// OrderPaidInPart notes that the shop has by now got so much for an unpaid order. Only what the book lacks of that is booked.
func (tx *Tx) OrderPaidInPart(orderID string, paid money.Amount) error {
	if err := tx.followTouched(); err != nil {
		return err
	}
	b, err := tx.readDecided(orderID)
	if err != nil {
		return err
	}
	more := money.Min(paid.Less(b.Paid), b.Owes)
	if more.IsZero() {
		return nil
	}
	tx.touch(orderID)
	if err := tx.insertMovements(book.Movement{OrderID: orderID, Kind: book.Payment, Teller: book.Shop, State: book.Done, Amount: more.String(), OwnID: "paid " + paid.String()}); err != nil {
		return err
	}
	return tx.collectDebt(b, more)
}
