package upkeep

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

func TestIndexWaitsForAWholeSet(t *testing.T) {
	path := storetest.Path(t)
	synctest.Test(t, func(t *testing.T) {
		check := func(err error) {
			if err != nil {
				t.Fatal(err)
			}
		}
		db, err := storetest.Open(t, path, db.Options{Synchronous: "OFF"})
		check(err)
		defer db.Close()
		for n := int64(1); n <= views.IndexSet; n++ {
			id := fmt.Sprint(n)
			check(db.Update(t.Context(), func(tx *outbox.Tx) error {
				_, err := shop.In(tx).Record(shop.Decision{
					Event: shop.Event{EventID: id, OrderID: id, Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
					Order: &shop.Order{OrderID: id, EventID: id, Amount: "1.00", Currency: "MXN", Decision: "refund"},
				})
				return err
			}))
			ctx, cancel := context.WithTimeout(t.Context(), indexAfter+time.Second)
			KeepIndex(ctx, db, slog.New(slog.DiscardHandler))
			cancel()
			check(db.View(t.Context(), func(tx *outbox.Tx) error {
				b, err := views.In(tx).IndexBacklog()
				if b.Orders() != n%views.IndexSet {
					t.Errorf("a backlog of %d after %d orders", b.Orders(), n)
				}
				return err
			}))
		}
	})
}

func TestIndexYieldsToARush(t *testing.T) {
	const took = 8 * time.Millisecond
	if calm, rush := indexRest(took, 1, 2*took), indexRest(took, 30, 2*took); calm != took || rush != rushRest {
		t.Errorf("it rests %v beside a lone order, and %v in a rush", calm, rush)
	}
}
