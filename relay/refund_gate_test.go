package relay

import (
	"context"
	"testing"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// An unknown send that the gate refuses is never repeated, although its key is still good.
func TestGateRefusesARepeat(t *testing.T) {
	money := func(s *till) func() {
		s.g.can = false
		s.part("P", "a")
		return func() {
			relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error { return shop.In(tx).Book("P", "gateway", listedRefund("re_9", "pi_1")) })
		}
	}
	goods := func(s *till) func() {
		s.remote.Name = outbox.LedgerInventory
		relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
			_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "P", EffectType: outbox.TicketInventorySync, Payload: `{"sku":"A","quantity":1}`, Key: "inventory:P:A"})
			return err
		})
		return func() {
			relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error { return shop.In(tx).Book("P", "shop", book.Report{Ends: book.Cancelled}) })
		}
	}
	for _, c := range []struct {
		name           string
		ticket         func(*till) (news func())
		finds          outbox.LookupResult // "" without a lookup
		status, detail string
	}{
		{"a refund without a lookup", money, "", "review", "may have gone out"},
		{"a refund that is found", money, outbox.Found, "done", ""},
		{"a refund that never happened", money, outbox.Absent, "review", "in place of"},
		{"a line without a lookup", goods, "", "review", "may have gone out"},
		{"a line that is found", goods, outbox.Found, "done", ""},
		{"a line that never left", goods, outbox.Absent, "dead", "cancelled"},
	} {
		atTill(t, c.name, func(s *till) {
			news := c.ticket(s)
			s.remote.CanLookup = c.finds != ""
			s.g.OnLookup = func(_ context.Context, key string) outbox.Finding {
				if key == "control" {
					return outbox.Finding{Lookup: outbox.Found}
				}
				return outbox.Finding{Lookup: c.finds}
			}
			relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
				kind := map[string]string{outbox.LedgerRefund: outbox.TicketIssueRefund, outbox.LedgerInventory: outbox.TicketInventorySync}[s.remote.Name]
				_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "X", EffectType: kind, Payload: "{}", Key: "control"})
				return err
			})
			s.g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
				if l.Key == "control" {
					return s.g.Perform(l)
				}
				return vague
			})
			s.passes(2, time.Second)
			s.want(1, "pending", "", 2)
			news()
			s.passes(4, 2*time.Minute)
			s.want(1, c.status, c.detail, 2)
		})
	}
}
