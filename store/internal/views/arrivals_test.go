package views

import (
	"testing"

	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
	"comanda/store/internal/outbox/outboxtest"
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
			if got := kinds(look(t, f)); got != "claimed ORD-1, done ORD-1" {
				t.Errorf("after %s: told %q", meanwhile, got)
			}
		}
		outboxtest.WantNumber(t, db, 1, `SELECT count(*) FROM index_open WHERE ticket_id = 0`)
	}
}

// A draft draws the id of its attempt before it has the lock, so another process may commit a higher one first.
func TestLateAttemptIsFollowed(t *testing.T) {
	db, url := layer.OnServer(t)
	other := layer.Open(t, url, engine.Options{})
	_, late := outboxtest.Sending[*Tx](t, db)
	_, early := outboxtest.Sending[*Tx](t, other)
	f, overtaken := follow(t, db, -1), false
	noError(t, db.outboxDB.UpdateDraft(t.Context(), nil, func(tx *outbox.Tx) error {
		begun, err := tx.BeginAttempt(late)
		if begun.ID != 0 && !overtaken {
			overtaken = true
			outboxtest.Begin[*Tx](t, other, early)
			look(t, f)
		}
		return err
	}))
	outboxtest.WantNumber(t, db, late.Ticket, `SELECT ticket_id FROM attempts ORDER BY id LIMIT 1`)
	outboxtest.Begin[*Tx](t, other, early)
	if got := look(t, f); len(got) != 2 || got[0].Seq >= got[1].Seq {
		t.Errorf("told %q, want two attempts", kinds(got))
	}
}
