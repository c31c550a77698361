package store

import (
	"testing"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// A payment link's order has no lines, and so no ticket. Counting it as lost would stop the shop after a crash.
func TestOrderWithoutLinesIsNotLost(t *testing.T) {
	db := openNew(t)
	update(t, db, func(tx *outbox.Tx) error {
		_, err := shop.In(tx).Record(shop.Decision{Event: shop.Event{EventID: "E", OrderID: "O", Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
			Order: &shop.Order{OrderID: "O", EventID: "E", Amount: "1.00", Currency: "MXN", CreditOK: true, Decision: outbox.LedgerInventory, LineItems: shop.JSON("[]")}})
		return err
	})
	if v, err := db.Backups.Verify(t.Context()); err != nil || v.Lost != 0 {
		t.Errorf("%+v, %v", v, err)
	}
}
