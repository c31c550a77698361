package views

import (
	"strings"
	"testing"
	"time"

	"comanda/store/outbox"
)

// A summary notices every change by this process or another, and names the orders of decisions, tickets, claims and ends.
func TestChanged(t *testing.T) {
	db := openNew(t)
	other := raw(t, db.Path())
	const insertByHand = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('HAND', 'issue_refund', '{}', 'k')`
	var c outbox.Claim
	f, err := db.Follow(t.Context(), -1)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		what    string
		do      func()
		orders  string
		changed bool
	}{
		{"nothing", func() {}, "", false},
		{"an order", func() { update(t, db, func(tx *Tx) error { return accept(tx, "1") }) }, "ORD-1", true},
		{"a ticket by hand", func() {
			mustExec(t, other, insertByHand)
			_, err := db.Listen(t.Context(), time.Hour) // whose first poll admits it on a server
			noError(t, err)
		}, "HAND", true},
		{"a claim", func() { c = claim(t, db, outbox.ClaimRequest{Limit: 1}) }, "ORD-1", true},
		{"an end", func() { settleAll(t, db, c, c.Tickets...) }, "ORD-1", true},
		{"a claim that ended already", func() { c = claim(t, db, outbox.ClaimRequest{Limit: 1}); settleAll(t, db, c, c.Tickets...) }, "HAND", true},
		{"tickets", func() { put(t, db, "x", 2) }, "", true},
		{"a claim given back", func() {
			c = claim(t, db, outbox.ClaimRequest{Limit: 9})
			update(t, db, func(tx *Tx) error { _, err := tx.Release(c.Token, idsOf(c.Tickets)); return err })
		}, "", true},
		{"an attempt that failed", func() {
			c = claim(t, db, outbox.ClaimRequest{Limit: 1})
			update(t, db, func(tx *Tx) error {
				_, err := tx.RetryFor(c.Token, c.Tickets[0].ID, 1, outbox.Plainly("x"))
				return err
			})
		}, "ORD-x-3", true},
		{"a pause", func() { update(t, db, func(tx *Tx) error { return tx.Pause(true, "me") }) }, "", true},
		{"a pause by hand", func() { mustExec(t, other, `UPDATE relay_state SET paused = 0`) }, "", true},
		{"a target", func() { update(t, db, func(tx *Tx) error { return tx.HoldTarget("refund", 1000) }) }, "", true},
		{"an alert", func() {
			update(t, db, func(tx *Tx) error { _, _, err := tx.RaiseAlert(Condition{Cause: "review", Detail: "1"}); return err })
		}, "", true},
		{"an act", func() { update(t, db, func(tx *Tx) error { return tx.Log("me", "x", "", "") }) }, "", true},
		{"a state by hand", func() { mustExec(t, other, `UPDATE outbox SET status = 'dead', processed_at = 1 WHERE id = 4`) }, "", true},
		{"a state by hand again", func() { mustExec(t, other, `UPDATE outbox SET status = 'pending', processed_at = NULL WHERE id = 4`) }, "", true},
		{"a ticket that is gone", func() { mustExec(t, other, `DELETE FROM outbox WHERE id = 4`) }, "", true},
		{"a pass", func() {
			update(t, db, func(tx *Tx) error { return outbox.NotePass(tx.outboxTx, "h", outbox.BusyNoteAfter) })
		}, "", false},
		{"many orders", func() { put(t, db, "y", summarySeqs+1) }, "", true},
		{"nothing more", func() {}, "", false},
	} {
		step.do()
		got, err := f.Summarize(t.Context())
		if orders := strings.Join(got.Orders, " "); err != nil || !strings.Contains(orders, step.orders) || got.Changed != step.changed || (!got.Changed && orders != "") {
			t.Errorf("%s: %+v, %v; want changed %t, with %q", step.what, got, err, step.changed, step.orders)
		}
	}
}
