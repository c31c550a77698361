package inbox

import (
	"fmt"
	"slices"

	"comanda/handlers/order"
	"comanda/handlers/triage"
	"comanda/store"
)

// cancel records that the shop cancelled an order, for every sale under its id. An undecided sale will not be decided; a
// decided one has its tickets stopped that have not begun.
func (r reading) cancel(tx *store.Tx) error {
	d := r.delivery
	d.State, d.OrderID, d.Reason, d.Asked = store.DeliveryGone, r.result.OrderID, r.result.Why, r.asked
	d.PaymentID = r.result.Payment
	if first, err := tx.SettleDelivery(d); err != nil || !first {
		return err
	}
	if err := r.cancelSamePayment(tx); err != nil {
		return err
	}
	for n := 1; ; n++ {
		row, known, err := tx.Sale(idAgain(d.OrderID, n))
		if err != nil || !known && n > 1 {
			return err
		}
		if !known {
			row = store.Sale{OrderID: d.OrderID, Source: d.Source, CameBy: d.CameBy}
		}
		if err := r.cancelOne(tx, row, known); err != nil {
			return err
		}
	}
}

// cancelSamePayment cancels the orders under which other sources reported the refunded payment.
func (r reading) cancelSamePayment(tx *store.Tx) error {
	rows, err := tx.SalesPaidBy(r.result.Payment)
	for _, row := range rows {
		if err == nil && !order.CameUnder(row.OrderID, r.result.OrderID) {
			err = r.cancelOne(tx, row, true)
		}
	}
	return err
}

func (r reading) cancelOne(tx *store.Tx, row store.Sale, known bool) error {
	standing, decided, err := tx.Order(row.OrderID)
	switch {
	case err != nil:
		return err
	case decided:
		return r.cancelDecided(tx, row, standing)
	case known && row.State != store.SaleHeld:
		return nil
	}
	row.State, row.Cause, row.DeliveryID = store.SaleGone, r.result.Why, max(row.DeliveryID, r.delivery.ID)
	if err := tx.PutSale(row); err != nil {
		return err
	}
	return tx.SettleHeld(row.OrderID, store.DeliveryGone, "cancelled before it was decided")
}

// cancelDecided stops the tickets that have not begun and tells a person, once.
func (r reading) cancelDecided(tx *store.Tx, row store.Sale, standing store.Order) error {
	if err := tx.LowerDebt(standing, "0"); err != nil {
		return err
	}
	said := store.Delivery{State: store.DeliveryGone, Reason: r.result.Why, PaymentID: r.result.Payment}
	if echo, err := tx.WeighShopRefunds(standing.OrderID); err != nil || echo && said.MoneyIsBack() { // our parts add up to the whole
		return err
	}
	why := "the shop says: " + r.result.Why
	stopped, underWay, err := stop(tx, standing.OrderID, why+"; nothing was sent: discard it, or send it after all")
	if err != nil || len(row.Sale) == 0 { // decided before this source had a mapping
		return err
	}
	told, err := r.cancelledBefore(tx, row)
	ownRefund := (standing.Decision == triage.Refund || standing.Compensating) && underWay == 0 // the shop reports the refund that comanda made
	if err != nil || stopped == 0 && (told || ownRefund) {
		return err
	}
	out, err := tx.WentOut(standing.OrderID)
	if err != nil {
		return err
	}
	row.Notice = fmt.Sprintf("%s, after it was decided: %d tickets stopped, %d had gone out", why, stopped, out)
	if underWay > 0 {
		row.Notice += fmt.Sprintf(", %d under way", underWay)
	}
	return tx.PutSale(row)
}

// cancelledBefore reports whether another delivery has cancelled the sale since the shop last called it paid. Shops repeat
// a cancellation with every edit of the order.
func (r reading) cancelledBefore(tx *store.Tx, row store.Sale) (bool, error) {
	all, err := tx.OrderDeliveries(r.result.OrderID)
	return slices.ContainsFunc(all, func(d store.Delivery) bool {
		return d.State == store.DeliveryGone && d.ID != r.delivery.ID && d.ID > row.DeliveryID
	}), err
}

// stop ends the tickets of an order that have not begun. underWay counts those that it came too late for.
func stop(tx *store.Tx, orderID, why string) (stopped, underWay int64, err error) {
	if err := tx.DoubtRefund(orderID); err != nil {
		return 0, 0, err
	}
	if stopped, err = tx.StopUnbegun(orderID, why); err == nil {
		underWay, err = tx.Unfinished(orderID)
	}
	return stopped, underWay, err
}

// stopRefund stops the refund of an order whose sum has changed at the shop, since it might give back too much.
func stopRefund(tx *store.Tx, row *store.Sale, standing store.Order, gave string) error {
	if standing.Decision != triage.Refund {
		return nil
	}
	stopped, underWay, err := stop(tx, standing.OrderID, gave+"; nothing was sent: give the rest back by hand and discard it")
	notice := gave + " after it was decided to give back " + standing.Amount + " " + standing.Currency
	switch {
	case stopped > 0:
		row.Notice = notice + ": the refund was stopped"
	case underWay > 0:
		row.Notice = notice + ": the refund was under way or in review, so check the sum at the gateway"
	}
	return err
}
