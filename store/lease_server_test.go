package store

import (
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

// A server's clock counts from the creation of its tables. Compared with the uptime of a machine that has booted since,
// it looked like a sleep that had used up every lease, and nothing was sent.
func TestLeaseOnADatabaseOlderThanThisBoot(t *testing.T) {
	pgtest.Long(t)
	url := pgtest.Server(t).URL()
	if err := open(t, url, db.Options{}).Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := pglab.Ask(t.Context(), url, `UPDATE server_state SET named_at = 1`); err != nil {
		t.Fatal(err)
	}
	db := open(t, url, db.Options{})
	put(t, db, outbox.TicketInventorySync, 1)
	c := claim(t, db, outbox.ClaimRequest{Limit: 1, Lease: 24 * time.Hour})
	if len(c.Tickets) != 1 || c.Left() <= 0 {
		t.Errorf("a new claim has %d tickets, and %s left of its lease", len(c.Tickets), c.Left())
	}
}
