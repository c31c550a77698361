package views

import (
	"slices"

	"comanda/store/db"
	"comanda/store/shop"
)

const (
	// TwinWindowMS is how close in time two like orders must be to count as twins.
	TwinWindowMS = 2 * 60 * 1000
	mostTwins    = 10

	// How many orders before and after an order are compared with it, at most.
	twinReach, twinReachInLists = 16384, 256
)

// Orders lie in the order of their arrival, so twins are neighbours and need no index.
const (
	sqlWithinWindow = `SELECT 1 FROM orders WHERE rowid IN ($1, $2) AND decided_at BETWEEN $3 AND $4 LIMIT 1`
	// A pull decides orders together that were paid hours apart.
	sqlTwins = `SELECT ` + shop.OrderColumns + ` FROM orders WHERE rowid BETWEEN $1 AND $2 AND customer_id = $5 AND amount = $6 AND currency = $7
	AND decided_at BETWEEN $3 AND $4 AND order_id <> $8 AND NOT EXISTS (SELECT 1 FROM sales AS a CROSS JOIN sales AS b
		WHERE a.order_id = $8 AND b.order_id = orders.order_id AND abs(a.paid_at - b.paid_at) > $9) ORDER BY rowid`
)

// Twins lists up to ten other orders with the same customer, sum and articles within two minutes, oldest first.
func (tx *Tx) Twins(orderID string) ([]shop.Order, error) {
	s, found, err := tx.Summary(orderID)
	if err != nil || !found {
		return nil, err
	}
	twins, err := tx.twinsOf(s, twinReach, mostTwins)
	if err != nil {
		return nil, err
	}
	return twins, shop.NameOrders(tx.shop, twins)
}

func (tx *Tx) twinsOf(s OrderSummary, farthest int64, most int) (twins []shop.Order, err error) {
	if s.number == 0 || s.CustomerID == shop.Forgotten || s.AtTill() { // equal sales are a till's daily work
		return nil, nil
	}
	var around []any
	for reach, further := int64(64), true; further; reach *= 4 {
		around = []any{s.number - reach, s.number + reach, s.DecidedAt - TwinWindowMS, s.DecidedAt + TwinWindowMS}
		if reach == farthest {
			break
		}
		if further, err = tx.sql.Find(sqlWithinWindow, around, new(int64)); err != nil {
			return nil, err
		}
	}
	articles := shop.ArticlesOf(s.Order)
	err = tx.sql.Each(sqlTwins, append(around, s.CustomerID, s.Amount, s.Currency, s.OrderID, TwinWindowMS), func(scan func(...any) error) error {
		var o shop.Order
		if err := shop.ScanOrder(scan, &o); err != nil || !slices.EqualFunc(shop.ArticlesOf(o), articles, shop.Article.Same) {
			return err
		}
		if twins = append(twins, o); len(twins) == most {
			return db.ErrEnough
		}
		return nil
	})
	return twins, err
}
