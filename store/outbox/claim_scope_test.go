package outbox_test

import (
	"slices"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
)

// lane claims for one target; "" for those that are simulated here.
func lane(t testing.TB, db *outbox.DB, name string) outbox.Claim {
	t.Helper()
	return claim(t, db, outbox.ClaimRequest{Scope: scopeOf(t, db, name), TargetOf: targetOf})
}

func wantDue(t *testing.T, db *outbox.DB, what, name string, want bool) {
	t.Helper()
	scope := scopeOf(t, db, name)
	got := view(t, db, func(tx *outbox.Tx) (outbox.Outlook, error) { return tx.Outlook(scope, targetOf) }).Due
	if got != want {
		t.Errorf("%s: due for %q is %t", what, name, got)
	}
}

// The tickets of a real target are never simulated, and a lane claims those of its own target only.
func TestLanesTakeTheirOwn(t *testing.T) {
	for address, what := range map[string]string{gate: "with an address", "": "without one"} {
		db := openNew(t)
		refunds, lines, others := put(t, db, outbox.TicketIssueRefund, 2), put(t, db, outbox.TicketInventorySync, 2), put(t, db, "a_new_effect", 1)
		makeAllReal(t, db, outbox.TargetAddress{Name: "refund", URL: address})
		wantDue(t, db, what, "", true)
		c := lane(t, db, "")
		wantIDs(t, what+": simulated", c.Tickets, slices.Concat(lines, others)...)
		if !slices.Equal(c.Elsewhere, []string{"refund"}) || c.Halted != outbox.NotHalted {
			t.Errorf("%s: the claim for what is simulated is %+v", what, c)
		}
		wantDue(t, db, what+": the rest is real", "", false)
		if c := lane(t, db, "inventory"); c.Halted != outbox.HaltNotReal || len(c.Tickets) > 0 {
			t.Errorf("%s: a lane to a target that is not real got %+v", what, c)
		}
		wantDue(t, db, what, "inventory", false)
		wantDue(t, db, what, "refund", true)
		wantIDs(t, what+": its lane", lane(t, db, "refund").Tickets, refunds...)
		wantDue(t, db, what, "refund", false)
		if c := lane(t, db, ""); len(c.Tickets)+len(c.Elsewhere) > 0 {
			t.Errorf("%s: with nothing pending the claim is %+v", what, c)
		}
	}
}

// The targets are read in the claim's own transaction: another process may have made one real a moment ago.
func TestClaimSeesAnothersMark(t *testing.T) {
	path := migratedPath(t)
	db, other := open(t, path, db.Options{}), open(t, path, db.Options{})
	ids := put(t, db, outbox.TicketIssueRefund, 1)
	c := lane(t, db, "")
	wantIDs(t, "before", c.Tickets, ids...)
	update(t, db, func(tx *outbox.Tx) error { _, err := tx.Release(c.Token, ids); return err })
	makeAllReal(t, other, outbox.TargetAddress{Name: "refund", URL: gate})
	wantIDs(t, "after", lane(t, db, "").Tickets)
	update(t, other, func(tx *outbox.Tx) error { _, err := tx.TargetLocal("refund", "olga"); return err })
	wantIDs(t, "made local", lane(t, db, "").Tickets, ids...)
}

// A halted target's tickets stay where they are, and those of the others go on.
func TestHaltedLanes(t *testing.T) {
	for want, halt := range map[outbox.Halt]func(*outbox.Tx) error{
		outbox.HaltPaused:  func(tx *outbox.Tx) error { return tx.PauseTarget("refund", "olga", "") },
		outbox.HaltHeld:    func(tx *outbox.Tx) error { return tx.HoldTarget("refund", 5000) },
		outbox.HaltNotReal: func(tx *outbox.Tx) error { _, err := tx.TargetLocal("refund", "olga"); return err },
	} {
		db, clock := openAt(t)
		makeAllReal(t, db, outbox.TargetAddress{Name: "refund", URL: gate}, outbox.TargetAddress{Name: "inventory", URL: stockURL})
		refunds, lines := put(t, db, outbox.TicketIssueRefund, 1), put(t, db, outbox.TicketInventorySync, 1)
		update(t, db, halt)
		wantDue(t, db, string(want), "refund", false)
		if c := lane(t, db, "refund"); c.Halted != want || len(c.Tickets) > 0 || c.Probe {
			t.Errorf("%s: the claim is %+v", want, c)
		}
		wantIDs(t, string(want)+": the other target's", lane(t, db, "inventory").Tickets, lines...)
		if got := ticket(t, db, refunds[0]); got.Status != "pending" || got.Attempts != 0 || got.DueAt != 0 {
			t.Errorf("%s: the ticket is %+v", want, got)
		}
		if want == outbox.HaltHeld {
			clock.Pass(5 * time.Second)
			wantIDs(t, "the hold is over", lane(t, db, "refund").Tickets, refunds...)
		}
	}
}

// A target of the lab can be paused too.
func TestPausedLab(t *testing.T) {
	db := openNew(t)
	refunds, lines := put(t, db, outbox.TicketIssueRefund, 1), put(t, db, outbox.TicketInventorySync, 1)
	update(t, db, func(tx *outbox.Tx) error { return tx.PauseTarget("refund", "olga", "") })
	c := lane(t, db, "")
	wantIDs(t, "paused", c.Tickets, lines...)
	if len(c.Elsewhere) > 0 {
		t.Errorf("a paused target of the lab is elsewhere: %v", c.Elsewhere)
	}
	update(t, db, func(tx *outbox.Tx) error { return tx.Pause(true, "olga") })
	update(t, db, func(tx *outbox.Tx) error { return tx.ResumeTarget("refund", "olga") })
	wantDue(t, db, "the relay is paused", "", false)
	update(t, db, func(tx *outbox.Tx) error { return tx.Pause(false, "olga") })
	wantDue(t, db, "resumed", "", true)
	wantIDs(t, "resumed", lane(t, db, "").Tickets, refunds...)
}
