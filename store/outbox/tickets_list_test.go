package outbox_test

import (
	"slices"
	"testing"

	"comanda/store/outbox"
)

// A list that is read in pages is the list that is read at once.
func TestEachTicket(t *testing.T) {
	db := openNew(t)
	put(t, db, outbox.TicketIssueRefund, outbox.TicketsAtOnce+10)
	fillDone(t, db, outbox.TicketsAtOnce)
	put(t, db, outbox.TicketInventorySync, 10)
	for _, f := range []outbox.TicketFilter{
		{Limit: 1}, {Limit: 1000}, {Limit: 5000}, {Status: "done", Limit: 5000}, {Status: "pending", Limit: 505},
		{Status: "pending", EffectType: outbox.TicketIssueRefund, Before: 505, Limit: 5000}, {Status: "pending", EffectType: "none", Limit: 5000},
	} {
		var got []outbox.Ticket
		err := db.EachTicket(t.Context(), f, func(one outbox.Ticket) error { got = append(got, one); return nil })
		want := view(t, db, func(tx *outbox.Tx) ([]outbox.Ticket, error) { return tx.Tickets(f) })
		if err != nil || !slices.EqualFunc(got, want, func(a, b outbox.Ticket) bool { return a.ID == b.ID }) {
			t.Errorf("%+v: %d tickets, want %d: %v", f, len(got), len(want), err)
		}
	}
}
