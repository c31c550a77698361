package store

import "testing"

// A payment link's order has no lines, and so no ticket. Counting it as lost would stop the shop after a crash.
func TestOrderWithoutLinesIsNotLost(t *testing.T) {
	db := openNew(t)
	update(t, db, func(tx *Tx) error {
		_, err := tx.Record(Decision{Event: Event{EventID: "E", OrderID: "O", Body: Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
			Order: &Order{OrderID: "O", EventID: "E", Amount: "1.00", Currency: "MXN", CreditOK: true, Decision: LedgerInventory, LineItems: JSON("[]")}})
		return err
	})
	if v, err := db.Verify(t.Context()); err != nil || v.Lost != 0 {
		t.Errorf("%+v, %v", v, err)
	}
}
