package store

import (
	"strconv"
	"strings"
	"testing"

	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
)

// Large deliveries are read, and overwritten at night, a few at a time.
func TestDeliveriesAreBoundedByBytes(t *testing.T) {
	db := openNew(t)
	for i := range 3 {
		update(t, db, func(tx *outbox.Tx) error {
			_, err := shop.In(tx).KeepDelivery(delivery(strings.Repeat(strconv.Itoa(i), shop.PageBytes/2)))
			return err
		})
	}
	if got := view(t, db, func(tx *outbox.Tx) ([]shop.Delivery, error) {
		return shop.In(tx).WaitingDeliveries("shop", 0, 64)
	}); len(got) != 2 {
		t.Errorf("%d were read at once, want 2", len(got))
	}
	mustExec(t, raw(t, db.Path()), `UPDATE deliveries SET state = 'skipped', settled_at = 1`)
	for _, want := range []int{2, 1, 0} {
		var n int
		update(t, db, func(tx *outbox.Tx) (err error) { n, err = retain.In(tx).DropBodies("shop", 2, 200); return err })
		if n != want {
			t.Errorf("%d were dropped at once, want %d", n, want)
		}
	}
}

// Pages of large orders are short, and together leave none out.
func TestOrdersAreBoundedByBytes(t *testing.T) {
	db := openNew(t)
	mustExec(t, raw(t, db.Path()), `INSERT INTO orders (order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at, seq, line_items)
		SELECT value, value, 'C', '1.00', 'MXN', '', '', 0, 'refund', 1, value, $1 FROM json_each('[1,2,3,4]')`, "["+strings.Repeat(" ", shop.PageBytes/3)+"]")
	got := ""
	for before, more := int64(0), true; more; got += "|" {
		var page []shop.Order
		page, more = shop.Page(view(t, db, func(tx *outbox.Tx) ([]shop.Order, error) { return shop.In(tx).Orders(before, 51) }), 50)
		for _, o := range page {
			got, before = got+o.OrderID, o.Seq
		}
	}
	if got != "43|21|" {
		t.Errorf("the pages are %s", got)
	}
}
