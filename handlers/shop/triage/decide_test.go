package triage

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/handlers/shop/order"
	"comanda/store/outbox"
)

func mustDecode(t testing.TB, body string) *order.Order {
	t.Helper()
	o, err := order.Decode([]byte(body))
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func TestDecide(t *testing.T) {
	o := mustDecode(t, `{"event_id":"E","order_id":"O:1","customer_id":"C","amount":5,"currency":"JPY",
		"line_items":[{"sku":"A","quantity":2},{"sku":"B\"<","quantity":1},{"sku":"A","quantity":3}]}`)
	refund := Decision{"refund", []outbox.NewTicket{{AggregateID: "O:1", EffectType: "issue_refund", Payload: `{"amount":5,"currency":"JPY"}`, Key: "refund:O%3A1"}}}
	if diff := cmp.Diff(refund, Decide(o, false)); diff != "" {
		t.Error(diff)
	}
	inventory := Decision{"inventory", []outbox.NewTicket{
		{AggregateID: "O:1", EffectType: "inventory_sync", Payload: `{"sku":"A","quantity":5}`, Key: "inventory:O%3A1:A"},
		{AggregateID: "O:1", EffectType: "inventory_sync", Payload: `{"sku":"B\"<","quantity":1}`, Key: `inventory:O%3A1:B"<`},
	}}
	if diff := cmp.Diff(inventory, Decide(o, true)); diff != "" {
		t.Error(diff)
	}
}

// The standing row holds all that is needed to tell the same tickets and the same differences again.
func TestStandingIsTheOrder(t *testing.T) {
	for _, amount := range []string{`0`, `"0.30"`, `999999999999999.99`} {
		o := mustDecode(t, fmt.Sprintf(`{"event_id":"E","order_id":"O/<&>","customer_id":"C","amount":%s,"currency":"MXN",
			"line_items":[{"sku":"Z\u2028","quantity":1000000000},{"sku":"A","quantity":1}]}`, amount))
		for _, credit := range []bool{true, false} {
			d := Decide(o, credit)
			back := Standing(*Row(o, d, "book", nil))
			if diff := order.Differs(o, back); diff != nil {
				t.Errorf("differs: %v", diff)
			}
			if o.Digest() != back.Digest() {
				t.Error("another digest")
			}
			if diff := cmp.Diff(d, Decide(back, credit)); diff != "" {
				t.Error(diff)
			}
		}
	}
}
