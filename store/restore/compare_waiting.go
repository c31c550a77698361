package restore

import (
	"encoding/json"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
)

const (
	sqlReplacedWaiting = `SELECT order_id, state = '` + shop.SaleClosed + `', coalesce(nullif(sale, ''), outline), coalesce(settled_at, first_at) FROM sales
	WHERE state IN ('` + shop.SaleHeld + `', '` + shop.SaleClosed + `') AND NOT EXISTS (SELECT 1 FROM orders WHERE order_id = sales.order_id) ORDER BY seq`
	sqlRestoredDecided = `SELECT order_id FROM orders WHERE order_id` + shop.InTexts
)

func scanWaiting(scan func(...any) error, o *decidedOrder) error {
	var text string
	err := scan(&o.id, &o.Closed, &text, &o.At)
	var sale struct {
		CustomerID string `json:"customer_id"`
		Amount     money.Amount
		Currency   string
	}
	_ = json.Unmarshal([]byte(text), &sale) // an order that can't be read is listed all the same
	o.Standing, o.CustomerID, o.Currency = book.Undecided, sale.CustomerID, sale.Currency
	if !sale.Amount.IsZero() {
		o.Amount = sale.Amount.String()
	}
	return err
}

// compareWaiting finds the orders that waited for a person, or that a person had closed undecided. shop.MeetDifferences
// drops those that the backup has in the same state. A backup that has decided one knows better.
func (c *comparison) compareWaiting() error {
	inherited := c.inheritedDecisions()
	return inPages(c, sqlReplacedWaiting, scanWaiting, func(page []decidedOrder) error {
		decided, err := setOf(c.tx.sql.Each, sqlRestoredDecided, listOf(page, func(o decidedOrder) string { return o.id }))
		if err != nil {
			return err
		}
		for _, o := range page {
			if !decided[o.id] && !inherited[o.id] {
				c.addKnown(outbox.OfDecision, o.id, "", o.KnownDecision)
			}
		}
		return nil
	})
}
