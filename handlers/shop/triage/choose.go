package triage

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/shop/classify"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The choices for an order that waits for a person.
const (
	ChooseAccept  = "accept"  // as with credit: its goods are moved
	ChooseRefund  = "refund"  // as without: the rest of its money goes back
	ChooseNothing = "nothing" // it was dealt with elsewhere
)

// Choices are all of them.
func Choices() []string { return []string{ChooseAccept, ChooseRefund, ChooseNothing} }

// Choice is a person's decision on held orders.
type Choice struct {
	Orders []string
	Do     string // ChooseAccept, ChooseRefund or ChooseNothing
	Who    string
	Reason string
	Rules  *classify.Rules  // nil are those that are built in
	Seen   map[string]int64 // Chosen.Seq by order, as the person saw it; a changed order is left alone; may be nil
}

// Chosen is the result of a choice for one order.
type Chosen struct {
	OrderID  string   `json:"order_id"`
	Cause    string   `json:"cause,omitempty"`    // why it waited
	Amount   string   `json:"amount,omitempty"`   // the amount that a refund gives back
	Currency string   `json:"currency,omitempty"` // ISO 4217
	Number   string   `json:"number,omitempty"`   // the shop's
	SamePaid []string `json:"same_payment,omitempty"`
	Why      string   `json:"reason,omitempty"` // of a refusal

	Seq       int64  `json:"seq,omitempty"` // of the sale as it stands: another one when anything has happened to it
	Objection string `json:"-"`             // the same as Why, as a word; one of the Object… constants, or ""
}

func (c Choice) check() error {
	switch {
	case len(c.Orders) == 0:
		return acts.Problem("name at least one order")
	case len(c.Orders) > acts.MostAtOnce:
		return acts.Problem(fmt.Sprintf("name at most %d orders at once", acts.MostAtOnce))
	case !slices.Contains(Choices(), c.Do):
		return acts.Problem(fmt.Sprintf("choose %s, not %q", strings.Join(Choices(), ", "), c.Do))
	}
	return acts.CheckReason(c.Reason)
}

// Preview tells what the choice would do, and does nothing.
func (c Choice) Preview(ctx context.Context, db *store.DB) (Report, error) {
	if err := c.check(); err != nil {
		return Report{}, err
	}
	var all []reading
	err := db.View(ctx, func(tx *outbox.Tx) (err error) {
		all, err = outbox.Map(tx, c.distinct(), func(id string) (reading, error) { return c.consider(tx, id) })
		return err
	})
	if err != nil {
		return Report{}, err
	}
	for i := range all {
		all[i] = c.payOnce(all[i], all[:i])
	}
	r := c.reportOf(all)
	r.Preview = true
	return r, nil
}

// Carry decides the orders, on a file in one transaction: see store.DB.InTurns. One that is not to be decided so any more is
// left alone and told.
func (c Choice) Carry(ctx context.Context, db *store.DB) (r Report, err error) {
	if err := c.check(); err != nil {
		return r, err
	}
	ids := c.distinct()
	all := make([]reading, len(ids))
	err = db.InTurns(ctx, len(ids), func(tx *outbox.Tx, i int) error {
		one, err := c.consider(tx, ids[i])
		if err != nil {
			return err
		}
		all[i] = c.payOnce(one, all[:i])
		if all[i].isRefused() {
			return nil
		}
		return c.carry(tx, one.sale, one.row)
	})
	if err != nil {
		return r, err
	}
	return c.reportOf(all), nil
}

func (c Choice) distinct() (ids []string) {
	for _, id := range c.Orders {
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

func (c Choice) carry(tx *outbox.Tx, s Sale, row shop.Sale) error {
	action := map[string]string{ChooseAccept: "order accepted", ChooseRefund: "order refunded", ChooseNothing: "order closed"}[c.Do]
	if err := tx.Log(c.Who, action, row.OrderID, c.Reason); err != nil {
		return err
	}
	if c.Do == ChooseNothing {
		if err := shop.In(tx).SeeNotices(row.OrderID); err != nil {
			return err
		}
		if row.State != shop.SaleHeld { // it had only a notice, and its decision stands
			return nil
		}
		return settle(tx, row, shop.SaleClosed, shop.DeliveryClosed)
	}
	if err := s.Record(tx, Credit{OK: c.Do == ChooseAccept, Source: SourcePerson}, c.Rules); err != nil {
		return err
	}
	return settle(tx, row, shop.SaleDecided, shop.DeliveryDecided)
}

// settle ends the waiting of an order, and that of the deliveries that told of it.
func settle(tx *outbox.Tx, row shop.Sale, state, delivery string) error {
	row.State = state
	if err := shop.In(tx).PutSale(row); err != nil {
		return err
	}
	return shop.In(tx).SettleHeld(row.OrderID, delivery, "")
}
