package outbox_test

import (
	"sync/atomic"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
)

// parkAsUnknown parks the tickets that are due, as a relay without their effect does.
func parkAsUnknown(t *testing.T, db *outbox.DB, limit int) {
	t.Helper()
	c := claim(t, db, outbox.ClaimRequest{Limit: limit})
	reason := outbox.NewReason("unknown", outbox.CauseEffectFailed, "kind", "unknown_type")
	update(t, db, func(tx *outbox.Tx) error {
		for _, one := range c.Tickets {
			if _, err := tx.ReviewFor(c.Token, one.ID, "unknown type", reason); err != nil {
				return err
			}
		}
		return nil
	})
}

func wantReleased(t *testing.T, db *outbox.DB, want int, known ...string) {
	t.Helper()
	effects := map[string]outbox.DeliveryMode{}
	for _, name := range known {
		effects[name] = outbox.ExactlyOnce
	}
	got, err := outbox.ReleaseParkedWith(t.Context(), db, effects, nil)
	if err != nil || got != want {
		t.Errorf("%d released, want %d: %v", got, want, err)
	}
}

func TestReleaseTakesAllPagesOfKnownOwnTypes(t *testing.T) {
	db := openNew(t)
	put(t, db, "mail", 201)
	add(t, db, newTicket("a/push/1"), newTicket("a/refund/1"))
	parkAsUnknown(t, db, 300)
	wantReleased(t, db, 201, "mail", "refund")
	wantNumber(t, db, 2, `SELECT sum(n) FROM ticket_counts WHERE status = 'review'`)
}

func TestClockThatIsBehindReleasesNothing(t *testing.T) {
	const start = 1_800_000_000_000
	var passed atomic.Int64
	db := open(t, migratedPath(t), db.Options{Now: func() time.Time { return time.UnixMilli(start + passed.Load()) }})
	add(t, db, newTicket("a/mail/1"))
	passed.Store((72 * time.Hour).Milliseconds())
	parkAsUnknown(t, db, 1)
	passed.Store(time.Hour.Milliseconds())
	wantReleased(t, db, 0, "mail")
}

// The original may have had the effect, and have sent the ticket.
func TestTicketReleasedAfterARestoreIsInDoubt(t *testing.T) {
	db := openNew(t)
	add(t, db, newTicket("a/mail/1"))
	parkAsUnknown(t, db, 1)
	update(t, db, func(tx *outbox.Tx) error {
		if _, err := outbox.BeginEpoch(tx, outbox.ByRestore, 0, "test"); err != nil {
			return err
		}
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: "mail", URL: gate}}, "test")
		return err
	})
	wantReleased(t, db, 1, "mail")
	update(t, db, func(tx *outbox.Tx) error { return tx.PresumeSent(1, false) })
	wantNumber(t, db, 1, `SELECT count(*) FROM attempts WHERE `+outbox.IsPresumed)
}

func TestRestoreAsksNothingOfAnAtLeastOnceTicket(t *testing.T) {
	db := openNew(t)
	add(t, db, newTicket("a/mail/1"), newTicket("a/push/1"))
	parkAsUnknown(t, db, 2)
	update(t, db, func(tx *outbox.Tx) error {
		effects := []outbox.TargetAddress{{Name: "mail", URL: gate, EffectPolicy: outbox.EffectPolicy{Delivery: outbox.AtLeastOnce}}, {Name: "push", URL: gate}}
		if _, err := tx.MakeReal(effects, "test"); err != nil {
			return err
		}
		_, err := outbox.BeginEpoch(tx, outbox.ByRestore, 0, "test")
		return err
	})
	wantNumber(t, db, 2, `SELECT sum(id) FROM outbox WHERE instr(cause_args, '`+outbox.ArgPerhapsSent+`') > 0`)
}
