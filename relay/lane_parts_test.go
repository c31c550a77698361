package relay

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"comanda/store"
)

func TestPartIsNeitherMistakenNorUnweighed(t *testing.T) {
	lookupNamesAnotherPart(t, store.Found)
	lookupNamesAnotherPart(t, store.Absent) // which a draft's first run believes
}

func lookupNamesAnotherPart(t *testing.T, says store.Knowledge) {
	inShop(t, "the lookup names the first part as "+string(says)+", and a third was inserted", func(s *shop) {
		s.change = append(s.change, func(o *Options) { o.Effects[store.TicketPartRefund] = o.Effects["test"] })
		write(s.T, s.db, func(tx *store.Tx) error {
			_, sold := tx.Record(store.Decision{Event: store.Event{EventID: "E", OrderID: "P", Body: store.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
				Order: &store.Order{OrderID: "P", EventID: "E", Amount: "9.00", Currency: "MXN", CreditOK: true, Decision: "inventory"}})
			_, a := tx.GiveBack(store.NewPart{OrderID: "P", ID: "a", Amount: "1"})
			_, b := tx.GiveBack(store.NewPart{OrderID: "P", ID: "b", Amount: "1"})
			_, c := tx.InsertTickets(store.NewTicket{OrderID: "P", EffectType: store.TicketPartRefund, Payload: store.RefundPayload("90.00", "MXN"), Key: "c"})
			return errors.Join(sold, a, b, c)
		})
		s.g.set(func(_ context.Context, l store.Letter) store.Reply {
			if l.Key == "part_refund:P:b" {
				return vague
			}
			return s.g.perform(l)
		})
		s.remote.CanLookup, s.remote.KeyTTL = true, 0
		s.g.lookup = func(_ context.Context, key string) store.Finding {
			if key != "part_refund:P:b" {
				return store.Finding{Knowledge: store.Found}
			}
			return store.Finding{Knowledge: says, Receipt: "rf_part_refund:P:a"}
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
			if got := ticket(s.T, s.db, id); got.Status != "review" || !strings.Contains(got.Detail, want) {
				s.Errorf("%s is %s: %s", got.Key, got.Status, got.Detail)
			}
		}
	})
}
