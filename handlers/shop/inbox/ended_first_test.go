package inbox

import (
	"maps"
	"testing"

	"comanda/handlers/shop/triage"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestOrderThatHadEndedGetsItsBook(t *testing.T) {
	for _, status := range []string{"refunded", "cancelled"} {
		r := tell(t, "woocommerce")
		r.deliver(`{"id":1,"status":"` + status + `","currency":"MXN","total":"100.00","date_paid_gmt":"2026-01-01T10:00:00","payment_method":"stripe",
			"transaction_id":"ch_1","line_items":[],"refunds":[]}`)
		refund := book.Report{Payments: []string{"ch_1"}, Movements: []book.Movement{{GatewayID: "re_1", Amount: "100.00", Currency: "MXN", State: book.Done}}}
		r.update(func(tx *outbox.Tx) error { return shop.In(tx).Book("shop/1", "stripe", refund) })
		if n := r.count(`SELECT count(*) FROM questions`); n != 0 {
			t.Errorf("%s: a needless question: %v", status, r.value(`SELECT text FROM questions`))
		}
		r.exec(`UPDATE rechecks SET due_at = 1`)
		r.update(func(tx *outbox.Tx) error {
			check, _, err := shop.In(tx).DueRecheck()
			if len(check.Refunds) == 0 {
				t.Errorf("%s: its refund is not checked", status)
				return err
			}
			o := check.Refunds[0].Outgoing
			if !maps.Equal(o.Refs(), map[string]string{"order": "1", "payment": "ch_1", "gateway": "stripe"}) {
				t.Errorf("%s: the gateway is asked by %v", status, o.Refs())
			}
			refund.Movements[0].State = book.Failed
			return shop.In(tx).BookListing(o, outbox.LedgerRefund, []book.Report{refund})
		})
		if n := r.count(`SELECT count(*) FROM questions WHERE topic = 'failed'`); n != 1 || r.count(`SELECT count(*) FROM outbox`) > 0 {
			t.Errorf("%s: %d failures are told\n%s", status, n, r.outcome())
		}
	}
}

// A mapping need not say what was paid.
func TestBareEndGetsItsBookFromNews(t *testing.T) {
	r := newRig(t, shopSource(t))
	r.deliver(`{"id":1,"gone":"refunded","payment":"p"}`)
	r.deliver(refundOfP("re_1", "succeeded", "5.00"))
	if n := r.count(`SELECT count(*) FROM questions`); n != 0 {
		t.Errorf("a needless question: %v", r.value(`SELECT text FROM questions`))
	}
	r.deliver(refundOfP("re_1", "failed", "5.00"))
	if n := r.count(`SELECT count(*) FROM questions WHERE topic = 'failed'`); n != 1 {
		t.Errorf("the failure is not told\n%s", r.outcome())
	}
	if _, err := (triage.Choice{Orders: []string{"shop/1"}, Do: triage.ChooseNothing}).Carry(t.Context(), r.db); err != nil {
		t.Fatal(err)
	}
	if n := r.count(`SELECT count(*) FROM questions`); n != 0 {
		t.Errorf("a person can't close the notice: %v", r.value(`SELECT text FROM questions`))
	}
}
