package inbox

import (
	"strings"
	"testing"

	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The shop cancels a decided order: tickets that have not begun are stopped.
func TestCancelledAfterItWasDecided(t *testing.T) {
	r := newRig(t, shopSource(t))
	r.deliver(`{"id":1,` + line + `}`)
	r.deliver(`{"id":1,"gone":"cancelled"}`)
	r.wants("decided shop/1; gone shop/1 cancelled | inventory:shop/1:A dead")
	var notices int64
	if err := r.db.View(t.Context(), func(tx *outbox.Tx) (err error) { notices, err = shop.In(tx).NoticeCount(); return err }); err != nil || notices != 1 {
		t.Errorf("%d notices, %v", notices, err)
	}
}

// A cancellation names the shop's own id, and covers a held order with that id and another payment.
func TestCancelledWithAnotherPayment(t *testing.T) {
	r := newRig(t, shopSource(t))
	r.deliver(`{"id":1,"payment":"p",` + line + `}`)
	r.deliver(`{"id":1,"payment":"q",` + line + `}`)
	r.deliver(`{"id":1,"gone":"cancelled"}`)
	if n := r.count(`SELECT count(*) FROM sales WHERE state = 'held'`); n != 0 {
		t.Errorf("%d orders wait for a person\n%s", n, r.outcome())
	}
}

// A refund that was tried in vain is parked with a question. One that may have arrived stays on the rail to be looked up,
// and is not repeated.
func TestCancelledAfterATry(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	for _, c := range []struct{ outcome, later, status, notice string }{
		{"offline", `{"id":1,"gone":"cancelled"}`, "review", "may have gone back outside comanda"},
		{"unknown", `{"id":1,"gone":"cancelled"}`, "pending", ""},
		{"offline", `{"id":1,"given_back":"1.00"}`, "review", "made in place of this one"},
		{"unknown", `{"id":1,"given_back":"1.00"}`, "pending", ""},
	} {
		r := newRig(t, shopSource(t, func(c *source.Config) { c.Credit, c.Unknown = nil, UnknownRefund }))
		r.deliver(`{"id":1}`)
		r.exec(`UPDATE outbox SET attempts = 1, wire_key = idempotency_key, wire_body = ` + storetest.Blob("{}"))
		r.exec(`INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, kind, outcome) VALUES (1, 't', 1, 2, 'send', '` + c.outcome + `')`)
		r.deliver(c.later)
		status, notice := r.value(`SELECT status FROM outbox`), r.value(`SELECT notice FROM sales_v`).(string)
		if status != c.status || !strings.Contains(notice, c.notice) || (notice == "") != (c.notice == "") || !r.holdsNewest() {
			t.Errorf("%s after a try that was %s: the refund is %s with %q, want %s with %q", c.later, c.outcome, status, notice, c.status, c.notice)
		}
	}
}

// A person hears of a cancelled order even if no ticket was left to stop, and not again at the shop's next edit.
func TestCancellationIsToldOnce(t *testing.T) {
	r := newRig(t, shopSource(t))
	r.deliver(`{"id":1}`)
	r.deliver(`{"id":1,"gone":"cancelled"}`)
	seen, err := triage.Choice{Orders: []string{"shop/1"}, Do: triage.ChooseNothing}.Carry(t.Context(), r.db)
	if err != nil || len(seen.Orders) != 1 {
		t.Fatalf("no notice to close: %+v, %v", seen, err)
	}
	r.deliver(`{"id":1,"gone":"cancelled","note":"edited"}`)
	if notice := r.value(`SELECT notice FROM sales_v`); notice != "" {
		t.Errorf("told again: %s", notice)
	}
}

// The shop reports comanda's own refund while the receipt of it is still on the rail.
func TestOwnRefundKeepsItsReceipt(t *testing.T) {
	for _, later := range []string{`{"id":1,"gone":"refunded"}`, `{"id":1,"given_back":"5.00"}`} {
		r := newRig(t, shopSource(t, func(c *source.Config) { c.Credit, c.Unknown = nil, UnknownRefund }))
		r.exec(`INSERT INTO rules VALUES ('refund.done', 'receipt'), ('refund.decided', 'receipt')`)
		r.exec(`INSERT INTO targets (name, mode) VALUES ('receipt', 'real')`)
		r.deliver(`{"id":1}`)
		refund := r.value(`SELECT min(id) FROM outbox`).(int64)
		r.update(func(tx *outbox.Tx) error {
			_, err := tx.Remember(refund, outbox.LedgerRefund, "remote")
			return err
		})
		r.deliver(later)
		if n, notice := r.count(`SELECT count(*) FROM outbox WHERE status = 'pending'`), r.value(`SELECT notice FROM sales_v`); n != 2 || notice != "" {
			t.Errorf("after %s, %d of 2 receipts are pending, with the notice %q", later, n, notice)
		}
	}
}

// The shop cancels an order and takes that back. Its own times tell which came last, however late both arrive.
func TestReinstatedByTheShopsTime(t *testing.T) {
	r := newRig(t, shopSource(t, func(c *source.Config) {
		c.Map = `if .ended then gone({order_id: .id, why: "cancelled", is: "cancelled", updated_at: .at}) else .at as $at | (` + c.Map + `) + {updated_at: $at} end`
	}))
	for i, step := range []struct {
		body      string
		cancelled bool
	}{
		{`"at":"2020-01-01T10:00:00Z"`, false}, {`"at":"2020-01-01T12:00:00Z","ended":true`, true}, {`"at":"2020-01-01T11:00:00Z"`, true},
		{`"at":"2020-01-01T14:00:00Z"`, false}, {`"at":"2020-01-01T13:00:00Z","ended":true`, false},
	} {
		r.deliver(`{"id":1,` + step.body + `}`)
		r.update(func(tx *outbox.Tx) error {
			s, err := shop.In(tx).Statement("shop/1")
			if s.Cancelled != step.cancelled {
				t.Errorf("step %d: cancelled is %t", i, s.Cancelled)
			}
			return err
		})
	}
}
