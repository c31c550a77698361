package outbox_test

import (
	"os"
	"testing"
	"time"

	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

// A later setting does not make the target remember an earlier send for longer, nor an earlier setting a later one.
func TestShortestKeyLifeCounts(t *testing.T) {
	db := openNew(t)
	markRefund(t, db)
	put(t, db, outbox.TicketIssueRefund, 3)
	c := claim(t, db, outbox.ClaimRequest{Scope: outbox.RealTarget(outbox.LedgerRefund, gate), TargetOf: targetOf})
	for i, lives := range [][]int64{{10, 30, 20}, {30, 10, 20}, {20, 30, 10}} {
		update(t, db, func(tx *outbox.Tx) error {
			for _, life := range lives {
				_, _ = tx.BeginAttempt(outbox.Begin{Ticket: c.Tickets[i].ID, Token: c.Token, Kind: "send", Target: outbox.LedgerRefund, Address: gate,
					Request: outbox.Request{Key: c.Tickets[i].Key, Body: []byte("{}")}, KeyTTL: life})
			}
			past, err := tx.Past(c.Tickets[i], outbox.LedgerRefund, gate)
			if past.Unknown != 3 || past.KeyTTL != 10 {
				t.Errorf("key lives %v: %+v, want the shortest", lives, past)
			}
			return err
		})
	}
}

// A process leaves its own claim alone while it works on it, and frees it at once afterwards.
func TestOwnClaimInUseIsNotVoid(t *testing.T) {
	db := openNew(t)
	put(t, db, "refund", 1)
	h, err := db.NewHolder(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	w := db.NewWatch(h.ID)
	w.Take("mine")
	claim(t, db, outbox.ClaimRequest{Holder: h.ID, Token: "mine"})
	if v := lookForVoid(t, w); len(v) != 0 {
		t.Errorf("void while in use: %+v", v)
	}
	w.Drop("mine")
	if v := lookForVoid(t, w); len(v) != 1 || v[0].Dead {
		t.Errorf("void after use: %+v", v)
	}
}

// All claims of a dead holder are void together. Its lock file names the tickets that it had begun and its last
// commit, so it stays until the claims are freed and a start has read it.
func TestLockFileOfADeadHolder(t *testing.T) {
	pgtest.FileOnly(t, "lock files")
	for _, c := range []struct{ freed, witness, stays bool }{{true, false, false}, {false, false, true}, {true, true, true}} {
		db := openNew(t)
		put(t, db, "refund", 2)
		h, err := db.NewHolder(t.Context(), 1)
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			claim(t, db, outbox.ClaimRequest{Holder: h.ID, Limit: 1})
		}
		if c.witness {
			outbox.WriteWitnessLine(h, 1)
		}
		_, _ = h.File().Close(), h.Lock().Unlock()
		w := db.NewWatch("other")
		v := lookForVoid(t, w)
		w.Done(v, c.freed)
		if _, err := os.Stat(h.Path()); len(v) != 2 || (err == nil) != c.stays {
			t.Errorf("%+v: %d void leases, the lock file: %v", c, len(v), err)
		}
	}
}

// A late worker neither requeues nor sets back the ticket of another claim.
func TestRequeueIsFenced(t *testing.T) {
	db := openNew(t)
	put(t, db, "refund", 1)
	claim(t, db, outbox.ClaimRequest{})
	before := dump(t, db)
	update(t, db, func(tx *outbox.Tx) error { _, err := tx.Requeue("late", 1, outbox.Requeue{}); return err })
	for _, token := range []string{"late", ""} {
		if outcome, err := db.HandleWriteFailure(t.Context(), outbox.WriteFailure{Ticket: 1, Token: token, Cause: outbox.ErrIgnored}, outbox.RetryPolicy{}); err != nil || outcome != outbox.OutcomeLost || dump(t, db) != before {
			t.Errorf("token %q: %s, %v", token, outcome, err)
		}
	}
}

// A void claim is freed although the file refuses the story of one ticket, and ignores every change of another.
func TestVoidClaimWithUnwritableTickets(t *testing.T) {
	db := openNew(t)
	put(t, db, "refund", 3)
	late := claim(t, db, outbox.ClaimRequest{})
	mustExec(t, raw(t, db.Path()), pgtest.Trigger("a", `BEFORE INSERT ON attempts`, `NEW.ticket_id = 1`, pgtest.Refuse("no"))+
		pgtest.Trigger("b", `BEFORE UPDATE ON outbox`, `NEW.id = 2`, pgtest.Ignore()))
	wantIDs(t, "the claim", claim(t, db, outbox.ClaimRequest{Void: []outbox.VoidLease{{Token: late.Token}}, RetryPolicy: outbox.RetryPolicy{First: time.Minute, MaxFailures: 3}}).Tickets, 3)
	if skipped := db.SkippedTickets(); ticket(t, db, 1).Status != "pending" || len(skipped) != 1 || skipped[0].Ticket != 2 {
		t.Errorf("%+v, skipped %+v", ticket(t, db, 1), skipped)
	}
}
