package relay

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestPartIsNeitherMistakenNorUnweighed(t *testing.T) {
	lookupNamesAnotherPart(t, outbox.Found)
	lookupNamesAnotherPart(t, outbox.Absent) // which an optimistic transaction's first run believes
}

func lookupNamesAnotherPart(t *testing.T, says outbox.LookupResult) {
	inShop(t, "the lookup names the first part as "+string(says)+", and a third was inserted", func(s *testShop) {
		s.change = append(s.change, func(o *Options) { o.Effects[outbox.TicketPartRefund] = o.Effects["test"] })
		relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
			_, sold := shop.In(tx).Record(shop.Decision{Event: shop.Event{EventID: "E", OrderID: "P", Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
				Order: &shop.Order{OrderID: "P", EventID: "E", Amount: "9.00", Currency: "MXN", CreditOK: true, Decision: "inventory"}})
			_, a := shop.In(tx).GiveBack(shop.NewPart{OrderID: "P", ID: "a", Amount: "1"})
			_, b := shop.In(tx).GiveBack(shop.NewPart{OrderID: "P", ID: "b", Amount: "1"})
			_, c := tx.InsertTickets(outbox.NewTicket{AggregateID: "P", EffectType: outbox.TicketPartRefund, Payload: shop.RefundPayload("90.00", "MXN"), Key: "c"})
			return errors.Join(sold, a, b, c)
		})
		s.g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
			if l.Key == "part_refund:P:b" {
				return vague
			}
			return s.g.Perform(l)
		})
		s.remote.CanLookup, s.remote.KeyTTL = true, 0
		s.g.OnLookup = func(_ context.Context, key string) outbox.Finding {
			if key != "part_refund:P:b" {
				return outbox.Finding{Lookup: outbox.Found}
			}
			return outbox.Finding{Lookup: says, Receipt: "rf_part_refund:P:a"}
		}
		r, parked := remoteRunner(s.T, s.db, s.remote, s.change...), 0
		for range 6 {
			parked += runOnce(s.T, r).Review
			time.Sleep(time.Hour)
		}
		if parked != 1 { // the book has parked the third
			s.Errorf("%d were reported as parked, want 1", parked)
		}
		for id, want := range map[int64]string{4: "another refund of this order", 5: "only 7.00 MXN of this refund"} {
			if got := relaytest.Ticket(s.T, s.db, id); got.Status != "review" || !strings.Contains(got.Detail, want) {
				s.Errorf("%s is %s: %s", got.Key, got.Status, got.Detail)
			}
		}
	})
}
