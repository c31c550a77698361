package shop

import (
	"slices"
	"strings"

	"comanda/store/db"
	"comanda/store/outbox"
)

// foldNumber is the form in which orders' numbers are compared: "#W-12" is "w-12".
func foldNumber(number string) string { return strings.TrimLeft(Fold(number), "# ") }

// By sales_numbers.
const sqlOrdersNumbered = `SELECT order_id FROM sales WHERE number_fold = $1 AND number_fold <> '' ORDER BY first_at, order_id`

// OrdersNumbered lists the ids of the orders to which a shop gave this number, oldest first, decided or not. A leading #
// and letter case don't count. Two shops may use one number.
func (tx *Tx) OrdersNumbered(number string) ([]string, error) {
	return db.Collect(tx.sql, sqlOrdersNumbered, []any{foldNumber(number)}, db.ScanText)
}

// OrderName is what people call an order. Each field is "" if the shop did not say.
type OrderName struct {
	Number string `json:"number,omitempty"`
	Buyer  string `json:"customer_name,omitempty"` // personal data, which goes with the bodies of the order's messages
}

const (
	// The newest name is found by deliveries_order.
	buyerOf    = `coalesce((SELECT n.name FROM deliveries AS d CROSS JOIN delivery_names AS n WHERE n.delivery_id = d.id AND d.order_id <> '' AND d.order_id = `
	newestName = `.order_id ORDER BY d.id DESC LIMIT 1), '')`
	// BuyerOfSale is the buyer's name of the sale s, or ''.
	BuyerOfSale = buyerOf + `s` + newestName

	sqlOrderNames = `SELECT s.order_id, s.number, ` + BuyerOfSale + ` FROM json_each($1, '$') AS k CROSS JOIN sales AS s WHERE s.order_id = k.value`
)

// OrderNames returns the numbers and buyers of orders by their ids. An order in comanda's own format has no entry.
func (tx *Tx) OrderNames(orderIDs ...string) (map[string]OrderName, error) {
	names := make(map[string]OrderName, len(orderIDs))
	err := tx.sql.Each(sqlOrderNames, []any{TextList(orderIDs)}, func(scan func(...any) error) error {
		var id string
		var n OrderName
		err := scan(&id, &n.Number, &n.Buyer)
		names[id] = n
		return err
	})
	return names, err
}

// By the primary keys.
const sqlKnownOrders = `SELECT k.value FROM json_each($1, '$') AS k
	WHERE EXISTS (SELECT 1 FROM orders WHERE order_id = k.value) OR EXISTS (SELECT 1 FROM sales WHERE order_id = k.value)`

// OfOrders tells by their ids which tickets belong to an order: a refund, a movement of stock, and any ticket whose
// aggregate is an order of this shop. An application's tickets may belong to anything, such as a user.
func (tx *Tx) OfOrders(tickets ...outbox.Ticket) (map[int64]bool, error) {
	ids := make([]string, len(tickets))
	for i, t := range tickets {
		ids[i] = t.AggregateID
	}
	known, err := db.Collect(tx.sql, sqlKnownOrders, []any{TextList(ids)}, db.ScanText)
	of := make(map[int64]bool, len(tickets))
	for _, t := range tickets {
		of[t.ID] = outbox.MovesOrder(t.EffectType) || slices.Contains(known, t.AggregateID)
	}
	return of, err
}

// nameEach hands each row the name of its order.
func nameEach[T any](tx *Tx, rows []T, id func(T) string, take func(*T, OrderName)) error {
	if len(rows) == 0 {
		return nil
	}
	ids := make([]string, len(rows))
	for i, row := range rows {
		ids[i] = id(row)
	}
	names, err := tx.OrderNames(ids...)
	for i := range rows {
		take(&rows[i], names[ids[i]])
	}
	return err
}

// NameOrders fills in the numbers and buyers of orders.
func NameOrders(tx *Tx, orders []Order) error {
	return nameEach(tx, orders, func(o Order) string { return o.OrderID }, func(o *Order, n OrderName) { o.OrderName = n })
}

// CustomerOf returns an order's customer, with the buyer's name that the order has.
func (tx *Tx) CustomerOf(o Order) (c Customer, err error) {
	var names map[string]OrderName
	err = tx.Together(
		func() (err error) { c, _, err = tx.Customer(o.CustomerID); return err },
		func() (err error) { names, err = tx.OrderNames(o.OrderID); return err })
	c.Buyer = names[o.OrderID].Buyer
	return c, err
}

const sqlKeepBuyer = `INSERT INTO delivery_names (delivery_id, name, name_fold) SELECT CAST($1 AS BIGINT), CAST($2 AS TEXT), CAST($3 AS TEXT)
	WHERE NOT EXISTS (SELECT 1 FROM orders WHERE order_id = $4 AND customer_id = '` + Forgotten + `')
	AND NOT EXISTS (SELECT 1 FROM sales WHERE order_id = $4 AND CASE WHEN json_valid(sale) THEN json_extract(sale, '$.customer_id') = '` + Forgotten + `' END)
	ON CONFLICT (delivery_id) DO NOTHING`

// keepBuyer stores the name that a message gives, unless the order's customer was forgotten.
func (tx *Tx) keepBuyer(d Delivery) error {
	return tx.sql.Do(sqlKeepBuyer, d.ID, d.Buyer, Fold(d.Buyer), d.OrderID)
}
