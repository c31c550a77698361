package dev_test

import (
	"path"
	"regexp"
	"strings"
	"testing"
	"time"
)

const day = 24 * time.Hour

func TestEachBuyerOfThePaymentGuide(t *testing.T) {
	t.Parallel()
	d := paymentGuide(t, false).must(t)
	type outcomes struct{ soon, late string }
	buyers := map[string]outcomes{
		"pay": {"paid", "paid"}, "decline": {"unpaid", "unpaid"}, "decline pay": {"paid", "paid"}, "leave": {"unpaid", "unpaid"},
		"debit": {"<nil>", "paid"}, "bad-debit": {"<nil>", "unpaid"}, "debit settle": {"paid", "paid"},
		"pay refund": {"refunded", "refunded"}, "pay dispute": {"disputed", "disputed"},
	}
	keyOf := func(acts string) string { return strings.ReplaceAll(acts, " ", "_") }
	for acts := range buyers {
		page := d.order(keyOf(acts))
		for act := range strings.FieldsSeq(acts) {
			d.post(page + "/" + act)
		}
	}
	for _, stage := range []struct {
		by   time.Duration
		want func(outcomes) string
	}{
		{29 * time.Minute, func(outcomes) string { return "<nil>" }},
		{2 * time.Minute, func(o outcomes) string { return o.soon }},
		{5 * day, func(o outcomes) string { return o.late }},
	} {
		d.advance(stage.by)
		for acts, o := range buyers {
			if got := d.read(runOf(keyOf(acts)), "items.0.output.status"); got != stage.want(o) {
				t.Errorf("%s: after %s more it is %s, want %s", acts, stage.by, got, stage.want(o))
			}
		}
	}
	d.wants("/stripe/books", "balance.usd", "32000")

	d.add("repay", "repay", `{"payment_intent":"`+d.read(runOf("pay"), "items.0.output.payment")+`"}`)
	d.advance(36 * day)
	d.wants(runOf("repay"), "items.0.output.status", "refunded")
	d.wants("/stripe/books", "balance.usd", "24000")
}

func TestWebhookEndsTheWaitAndAResetForgetsAll(t *testing.T) {
	t.Parallel()
	d := paymentGuide(t, true).must(t)
	page := d.order("mug")
	if text := d.call("GET", page, "", 200); !strings.Contains(text, "1 × &lt;b&gt;Mug at 80.00 USD") {
		t.Error(text)
	}
	if next := d.post(page + "/pay"); !strings.Contains(next, "/back/"+path.Base(page)) {
		t.Error(next)
	}
	d.call("POST", page+"/pay", "", 409)
	d.wants(runOf("mug")+"&wait=1m", "items.0.output.status", "paid") // by the server's own relay

	later := d.post("/dev/advance?by=3650d")
	if now := d.post("/dev/reset"); now >= later {
		t.Errorf("the clock goes from %s to %s", later, now)
	}
	d.call("GET", page, "", 404)
	d.wants(runOf("mug"), "items", "[]")
	d.wants("/stripe/books", "sessions", "[]")
	if d.order("mug") == page {
		t.Error("a session's id is given out again")
	}
}

func TestHoldIsCapturedOrReleased(t *testing.T) {
	t.Parallel()
	d := start{settings: `
[effect]
hold    = { preset = "stripe-authorize", token-file = "absent.key" }
capture = { preset = "stripe-capture", token-file = "absent.key" }
free    = { preset = "stripe-cancel", token-file = "absent.key" }
[workflow.sale]
step = [
  { name = "hold", effect = "hold", payload = '{ amount: 500, currency: "eur", payment_method: .input.card }', undo = "free", undo-payload = '{ payment_intent: .result.id }' },
  { name = "capture", after = ["hold"], delay = "1h", effect = "capture", payload = '{ payment_intent: .steps.hold.id }' },
]`}.must(t)
	for key, card := range map[string]string{"kept": "pm_card_visa", "declined": "pm_card_visa_chargeDeclined", "released": "pm_card_visa"} {
		d.add("sale", key, `{"card":"`+card+`"}`)
	}
	d.call("POST", "/api/runs/"+d.read(runOf("released"), "items.0.id")+"/cancel", "{}", 200)
	d.post("/dev/advance?by=2h")
	for key, state := range map[string]string{"kept": "completed", "declined": "rolled_back", "released": "cancelled"} {
		d.wants(runOf(key), "items.0.state", state)
	}
	d.wants("/stripe/books", "balance", "map[eur:500]")
	d.wants("/stripe/books", "payments", "status:canceled")
}

// The debit ends on day 4, and so the step is due on day 5.
func TestAdvanceStopsWhenADebitEnds(t *testing.T) {
	t.Parallel()
	guide := paymentGuide(t, false)
	guide.settings += `
[workflow.thanks]
step = [{ name = "mail", effect = "order.ended", delay = "1d" }]
[[source]]
name = "stripe"
signature = "stripe"
secret-file = "absent"
tickets = ["thanks"]
map = 'if .type == "payment_intent.succeeded" then ticket({ effect_type: "thanks", idempotency_key: "thanks", aggregate_id: "a", payload: {} }) else skip(.type) end'`
	d := guide.must(t)
	session := d.call("POST", "/v1/checkout/sessions", "mode=payment&line_items[0][price]=price_1&line_items[0][quantity]=1", 200,
		"Content-Type", "application/x-www-form-urlencoded")
	d.post(regexp.MustCompile(`/stripe/checkout/\w+`).FindString(session) + "/debit")
	d.post("/dev/advance?by=121h")
	d.wants(runOf("thanks"), "items.0.state", "completed")
}
