package shop

import (
	"strings"

	"comanda/schema/book"
)

// These begin a vendor's order and the order that has it in the table names, and keep both apart from payments.
const (
	vendorOrderName = "vendor order "
	orderThing      = "order "
)

const sqlNameVendorOrder = `INSERT INTO names (name, thing) VALUES ($1, $2) ON CONFLICT (name) DO NOTHING`

// NameVendorOrder notes the vendor's order that an order in comanda's own format names. The first order keeps it.
func (tx *Tx) NameVendorOrder(orderID, vendorOrder string) error {
	_, err := tx.sql.Exec(sqlNameVendorOrder, vendorOrderName+vendorOrder, orderThing+orderID)
	return err
}

// OrderThatNames returns the order in comanda's own format that has named a vendor's order, or "".
func (tx *Tx) OrderThatNames(vendorOrder string) (orderID string, err error) {
	_, err = tx.sql.Find(sqlThing, []any{vendorOrderName + vendorOrder}, &orderID)
	return strings.TrimPrefix(orderID, orderThing), err
}

// By remarks_order.
const sqlSharesPayment = `SELECT 1 FROM remarks WHERE order_id = $1 AND says = $2 LIMIT 1`

// SharesPayment reports whether an order has said that other orders have its payment too.
func (tx *Tx) SharesPayment(orderID string) (bool, error) {
	return tx.sql.Find(sqlSharesPayment, []any{orderID, string(book.Shared)}, new(int64))
}
