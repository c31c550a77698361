package views

import (
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

const sqlLateTicket = `BEGIN; INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('ORD-1', 'mail', '{}', 'late')`

// The ticket has the lowest id, and is claimed and done between two looks.
func TestLateCommitIsFollowed(t *testing.T) {
	for _, meanwhile := range []string{`SELECT 1`, `DELETE FROM arrivals; INSERT INTO commits (id, seq) SELECT max(id) + 1, 100100 FROM commits`} {
		db, url := layer.OnServer(t)
		late := raw(t, url)
		mustExec(t, late, sqlLateTicket)
		update(t, db, func(tx *Tx) error { return accept(tx, "1") })
		drain := func() { c := claim(t, db, outbox.ClaimRequest{}); settleAll(t, db, c, c.Tickets...) }
		drain()
		noError(t, db.Index(t.Context(), 1, nil))
		f := follow(t, db, -1)
		since := f.Seq()

		mustExec(t, late, `COMMIT`)
		drain()
		mustExec(t, late, meanwhile)
		for _, f := range []*Follower{f, follow(t, db, since)} {
			if got := kinds(look(t, f)); got != "ticket ORD-1, claimed ORD-1, done ORD-1" {
				t.Errorf("after %s: told %q", meanwhile, got)
			}
		}
		outboxtest.WantNumber(t, db, 1, `SELECT count(*) FROM index_open WHERE ticket_id = 0`)
	}
}

// No relay runs. Each ticket is told once, to a follower that waits and to one that begins later.
func TestUnclaimedTicketsAreFollowed(t *testing.T) {
	db := openNew(t)
	f := follow(t, db, -1)
	since, other := f.Seq(), raw(t, db.Path())
	mustExec(t, other, `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, not_before, status, processed_at) VALUES
		('now', 'mail', '{}', '1', 0, 'pending', NULL), ('later', 'mail', '{}', '2', 4102444800000, 'pending', NULL), ('over', 'mail', '{}', '3', 0, 'done', 1)`)
	admit := func() { _, err := db.Listen(t.Context(), time.Hour); noError(t, err) }
	admit()
	for _, f := range []*Follower{f, follow(t, db, since)} {
		if got := kinds(look(t, f)); got != "ticket now, ticket later, ticket over" {
			t.Errorf("told %q", got)
		}
	}
	mustExec(t, other, `UPDATE outbox SET not_before = 0 WHERE aggregate_id = 'later'`)
	admit()
	if got := kinds(look(t, f)); got != "" {
		t.Errorf("a ticket that was brought forward: told %q", got)
	}
}

// A draft draws the id of its attempt before it has the lock, so another process may commit a higher one first.
func TestLateAttemptIsFollowed(t *testing.T) {
	database, url := layer.OnServer(t)
	other := layer.Open(t, url, db.Options{})
	_, late := outboxtest.Sending[*Tx](t, database)
	_, early := outboxtest.Sending[*Tx](t, other)
	f, overtaken := follow(t, database, -1), false
	noError(t, database.outboxDB.UpdateOptimistic(t.Context(), nil, func(tx *outbox.Tx) error {
		begun, err := tx.BeginAttempt(late)
		if begun.ID != 0 && !overtaken {
			overtaken = true
			outboxtest.Begin[*Tx](t, other, early)
			look(t, f)
		}
		return err
	}))
	outboxtest.WantNumber(t, database, late.Ticket, `SELECT ticket_id FROM attempts ORDER BY id LIMIT 1`)
	outboxtest.Begin[*Tx](t, other, early)
	if got := look(t, f); len(got) != 2 || got[0].Seq >= got[1].Seq {
		t.Errorf("told %q, want two attempts", kinds(got))
	}
}
