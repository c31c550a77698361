package outbox_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

func targetNow(t *testing.T, db *outbox.DB, name string) (got outbox.Target) {
	t.Helper()
	if err := db.View(t.Context(), func(tx *outbox.Tx) (err error) { got, err = tx.Target(name); return err }); err != nil {
		t.Fatal(err)
	}
	return got
}

// A file that sends for real is never simulated: a process without the address is told so, and marks nothing.
func TestMarks(t *testing.T) {
	db := openNew(t)
	markRefund(t, db)
	update(t, db, func(tx *outbox.Tx) error {
		missing, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerInventory, URL: "https://w.example"}, {Name: outbox.LedgerRelease}}, "test")
		if !slices.Equal(missing, []string{outbox.LedgerRefund}) {
			return fmt.Errorf("missing %v", missing)
		}
		return err
	})
	if got := targetNow(t, db, outbox.LedgerInventory); got.Real() {
		t.Errorf("marked though it was refused: %+v", got)
	}
	update(t, db, func(tx *outbox.Tx) error {
		missing, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: gate + "?key=secret"}, {Name: outbox.LedgerInventory, URL: "https://w.example"}, {Name: outbox.LedgerRelease}}, "test")
		if len(missing) > 0 {
			return fmt.Errorf("missing %v", missing)
		}
		return err
	})
	if got := targetNow(t, db, outbox.LedgerRefund); !got.Real() || !strings.HasPrefix(got.Address, gate+"?…") || strings.Contains(got.Address, "secret") {
		t.Errorf("%+v", got)
	}
	if got := targetNow(t, db, outbox.LedgerRelease); !got.Real() || got.Address != "" {
		t.Errorf("release: %+v", got)
	}
	update(t, db, func(tx *outbox.Tx) error { // an address that was never given is not asked for
		missing, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: gate}, {Name: outbox.LedgerInventory, URL: "https://w.example"}}, "test")
		if len(missing) > 0 {
			return fmt.Errorf("missing %v", missing)
		}
		return err
	})
	for want, ok := range []bool{false, true} {
		update(t, db, func(tx *outbox.Tx) error {
			did, err := tx.TargetLocal(outbox.LedgerRefund, "me")
			if did != (want == 0) || ok == did {
				return fmt.Errorf("local says %t", did)
			}
			return err
		})
	}
	if got := targetNow(t, db, outbox.LedgerRefund); got.Real() || got.Address != "" {
		t.Errorf("after it was made local: %+v", got)
	}
}

func TestPauses(t *testing.T) {
	m := newMachine()
	m.Boot = "" // it has only a wall clock
	db := open(t, migratedPath(t), m.Options())
	markRefund(t, db)
	put(t, db, outbox.TicketIssueRefund, 3)
	want := func(what string, halted outbox.Halt, probe bool, n int) {
		t.Helper()
		c, err := db.Claim(t.Context(), outbox.ClaimRequest{Limit: 2, Lease: time.Minute, Holder: "h", Scope: scopeOf(t, db, outbox.LedgerRefund), TargetOf: targetOf})
		if err != nil || c.Halted != halted || c.Probe != probe || len(c.Tickets) != n {
			t.Errorf("%s: halted %q, probe %t, %d tickets (%v); want %q, %t, %d", what, c.Halted, c.Probe, len(c.Tickets), err, halted, probe, n)
		}
		if n > 0 {
			update(t, db, func(tx *outbox.Tx) error { _, err := tx.Release(c.Token, idsOf(c.Tickets)); return err })
		}
	}
	byAnswer := func() {
		update(t, db, func(tx *outbox.Tx) error { return outboxtest.Deny(tx, outbox.LedgerRefund, "401", "old") })
	}
	want("open", "", false, 2)
	byAnswer()
	want("paused by an answer", "paused", false, 0)
	m.Pass(59 * time.Minute)
	want("before the hour is over", "paused", false, 0)
	m.Pass(2 * time.Minute)
	want("after it", "", true, 1)
	byAnswer()
	want("the next probe is an hour away", "paused", false, 0)
	m.Wall = m.Wall.Add(-48 * time.Hour)
	want("the clock was set back by two days", "", true, 1)
	byAnswer()
	markRefund(t, db) // a start with the same credential
	want("started with the same credential", "paused", false, 0)
	update(t, db, func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: gate, Credential: "new"}}, "test")
		return err
	})
	want("started with another credential", "", false, 2)
	byAnswer()
	update(t, db, func(tx *outbox.Tx) error { return tx.PauseTarget(outbox.LedgerRefund, "me", "stocktaking") })
	m.Pass(100 * time.Hour)
	want("an operator's pause outlasts", "paused", false, 0)
	byAnswer()
	if got := targetNow(t, db, outbox.LedgerRefund); *got.Paused != "operator" {
		t.Errorf("an answer took over from the operator: %+v", got)
	}
	update(t, db, func(tx *outbox.Tx) error { return outboxtest.Admit(tx, outbox.LedgerRefund) })
	want("nor does an answer end it", "paused", false, 0)
	update(t, db, func(tx *outbox.Tx) error { return tx.ResumeTarget(outbox.LedgerRefund, "me") })
	want("resumed", "", false, 2)
	update(t, db, func(tx *outbox.Tx) error { return tx.HoldTarget(outbox.LedgerRefund, 3600_000) })
	want("held", "held", false, 0)
	m.Pass(time.Hour)
	want("the hold is over", "", false, 2)
	mustExec(t, raw(t, db.Path()), `UPDATE targets SET hold_until = $1`, m.Wall.Add(25*time.Hour).UnixMilli())
	want("a hold that no clock can have meant", "", false, 2)
}

// A claim keeps to its lane: nothing that is real is taken for the lab, and the lab's nothing by a lane.
func TestLanes(t *testing.T) {
	db := openNew(t)
	refunds, moves := put(t, db, outbox.TicketIssueRefund, 4), put(t, db, outbox.TicketInventorySync, 2)
	markRefund(t, db)
	local := claim(t, db, outbox.ClaimRequest{TargetOf: targetOf})
	wantIDs(t, "the lab", local.Tickets, moves...)
	if !slices.Equal(local.Elsewhere, []string{outbox.LedgerRefund}) {
		t.Errorf("elsewhere %v", local.Elsewhere)
	}
	if c := claim(t, db, outbox.ClaimRequest{Scope: scopeOf(t, db, outbox.LedgerInventory), TargetOf: targetOf}); c.Halted != outbox.HaltNotReal || len(c.Tickets) > 0 {
		t.Errorf("a lane for a target that is not real: %+v", c)
	}
	if c := claim(t, db, outbox.ClaimRequest{Scope: outbox.RealTarget(outbox.LedgerRefund, gate+"/old"), TargetOf: targetOf}); c.Halted != outbox.HaltOtherAddress || len(c.Tickets) > 0 {
		t.Errorf("a process with another address: %+v", c)
	}
	wantIDs(t, "the lane", claim(t, db, outbox.ClaimRequest{Limit: 3, Scope: scopeOf(t, db, outbox.LedgerRefund), TargetOf: targetOf}).Tickets, refunds[:3]...)
	update(t, db, func(tx *outbox.Tx) error { return tx.PauseTarget(outbox.LedgerInventory, "me", "") })
	put(t, db, outbox.TicketInventorySync, 1)
	if c := claim(t, db, outbox.ClaimRequest{TargetOf: targetOf}); len(c.Tickets) > 0 {
		t.Errorf("claimed for the lab though it is paused: %+v", c.Tickets)
	}
}

// sending is a refund in the hands of a worker, on a machine of its own.
func sending(t *testing.T) (m *machine, db *outbox.DB, c outbox.Claim, b outbox.Begin) {
	t.Helper()
	m = newMachine()
	db = open(t, migratedPath(t), m.Options())
	c, b = outboxtest.Sending(t, db)
	return m, db, c, b
}

// No row, no byte: nothing may be sent when the claim is gone, or the target is not to be sent to.
func TestBeginAttempt(t *testing.T) {
	for name, change := range map[string]func(tx *outbox.Tx, b *outbox.Begin) error{
		"lost": func(_ *outbox.Tx, b *outbox.Begin) error { b.Token = "another"; return nil },
		"no claim": func(tx *outbox.Tx, b *outbox.Begin) error {
			_, err := tx.Release(b.Token, []int64{b.Ticket})
			b.Token = ""
			return err
		},
		"paused": func(tx *outbox.Tx, _ *outbox.Begin) error { return tx.PauseTarget(outbox.LedgerRefund, "me", "") },
		"held":   func(tx *outbox.Tx, _ *outbox.Begin) error { return tx.HoldTarget(outbox.LedgerRefund, 1000) },
		"local": func(tx *outbox.Tx, _ *outbox.Begin) error {
			_, err := tx.TargetLocal(outbox.LedgerRefund, "me")
			return err
		},
		"moved": func(tx *outbox.Tx, _ *outbox.Begin) error {
			_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: gate + "/new"}}, "another")
			return err
		},
		"offline": func(tx *outbox.Tx, _ *outbox.Begin) error { return tx.Offline(outbox.LedgerRefund, true) },
		"denied": func(tx *outbox.Tx, _ *outbox.Begin) error {
			return outboxtest.Deny(tx, outbox.LedgerRefund, "401", "old")
		},
	} {
		t.Run(name, func(t *testing.T) {
			m, db, _, b := sending(t)
			update(t, db, func(tx *outbox.Tx) error { return change(tx, &b) })
			if got := begin(t, db, b); got.ID != 0 || got.Lost == got.Halted || got.Lost != (name == "lost" || name == "no claim") {
				t.Errorf("%s: %+v", name, got)
			}
			wantNumber(t, db, 0, `SELECT count(*) FROM attempts`)
			if name == "denied" || name == "offline" {
				m.Pass(time.Hour)
				b.Timeout = 1000
				b.Probe = true
				if got := begin(t, db, b); got.ID == 0 {
					t.Errorf("a probe: %+v", got)
				}
			}
		})
	}
	_, db, _, b := sending(t)
	first := begin(t, db, b)
	b.Request = outbox.Request{Key: "another", Body: []byte("second")}
	second := begin(t, db, b)
	if string(second.Request.Body) != "first" || second.Request.Key != "k" || second.ID == first.ID {
		t.Errorf("the request is not frozen: %+v", second)
	}
}

// The age of an unknown send, by the boot clock.
func TestPast(t *testing.T) {
	m, db, c, b := sending(t)
	past := func(address string) (p outbox.Past) {
		t.Helper()
		if err := db.View(t.Context(), func(tx *outbox.Tx) (err error) {
			p, err = tx.Past(c.Tickets[0], outbox.LedgerRefund, address)
			return err
		}); err != nil {
			t.Fatal(err)
		}
		return p
	}
	want := func(what, address string, want outbox.Past) {
		t.Helper()
		if diff := cmp.Diff(want, past(address), cmpopts.IgnoreFields(outbox.Past{}, "MayBeStored", "Restarts", "Unreached")); diff != "" {
			t.Errorf("%s (-want +got):\n%s", what, diff)
		}
	}
	want("nothing sent", gate, outbox.Past{})
	b.Timeout = 20_000 // as it was then; today's may be another
	one := begin(t, db, b)
	m.Pass(time.Hour)
	m.Wall = m.Wall.Add(-300 * 24 * time.Hour) // nobody looks at it
	want("begun and not ended", gate, outbox.Past{Unknown: 1, Unended: 1, FirstMS: 3600_000, LastMS: 3580_000})
	update(t, db, func(tx *outbox.Tx) error {
		return tx.EndAttempt(outbox.Ended{ID: one.ID, Outcome: string(outbox.Unknown)})
	})
	update(t, db, func(tx *outbox.Tx) error { return tx.EndAttempt(outbox.Ended{ID: one.ID, Outcome: "done"}) }) // once is enough
	m.Pass(time.Minute)
	want("ended", gate, outbox.Past{Unknown: 1, FirstMS: 3660_000, LastMS: 60_000})
	two := begin(t, db, b)
	want("and another", gate, outbox.Past{Unknown: 2, Unended: 1, FirstMS: 3660_000, LastMS: 0})
	b.KeyTTL = 500
	three := begin(t, db, b)
	update(t, db, func(tx *outbox.Tx) error {
		return tx.EndAttempt(outbox.Ended{ID: three.ID, Outcome: string(outbox.Unknown), Status: 409})
	})
	want("a third", gate, outbox.Past{Unknown: 3, Unended: 1, FirstMS: 3660_000, LastMS: 0, LastStatus: 409})
	update(t, db, func(tx *outbox.Tx) error {
		_, err := outbox.SQL(tx).Exec(`DELETE FROM attempts WHERE id = $1`, three.ID)
		return err
	})
	want("at another address", gate+"/new", outbox.Past{Unknown: 2, Unended: 1, FirstMS: 3660_000, LastMS: 0, Elsewhere: gate})
	update(t, db, func(tx *outbox.Tx) error {
		return tx.EndAttempt(outbox.Ended{ID: two.ID, Outcome: string(outbox.NotSent)})
	})
	want("not sent is not unknown", gate, outbox.Past{Unknown: 1, FirstMS: 3660_000, LastMS: 60_000})
	m.Boot, m.BootMS = "boot 2", 5000
	want("after another boot", gate, outbox.Past{Unknown: 1, Age: outbox.AgeUnproven, LastMS: 5000})
	m.Boot = ""
	want("on a machine without such a clock", gate, outbox.Past{Unknown: 1, Age: outbox.AgeUnproven})
	m.Boot, m.BootMS = "boot 1", 500
	want("a clock that went back", gate, outbox.Past{Unknown: 1, Age: outbox.AgeUnproven})
	update(t, db, func(tx *outbox.Tx) error { return tx.CloseUnknown(b.Ticket) })
	want("closed", gate, outbox.Past{})
	update(t, db, func(tx *outbox.Tx) error { return tx.ProveAddress(outbox.LedgerRefund, gate) })
	mustExec(t, raw(t, db.Path()), `INSERT INTO ledger (effect_key, order_id, effect_type, status) VALUES ($1, 'o', 'refund', 'done')`, c.Tickets[0].Key)
	want("proven, and in the ledger", gate, outbox.Past{Proven: true, InLedger: true})
}

// A lookup is tested with the newest send that was done at the same address before the grace, and not with the
// ticket's own.
func TestControlKey(t *testing.T) {
	m := newMachine()
	db := open(t, migratedPath(t), m.Options())
	markRefund(t, db)
	ids := put(t, db, outbox.TicketIssueRefund, 6)
	c := claim(t, db, outbox.ClaimRequest{Limit: 6, Scope: scopeOf(t, db, outbox.LedgerRefund), TargetOf: targetOf})
	for i, address := range []string{gate, gate, gate + "/old", gate} {
		mustExec(t, raw(t, db.Path()), `UPDATE targets SET url = $1`, address)
		a := begin(t, db, outbox.Begin{Ticket: ids[i], Token: c.Token, Kind: "send", Target: outbox.LedgerRefund, Address: address, Request: outbox.Request{Key: fmt.Sprint("k", i)}})
		if i == 3 {
			m.Pass(time.Hour) // what follows is younger than the grace
		}
		update(t, db, func(tx *outbox.Tx) error {
			return tx.EndAttempt(outbox.Ended{ID: a.ID, Outcome: string(outbox.Happened)})
		})
	}
	control := func(i int, want string) {
		t.Helper()
		var p outbox.Past
		var key string
		err := db.View(t.Context(), func(tx *outbox.Tx) (err error) {
			if p, err = tx.Past(c.Tickets[i], outbox.LedgerRefund, gate); err != nil {
				return err
			}
			id, err := tx.ControlTicket(c.Tickets[i], outbox.LedgerRefund, gate, 60_000)
			key = fmt.Sprint("k", slices.Index(ids, id))
			return err
		})
		if err != nil || key != want {
			t.Errorf("for ticket %d the control is %q (%v), want %q", i, key, err, want)
		}
		if done := i < 4; p.InLedger != done { // a send that says that it was done is as good as the ledger
			t.Errorf("ticket %d: known to have happened %t", i, p.InLedger)
		}
	}
	control(0, "k1")
	control(1, "k0")
	control(4, "k1")
	m.Pass(time.Minute)
	control(4, "k3")
	m.Boot, m.BootMS = "boot 2", 5
	control(4, "k3") // what was done before this boot is old enough
}

// A success that comes late, in every state, with and without a ledger row.
func TestRemember(t *testing.T) {
	for state, want := range map[string]struct {
		fresh, known outbox.Settled
		after        string
	}{
		"pending":    {outbox.Done, outbox.AlreadyDone, "done"},
		"processing": {outbox.Done, outbox.AlreadyDone, "done"},
		"review":     {outbox.Done, outbox.AlreadyDone, "done"},
		"done":       {outbox.TooLate, outbox.Lost, "done"}, // done without a ledger row is what somebody made by hand
		"dead":       {outbox.TooLate, outbox.Lost, "dead"},
		"discarded":  {outbox.TooLate, outbox.Lost, "discarded"},
	} {
		for _, known := range []bool{false, true} {
			t.Run(state, func(t *testing.T) {
				_, db, c, _ := sending(t)
				id, other := c.Tickets[0].ID, raw(t, db.Path())
				if known {
					mustExec(t, other, `INSERT INTO ledger (effect_key, order_id, effect_type, status) SELECT idempotency_key, aggregate_id, 'refund', 'done' FROM outbox`)
				}
				if state != "processing" {
					ended := any(nil)
					if state == "done" || state == "dead" || state == "discarded" {
						ended = 1
					}
					mustExec(t, other, `UPDATE outbox SET status = $1, processed_at = $2, claim_token = NULL, lease_holder = NULL, lease_ms = NULL`, state, ended)
				}
				var got outbox.Settled
				update(t, db, func(tx *outbox.Tx) (err error) { got, err = tx.Remember(id, outbox.LedgerRefund, "remote"); return err })
				wanted := want.fresh
				if known {
					wanted = want.known
				}
				after := ticket(t, db, id)
				if got != wanted || after.Status != want.after {
					t.Errorf("%s, known %t: %s and %s, want %s and %s", state, known, got, after.Status, wanted, want.after)
				}
				if late := strings.HasPrefix(after.Detail, "it happened after all"); late != (wanted == outbox.TooLate && state != "done") {
					t.Errorf("%s, known %t: detail %q", state, known, after.Detail)
				}
				wantNumber(t, db, 1, `SELECT count(*) FROM ledger`)
				wantNumber(t, db, 0, `SELECT count(*) FROM external_effects_log`)
				if state != "processing" {
					return
				}
				for name, act := range map[string]func(tx *outbox.Tx) (bool, error){
					"requeue":   func(tx *outbox.Tx) (bool, error) { return tx.Requeue(c.Token, id, outbox.Requeue{}) },
					"park":      func(tx *outbox.Tx) (bool, error) { return tx.ParkFor(c.Token, id, outbox.Plainly("late")) },
					"mark dead": func(tx *outbox.Tx) (bool, error) { return tx.MarkDead(c.Token, id, "late") },
					"anew":      func(tx *outbox.Tx) (bool, error) { return tx.ResetUnknownSends(c.Token, id) },
				} {
					update(t, db, func(tx *outbox.Tx) error {
						if ok, err := act(tx); ok || err != nil {
							return errors.Join(err, fmt.Errorf("%s by the worker that lost its claim: %t", name, ok))
						}
						return nil
					})
				}
				if diff := cmp.Diff(after, ticket(t, db, id)); diff != "" {
					t.Errorf("the worker that lost its claim changed the ticket: %s", diff)
				}
			})
		}
	}
}

// The ledger is asked by the key as it lies there, whatever its bytes are.
func TestInLedger(t *testing.T) {
	db := open(t, migratedPath(t), db.Options{})
	ids := put(t, db, outbox.TicketIssueRefund, 3)
	other := raw(t, db.Path())
	mustExec(t, other, `UPDATE outbox SET idempotency_key = $1 || id`, "\xff")
	mustExec(t, other, `INSERT INTO ledger (effect_key, order_id, effect_type, status) SELECT idempotency_key, 'O', 'refund', 'done' FROM outbox WHERE id = $1`, ids[1])
	c := claim(t, db, outbox.ClaimRequest{Limit: 3})
	var got map[int64]outbox.Settled
	update(t, db, func(tx *outbox.Tx) (err error) {
		got, err = tx.SettleLocal(c.Token, c.Tickets, outbox.LedgerRefund)
		return err
	})
	if diff := cmp.Diff(map[int64]outbox.Settled{ids[0]: outbox.Done, ids[1]: outbox.AlreadyDone, ids[2]: outbox.Done}, got); diff != "" {
		t.Error(diff)
	}
	wantNumber(t, db, 2, `SELECT count(*) FROM external_effects_log`)
}
