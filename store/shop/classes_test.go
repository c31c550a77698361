package shop

import (
	"fmt"
	"testing"
	"time"

	"comanda/store/db"
)

// decideOrders records orders 1 to n, each a second after the one before.
func decideOrders(t *testing.T, db *DB, clock *int64, n int) {
	t.Helper()
	for i := range n {
		*clock += 1000
		id := fmt.Sprint(i + 1)
		update(t, db, func(tx *Tx) error {
			_, err := tx.Record(Decision{Event: Event{EventID: id, OrderID: id, Body: Text("{}"), Digest: make([]byte, 32), Outcome: "decided"}, Order: &Order{
				OrderID: id, EventID: id, Amount: "1.00", Currency: "MXN", Category: "tea", Decision: "refund", LineItems: JSON(`[{"sku":"A","quantity":1}]`)}})
			return err
		})
	}
}

// Orders are asked about from the oldest of the span on, each until it has a label or its tries are used up.
func TestUnclassified(t *testing.T) {
	clock := int64(1_796_000_000_000)
	db := open(t, migratedPath(t), db.Options{Now: func() time.Time { return time.UnixMilli(clock) }})
	begun := clock
	decideOrders(t, db, &clock, 4)
	from := int64(0)
	next := func(want string, tries int) {
		t.Helper()
		var o Unclassified
		update(t, db, func(tx *Tx) (err error) {
			o, _, err = tx.Unclassified(from, begun+2000, 2)
			return err
		})
		from = o.RowID
		if o.OrderID != want || o.Tries != tries {
			t.Fatalf("next is %+v, want %q after %d tries", o, want, tries)
		}
	}
	say := func(c Class) { t.Helper(); update(t, db, func(tx *Tx) error { return tx.SetClass(c) }) }

	next("2", 0) // the first one is too old
	say(Class{OrderID: "2", Class: "tea", ClassifiedBy: "rules", Failure: "timeout", Tries: 1})
	next("2", 1)
	say(Class{OrderID: "2", Class: "tea", ClassifiedBy: "rules", Failure: "timeout", Tries: 2})
	next("3", 0)
	say(Class{OrderID: "3", Class: "gift", ClassifiedBy: "model m", Tries: 1})
	say(Class{OrderID: "3", Class: "tea", ClassifiedBy: "rules", Failure: "timeout", Tries: 1}) // by another server, later
	next("4", 0)
	say(Class{OrderID: "4", Class: "tea", ClassifiedBy: "model m", Tries: 1})
	next("", 0)
	from = 1_000_000 // of a file that was there before this one
	update(t, db, func(tx *Tx) error { _, err := tx.sql.Exec(`DELETE FROM classes WHERE order_id = '4'`); return err })
	next("4", 0)

	update(t, db, func(tx *Tx) error {
		c, known, err := tx.Class("3")
		if want := (Class{"3", "gift", "model m", "", 1, clock}); !known || c != want {
			t.Errorf("the class is %+v, want %+v", c, want)
		}
		return err
	})
}
