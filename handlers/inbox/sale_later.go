package inbox

import (
	"fmt"
	"slices"

	"comanda/handlers/mapping"
	"comanda/handlers/triage"
	"comanda/store"
)

// change is the difference between a later delivery and its decided order.
type change struct {
	gave    string       // how much the shop has given back since, or ""
	paid    bool         // it was unpaid, and is paid now
	differs []string     // the fields in which it contradicts the decision
	payment *string      // the order's payment, if it is named for the first time
	twice   []store.Sale // the orders that were told with that payment before
}

func (s *sale) changeOf(tx *store.Tx, row store.Sale, standing store.Order) (c change, err error) {
	before := triage.Standing(standing)
	if old, err := mapping.Read(row.Sale); err == nil {
		before = old.Order
		if s.GivenBack.Cmp(old.GivenBack) > 0 {
			c.gave = s.GivenBack.String() + " " + s.Order.Currency + " given back at the shop"
		}
	}
	c.paid = standing.Unpaid && before.Unpaid && !s.Order.Unpaid
	if c.differs, err = triage.Differs(tx, *before, *s.Order); err != nil {
		return c, err
	}
	if row.PaymentID == nil && s.payment() != nil {
		c.payment = s.payment()
		c.twice, err = tx.SalesPaidBy(*c.payment)
	}
	return c, err
}

func (c change) reason() string {
	switch {
	case len(c.twice) > 0:
		return CauseSamePayment
	case len(c.differs) > 0:
		return "says otherwise: " + fmt.Sprint(c.differs)
	case c.paid:
		return "paid"
	}
	return c.gave
}

// decidedBefore records how a later delivery differs from its decided order, if it does.
func (s *sale) decidedBefore(tx *store.Tx, row store.Sale, standing store.Order) error {
	c, err := s.changeOf(tx, row, standing)
	if err != nil {
		return err
	}
	if first, err := s.settled(tx, store.DeliveryKnown, c.reason()); err != nil || !first || c.reason() == "" && c.payment == nil {
		return err
	}
	if c.gave == "" && slices.Contains(c.differs, "amount") {
		c.gave = "the total became " + s.Order.Amount.String() + " " + s.Order.Currency + " at the shop"
	}
	if c.gave != "" {
		if err := stopRefund(tx, &row, standing, c.gave); err != nil {
			return err
		}
	}
	if err := s.followShare(tx, &row, standing, c.paid); err != nil {
		return err
	}
	if len(c.twice) > 0 {
		if err := stopSecond(tx, &row, standing, c.twice[0].OrderID); err != nil {
			return err
		}
	}
	if len(c.differs) > 0 {
		if err := s.recordDifference(tx, standing, c.differs); err != nil {
			return err
		}
	}
	if row.OrderID == "" { // decided before this source had a mapping
		return nil
	}
	row.Sale, row.DeliveryID, row.PaymentID = s.JSON(), s.delivery.ID, s.payment()
	return putReported(tx, row)
}

// followShare brings an unpaid order's share down to the sum that the shop still asks, and ends it when the shop was paid.
func (s *sale) followShare(tx *store.Tx, row *store.Sale, standing store.Order, paid bool) error {
	if s.Order.Currency == standing.Currency {
		if err := tx.LowerDebt(standing, s.Left().Amount.String()); err != nil {
			return err
		}
	}
	if !paid {
		return nil
	}
	delivered, err := tx.OrderPaid(standing, "shop")
	if !delivered {
		row.Notice = "it was paid at the shop after it was declined or taken back: deliver it, or give the money back there"
	}
	return err
}

// recordDifference keeps a changed order as an event. A change back to the decided order settles the earlier ones.
func (s *sale) recordDifference(tx *store.Tx, standing store.Order, differs []string) error {
	if still, err := triage.Differs(tx, *triage.Standing(standing), *s.Order); err != nil {
		return err
	} else if len(still) == 0 {
		differs = nil
	}
	event, err := s.Event(tx, triage.StatusAlreadyDecided, differs)
	if err == nil {
		_, err = tx.Record(store.Decision{Event: event})
	}
	return err
}

// stopSecond stops the tickets of an order whose payment turns out to be that of another order: it is one sale, told twice.
func stopSecond(tx *store.Tx, row *store.Sale, standing store.Order, other string) error {
	why := "its payment is that of the order " + other
	stopped, err := tx.StopUnbegun(standing.OrderID, why+"; nothing was sent: discard it, or send it after all")
	row.Notice = fmt.Sprintf("%s, which was told after the decision: %d tickets stopped", why, stopped)
	return err
}
