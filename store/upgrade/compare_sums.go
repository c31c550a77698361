package upgrade

import (
	"cmp"
	"context"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/shop"
)

// ChangedSums is an order whose sums the book corrects.
type ChangedSums struct {
	OrderID  string    `json:"order_id"`
	Currency string    `json:"currency"`
	Before   OrderSums `json:"before"`
	After    OrderSums `json:"after"`
	Cause    string    `json:"cause"` // one English clause

	// The order's figures in the reports, if those change.
	Sales  Correction `json:"sales,omitzero"`
	Profit Correction `json:"profit,omitzero"`
}

// Correction is an amount before and after an upgrade.
type Correction struct {
	Before string `json:"before"`
	After  string `json:"after"`
}

// UnbookedDebt is an order that was delivered unpaid and drew no account down. No upgrade books it.
type UnbookedDebt struct {
	OrderID    string `json:"order_id"`
	CustomerID string `json:"customer_id"`
	Amount     string `json:"amount"` // less what was given back
	Currency   string `json:"currency"`
}

// CompareSums hands take the orders that the book changes or leaves out, a slice at a time. It only reads, in a database
// whose schema is the last before the book.
func CompareSums(ctx context.Context, db *shop.DB, take func([]ChangedSums, []UnbookedDebt)) error {
	for after := ""; ; {
		var s orderSlice
		var changed []ChangedSums
		var unbooked []UnbookedDebt
		err := view(ctx, db, func(tx *transaction) (err error) {
			s, err = tx.sliceAfter(after)
			if err != nil {
				return err
			}
			if s.upTo == "" {
				return nil
			}
			changed, err = tx.changedSums(s)
			if err != nil {
				return err
			}
			unbooked, err = tx.unbookedDebts(s)
			return err
		})
		if err != nil {
			return err
		}
		if s.upTo == "" {
			return nil
		}
		take(changed, unbooked)
		after = s.upTo
		db.Options().Report("comparing the sums of orders, after " + after)
	}
}

const (
	// By deliveries_payment.
	sqlToldPayments = `SELECT payment_id FROM deliveries WHERE payment_id <> '' AND payment_id` + shop.InTexts
	// The book has no such column.
	sqlOldAtShop = `SELECT at_shop FROM part_refunds WHERE order_id = $1`
)

func (tx *transaction) changedSums(s orderSlice) (all []ChangedSums, err error) {
	ids, err := db.Collect(tx.sql, sqlNotPlain, s.args(), db.ScanText)
	if err != nil {
		return nil, err
	}
	named, err := tx.oldRefs(s)
	if err != nil {
		return nil, err
	}
	told, err := db.Collect(tx.sql, sqlToldPayments, []any{paymentsOf(named)}, db.ScanText)
	if err != nil {
		return nil, err
	}
	for _, n := range named {
		if slices.Contains(told, n.payment) { // news that names only its payment did not reach such an order before
			ids = append(ids, n.orderID)
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		c, err := tx.sumsOf(id)
		if err != nil {
			return nil, err
		}
		if c.Before != c.After {
			all = append(all, c)
		}
	}
	return all, nil
}

// sumsOf reckons an order in both ways. For an unknown one both are empty.
func (tx *transaction) sumsOf(orderID string) (c ChangedSums, err error) {
	o, err := tx.readOldOrder(orderID)
	if err != nil {
		return c, err
	}
	if o == nil || o.Standing == book.Undecided {
		return c, nil
	}
	noted, err := db.Collect(tx.sql, sqlOldAtShop, []any{orderID}, db.ScanText)
	if err != nil {
		return c, err
	}
	var knownAtShop money.Amount
	for _, text := range noted {
		amount, _ := money.Parse(text) // those programs took an unreadable amount for 0
		knownAtShop = money.Max(knownAtShop, amount)
	}
	facts := o.facts()
	g, err := shop.GivenBackOf(tx.shop, &shop.OrderBook{Statement: keptStatement(facts), Rows: facts})
	if err != nil {
		return c, err
	}
	return ChangedSums{OrderID: orderID, Currency: o.Currency, Cause: o.whyChanged(g.Statement),
		Before: o.sumsBefore(knownAtShop), After: OrderSums{g.Total, g.Left, g.InDoubt}}, nil
}

// facts are the rows that the upgrade would give an order.
func (o *oldOrder) facts() book.Facts {
	var c carried
	o.carry(&c)
	for _, d := range o.told {
		namesAnother := d.OrderID != "" && d.OrderID != o.ID
		switch {
		case d.State == shop.DeliveryGone:
			c.carryGone(d, o.payment, o.seq > d.Seq)
		case d.State == shop.DeliveryNews && (o.source != "" || !namesAnother):
			c.move(oldNews(d))
		}
	}
	f := book.Facts{Order: o.Order, Returns: slices.Clone(o.parts), Movements: c.movements}
	for i := range f.Movements {
		f.Movements[i].OrderID = o.ID
	}
	for _, r := range c.returns {
		f.Returns = append(f.Returns, r.Row)
	}
	for _, r := range c.remarks {
		f.Remarks = append(f.Remarks, r.Row)
	}
	for _, r := range o.refunds {
		if r.ID != 0 {
			f.Tickets = append(f.Tickets, book.Ticket{ID: r.ID, Key: r.Key, Status: r.Status, Unknown: r.inDoubt()})
		}
	}
	slices.SortStableFunc(f.Returns, func(a, b book.Return) int { return cmp.Compare(a.Seq, b.Seq) })
	slices.SortStableFunc(f.Movements, func(a, b book.Movement) int { return cmp.Compare(a.Seq, b.Seq) })
	slices.SortStableFunc(f.Remarks, func(a, b book.Remark) int { return cmp.Compare(a.Seq, b.Seq) })
	return f
}

// whyChanged names the first thing in a statement that was reckoned otherwise before.
func (o *oldOrder) whyChanged(s book.Statement) string {
	said := func(what book.Says) bool {
		return slices.ContainsFunc(s.Facts().Remarks, func(r book.Remark) bool { return r.Says == what })
	}
	refund := func(is func(book.Refund) bool) bool { return slices.ContainsFunc(s.Refunds, is) }
	toldBy := func(r book.Refund, t book.Teller) bool {
		return slices.ContainsFunc(r.Movements, func(m book.Movement) bool { return m.Teller == t })
	}
	switch {
	case said(book.Released):
		return "its payment was only authorised and then released, so nothing of it can be given back"
	case said(book.Reinstated):
		return "it was accepted after its cancellation"
	case slices.ContainsFunc(o.told, func(d shop.Delivery) bool { return oldMoneyIsBack(d) && !saysAllBack(d) }):
		return "a word in the reason of its cancellation was taken for a refund"
	case said(book.NewTotal) && !o.Unpaid:
		return "its total was changed at the shop, and a lower total is no refund"
	case refund(func(r book.Refund) bool { return r.Origin != book.Ours && r.State == book.Failed }):
		return "a refund that was made outside comanda has failed"
	case refund(func(r book.Refund) bool { return toldBy(r, book.Person) && len(r.Joined) > 0 }):
		return "a refund that was noted as paid by hand is the one that the gateway or the shop has reported"
	case o.source == "" && refund(func(r book.Refund) bool { return r.Origin == book.Elsewhere && toldBy(r, book.Gateway) }):
		return "the gateway has reported a refund of its payment that was not counted"
	case slices.ContainsFunc(s.Returns, func(r book.Promised) bool { return r.Cause == book.ForTicket }):
		return "a refund ticket that another program added counts too"
	}
	return "its refunds are told apart one by one, and no longer guessed from a sum"
}

// By credit_entries_order. Forgetting a customer has erased the entries.
const sqlUnbooked = `SELECT order_id, customer_id FROM orders AS o WHERE order_id > $1 AND order_id <= $2 AND unpaid = 1 AND decision = 'inventory' AND compensating = 0
	AND customer_id <> '` + shop.Forgotten + `' AND NOT EXISTS (SELECT 1 FROM credit_entries WHERE order_id = o.order_id AND order_id <> '') ORDER BY order_id`

func (tx *transaction) unbookedDebts(s orderSlice) (owed []UnbookedDebt, err error) {
	all, err := db.Collect(tx.sql, sqlUnbooked, s.args(), func(scan func(...any) error, d *UnbookedDebt) error { return scan(&d.OrderID, &d.CustomerID) })
	if err != nil {
		return nil, err
	}
	for _, d := range all {
		o, err := tx.readOldOrder(d.OrderID)
		if err != nil {
			return nil, err
		}
		if o == nil {
			continue
		}
		_, inParts := o.inParts()
		if rest := o.stillAsked().Less(inParts); !rest.IsZero() {
			d.Amount, d.Currency = rest.Like(o.Amount).String(), o.Currency
			owed = append(owed, d)
		}
	}
	return owed, nil
}
