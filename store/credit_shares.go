package store

import "math/big"

// An order's share is the sum of its entries: the part of it that still stands on its customer's account. While the
// order is unpaid, that is GivenBack.Left.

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

// setShare brings an order's share to an amount, with an entry of the kind down if it falls. An order that drew no account
// down gets no share, and a forgotten customer no entry.
func (tx *Tx) setShare(o Order, amount, down string) error {
	share, entries, err := tx.Share(o.OrderID)
	if err != nil || len(entries) == 0 || o.CustomerID == Forgotten {
		return err
	}
	change, err := AddSigned(amount, Negated(share))
	if err != nil || SignOf(change) == 0 {
		return err
	}
	kind := down
	if SignOf(change) > 0 {
		kind = EntryOrder
	}
	return tx.changeShare(o, kind, Key("share", o.OrderID, digits(int64(len(entries)))), change)
}

// followDebt must be told of every change to the GivenBack of an unpaid order.
func (tx *Tx) followDebt(o Order) error {
	if !o.Unpaid {
		return nil
	}
	g, err := tx.GivenBack(o)
	if err != nil {
		return err
	}
	if err := tx.orderChanged(o.OrderID); err != nil {
		return err
	}
	return tx.setShare(o, g.Left, EntryReturn)
}

// actionDebtLowered has as its detail the amount that the shop still asks. The log keeps it with its time, also for an order
// without a share.
const actionDebtLowered = "order debt lowered"

// stillAsked is the least that the shop has asked for an order while it was unpaid.
func (tx *Tx) stillAsked(o Order) (*big.Rat, error) {
	all, err := tx.acts(actionDebtLowered, o.OrderID)
	if len(all) == 0 {
		return exactly(o.Amount), err
	}
	return exactly(all[len(all)-1].Detail), err
}

// LowerDebt notes the amount that the shop still asks for an unpaid order, "0" for a cancelled one. A debt never rises by it.
func (tx *Tx) LowerDebt(o Order, asked string) error {
	if !o.Unpaid || o.Decision != LedgerInventory || o.Compensating {
		return nil
	}
	if before, err := tx.stillAsked(o); err != nil || before.Cmp(exactly(asked)) <= 0 {
		return err
	}
	if err := tx.Log("shop", actionDebtLowered, o.OrderID, amountLike(o.Amount, exactly(asked))); err != nil {
		return err
	}
	return tx.followDebt(o)
}

// readDebt fills in Drawn and lowered. The shop can't take off more than the parts have left.
func (tx *Tx) readDebt(g *GivenBack) error {
	_, entries, err := tx.Share(g.order.OrderID)
	if g.Drawn = len(entries) > 0; err != nil {
		return err
	}
	inParts := new(big.Rat)
	for _, p := range g.Parts {
		if p.Counts() {
			inParts.Add(inParts, exactly(p.ToAccount))
		}
	}
	owed := remainder(exactly(g.Paid), inParts)
	all, err := tx.acts(actionDebtLowered, g.order.OrderID)
	for _, a := range all {
		less := remainder(exactly(a.Detail), inParts)
		g.lowered, owed = append(g.lowered, RefundSummary{Amount: g.text(remainder(owed, less)), At: a.At}), less
	}
	return err
}

// splitDebt is splitMoney for an unpaid order.
func (g *GivenBack) splitDebt(rest *big.Rat) {
	atShop, whole := new(big.Rat), new(big.Rat)
	for _, r := range g.lowered {
		atShop.Add(atShop, exactly(r.Amount))
	}
	if g.order.Compensating {
		whole = remainder(rest, atShop)
	}
	g.Whole, g.AtShop, g.InDoubt = g.text(whole), g.text(atShop), g.text(new(big.Rat))
}

const actionPaid = "order paid"

const sqlOrderPaid = `UPDATE orders SET unpaid = 0 WHERE order_id = $1 AND unpaid = 1 AND decision = 'inventory' AND compensating = 0`

// OrderPaid notes that the shop has got the money of an unpaid order: its share counts as a payment, and from now on it is
// refunded in money. It reports false for an order that was declined, cancelled or taken back, which needs a person.
func (tx *Tx) OrderPaid(o Order, who string) (bool, error) {
	if asked, err := tx.stillAsked(o); err != nil || asked.Sign() < SignOf(o.Amount) {
		return false, err
	}
	if n, err := tx.exec(sqlOrderPaid, o.OrderID); err != nil || n == 0 {
		return false, err
	}
	g, err := tx.GivenBack(o)
	if err != nil {
		return false, err
	}
	if err := tx.countPayment(g.Left, o.Currency); err != nil {
		return false, err
	}
	if err := tx.Log(who, actionPaid, o.OrderID, ""); err != nil {
		return false, err
	}
	if err := tx.orderChanged(o.OrderID); err != nil {
		return false, err
	}
	return true, tx.setShare(o, "0", EntryPayment)
}
