package outbox_test

import (
	"fmt"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

// A void lease is freed under the write lock, in as many round trips for 60 tickets as for 3.
func TestVoidLeaseIsFreedInFewTrips(t *testing.T) {
	pgtest.Long(t)
	p := pgtest.Proxy(t, pgtest.URL(t))
	db := layer.Open(t, p.URL(), db.Options{Heartbeat: time.Hour})
	update(t, db, func(tx *outbox.Tx) (err error) {
		for i := 0; i < 100 && err == nil; i++ {
			_, err = tx.InsertTickets(outbox.NewTicket{AggregateID: "O", EffectType: "mail", Payload: "{}", Key: fmt.Sprint(i)})
		}
		return err
	})
	trips := func(tickets int) int {
		void := claim(t, db, outbox.ClaimRequest{Limit: tickets})
		lease := outbox.VoidLease{Token: void.Token, Begun: []int64{void.Tickets[tickets-1].ID}}
		var c outbox.Claim
		sent := p.CountOf(func() { c = claim(t, db, outbox.ClaimRequest{Limit: 1, Void: []outbox.VoidLease{lease}}) })
		if c.Freed != tickets {
			t.Errorf("%d of %d tickets were freed", c.Freed, tickets)
		}
		return sent.Trips
	}
	trips(3) // prepares the statements
	if few, many := trips(3), trips(60); few == 0 || many > few {
		t.Errorf("%d round trips for 3 tickets, and %d for 60", few, many)
	}
}
