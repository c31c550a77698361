package store

import "slices"

// An order's share is the sum of its entries: the part of it that still stands on its customer's account.

// By credit_entries_order.
const sqlOrderEntries = `SELECT ` + entryColumns + ` FROM credit_entries WHERE order_id = $1 AND order_id <> '' ORDER BY seq`

// Share returns an order's share with its entries: "0" and none if it drew no account down.
func (tx *Tx) Share(orderID string) (share string, entries []Entry, err error) {
	if entries, err = collect(tx, sqlOrderEntries, []any{orderID}, scanEntry); err != nil {
		return "", nil, err
	}
	amounts := make([]string, len(entries))
	for i, e := range entries {
		amounts[i] = e.Amount
	}
	share, err = AddSigned(amounts...)
	return share, entries, err
}

func (tx *Tx) changeShare(o Order, kind, key, amount string) error {
	return tx.addEntry(&Entry{Key: key, CustomerID: o.CustomerID, Currency: o.Currency, Kind: kind, OrderID: o.OrderID, Amount: amount})
}

func entryWith(entries []Entry, key string) int {
	return slices.IndexFunc(entries, func(e Entry) bool { return e.Key == key })
}

// takeOffShare lowers an unpaid order's share by amount, to 0 at most, once for its key.
func (tx *Tx) takeOffShare(o Order, kind, key, amount string) error {
	if !o.Unpaid {
		return nil
	}
	share, entries, err := tx.Share(o.OrderID)
	if err != nil || entryWith(entries, key) >= 0 {
		return err
	}
	rest, err := AddSigned(share, Negated(amount))
	if SignOf(rest) < 0 {
		amount = share
	}
	if err != nil || SignOf(amount) <= 0 {
		return err
	}
	return tx.changeShare(o, kind, key, Negated(amount))
}

// ReturnShare gives a part of an unpaid order back to its customer's account, once for its key and never more than its
// share. amount has the currency's decimals. The caller sends no money for an order that is Unpaid, with a share or without.
func (tx *Tx) ReturnShare(o Order, amount, key string) error {
	return tx.takeOffShare(o, EntryReturn, "return:"+key, amount)
}

// RetakeShare undoes the ReturnShare of a key, once. An order that was taken back, cancelled or paid since is left alone.
func (tx *Tx) RetakeShare(o Order, key string) error {
	_, entries, err := tx.Share(o.OrderID)
	returned := entryWith(entries, "return:"+key)
	ended := !o.Unpaid || o.Compensating || entryWith(entries, Key("rest", o.OrderID)) >= 0
	if err != nil || returned < 0 || ended || entryWith(entries, "undo:"+key) >= 0 {
		return err
	}
	return tx.changeShare(o, EntryOrder, "undo:"+key, Negated(entries[returned].Amount))
}

// ReturnWholeShare is for an order that is taken back or cancelled.
func (tx *Tx) ReturnWholeShare(o Order) error {
	return tx.takeOffShare(o, EntryReturn, Key("rest", o.OrderID), o.Amount)
}

// LowerShare returns the part of a share above left, the sum that the shop still asks for the order.
func (tx *Tx) LowerShare(o Order, left string) error {
	if !o.Unpaid {
		return nil
	}
	share, _, err := tx.Share(o.OrderID)
	if err != nil {
		return err
	}
	above, err := AddSigned(share, Negated(left))
	if err != nil {
		return err
	}
	return tx.takeOffShare(o, EntryReturn, Key("lowered", o.OrderID, left), above)
}

const sqlOrderPaid = `UPDATE orders SET unpaid = 0 WHERE order_id = $1 AND unpaid = 1 AND decision = 'inventory' AND compensating = 0`

// OrderPaid notes that the shop has got the money of an unpaid order: its share counts as a payment, and from now on it is
// refunded in money. It reports false for an order that was declined or taken back, which needs a person.
func (tx *Tx) OrderPaid(o Order) (bool, error) {
	if n, err := tx.exec(sqlOrderPaid, o.OrderID); err != nil || n == 0 {
		return false, err
	}
	return true, tx.takeOffShare(o, EntryPayment, Key("paid", o.OrderID), o.Amount)
}
