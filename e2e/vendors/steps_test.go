package vendors

import (
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"comanda/effects"
	"comanda/handlers/settings/target"
	"comanda/store/outbox"
)

// stepPayloads are the usual payloads of the presets for a workflow's steps.
var stepPayloads = map[string]string{
	"effect/stripe-checkout": `{"mode":"payment","payment_method_types":["card"],"success_url":"https://shop.example/thanks",
		"line_items":[{"price":"price_1","quantity":2}],"payment_intent_data":{"metadata":{"run":"checkout:1"}}}`,
	"effect/stripe-checkout-expire":  `{"session":"cs_1"}`,
	"effect/stripe-checkout-outcome": `{"session":"cs_1"}`,
	"effect/stripe-authorize":        `{"amount":1990,"currency":"usd","payment_method":"pm_1"}`,
	"effect/stripe-capture":          `{"payment_intent":"pi_1"}`,
	"effect/stripe-cancel":           `{"payment_intent":"pi_1"}`,
	"effect/stripe-refund":           `{"payment_intent":"pi_1","amount":1990,"metadata":{"cart":"7"}}`,
	"effect/paypal-order":            `{"intent":"CAPTURE","purchase_units":[{"amount":{"value":"19.90","currency_code":"USD"}}]}`,
	"effect/paypal-capture":          `{"order":"O1"}`,
	"effect/paypal-refund":           `{"capture":"P1","amount":{"value":"19.90","currency_code":"USD"}}`,
	"effect/graphql":                 `{"query":"mutation($id: ID!) { drop(id: $id) }","variables":{"id":"7","note":null}}`,
}

// stripe-mock takes every request of Stripe's presets for steps, and refuses a parameter that Stripe does not have.
func TestStepsAtStripeMock(t *testing.T) {
	base := startStripeMock(t)
	for preset := range stepPayloads {
		if !strings.Contains(preset, "stripe") {
			continue
		}
		r := newRig(t, preset)
		for _, q := range r.requests(t) {
			status, body := q.sendTo(t, base)
			if status != http.StatusOK {
				t.Errorf("%s: %v: %d %s", preset, q, status, body)
			}
		}
		control := r.requests(t)[0]
		control.Body = strings.TrimSuffix("sum=1&"+control.Body, "&")
		status, _ := control.sendTo(t, base)
		if status != http.StatusBadRequest {
			t.Errorf("%s: the control %v is answered %d", preset, control, status)
		}
	}
}

// Only a payload without an amount captures or refunds everything. One whose amount was lost by a slip is not sent.
func TestOnlyAnAbsentAmountMeansEverything(t *testing.T) {
	for _, c := range []struct{ preset, payload, body, refusal string }{
		{preset: "stripe-capture", payload: `{"payment_intent":"pi_1"}`, body: "metadata%5Bcomanda_key%5D=$KEY"},
		{preset: "stripe-capture", payload: `{"payment_intent":"pi_1","amount_to_capture":500}`,
			body: "amount_to_capture=500&metadata%5Bcomanda_key%5D=$KEY"},
		{preset: "stripe-capture", payload: `{"payment_intent":"pi_1","amount_to_capture":null}`, refusal: "amount_to_capture is null"},
		{preset: "stripe-capture", payload: `{"payment_intent":"pi_1","amount_to_capture":{},"metadata":{"a":1}}`, refusal: "is {}"},
		{preset: "stripe-refund", payload: `{"payment_intent":"pi_1"}`, body: "metadata%5Bcomanda_key%5D=$KEY&payment_intent=pi_1"},
		{preset: "stripe-refund", payload: `{"payment_intent":"pi_1","amount":null}`, refusal: "amount is null"},
		{preset: "stripe-refund", payload: `{"payment_intent":"pi_1","amount":[]}`, refusal: "amount is []"},
		{preset: "stripe-refund", payload: `{"payment_intent":"pi_1","amount":19.90}`, refusal: "minor units"},
		{preset: "stripe-refund", payload: `{"charge":"ch_1"}`, refusal: "names no payment_intent"},
		{preset: "paypal-capture", payload: `{"order":"O1","amount":{"value":"5.00"}}`, refusal: "takes no amount"},
		{preset: "paypal-refund", payload: `{"capture":"P1"}`, body: "{}"},
		{preset: "paypal-refund", payload: `{"capture":"P1","amount":null,"note_to_payer":"Sorry"}`, refusal: "amount is null"},
		{preset: "paypal-refund", payload: `{"capture":"P1","amount":{"value":null,"currency_code":"USD"}}`, refusal: "give its value"},
		{preset: "paypal-refund", payload: `{"capture":"P1","amont":{"value":"5.00"}}`, refusal: "takes no amont"},
	} {
		r := newRig(t, "effect/"+c.preset)
		r.ticket.Payload = c.payload
		l, err := r.letter(t)
		switch {
		case err != nil:
			if c.refusal == "" || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%s of %s: %v", c.preset, c.payload, err)
			}
		case c.refusal != "", string(l.Body) != strings.ReplaceAll(c.body, "$KEY", l.Key):
			t.Errorf("%s of %s sends %q", c.preset, c.payload, l.Body)
		}
	}
}

// A checkout is not opened with a parameter by which its vendor could take money after the run has ended.
func TestCheckoutTakesNoMoneyLater(t *testing.T) {
	for _, c := range []struct{ preset, payload, refusal string }{
		{"stripe-checkout", `{"mode":"payment","after_expiration":{"recovery":{"enabled":true}}}`, "lets a buyer pay"},
		{"stripe-checkout", `{"mode":"payment","after_expiration[recovery][enabled]":true}`, "lets a buyer pay"},
		{"stripe-checkout", `{"mode":"payment","pay_later":{"enabled":true}}`, "does not know pay_later"},
		{"stripe-checkout", `{"mode":"payment","after_expiration":{"recovery":{"enabled":false}}}`, ""},
		{"stripe-checkout", `{"mode":"payment","line_items[0][price]":"price_1"}`, ""},
		{"paypal-order", `{"intent":"CAPTURE","processing_instruction":"ORDER_COMPLETE_ON_PAYMENT_APPROVAL"}`, "after the run has ended"},
		{"paypal-order", `{"intent":"CAPTURE","processing_instruction":"NO_INSTRUCTION"}`, ""},
	} {
		r := newRig(t, "effect/"+c.preset)
		r.ticket.Payload = c.payload
		_, err := r.letter(t)
		if (err != nil) != (c.refusal != "") || (err != nil && !strings.Contains(err.Error(), c.refusal)) {
			t.Errorf("%s of %s: got %v, want the refusal %q", c.preset, c.payload, err, c.refusal)
		}
	}
}

// A lookup finds a partial capture done by the amount that was asked for, and not by the amount that was held.
func TestPartialCaptureIsFound(t *testing.T) {
	r := newRig(t, "effect/stripe-capture")
	const payment = `{"id":"71","object":"payment_intent","status":"succeeded","amount":1990,"amount_received":500,"latest_charge":{}}`
	for amount, want := range map[string]string{`500`: "found 71", `"500"`: "found 71", `501`: "unclear 71"} {
		r.ticket.Payload = `{"payment_intent":"pi_1","amount_to_capture":` + amount + `}`
		got, detail := r.outcome(t, "lookup", http.StatusOK, payment)
		if got != want {
			t.Errorf("a capture of %s is %s, want %s: %s", amount, got, want, detail)
		}
	}
}

// Slack reports a revoked token with a 200. The manual's answer must leave the ticket waiting, since a rejection rolls its run back.
func TestSlackAnswerOfTheManual(t *testing.T) {
	page, err := os.ReadFile("../../handlers/manual/reference-presets.md")
	check(t, err)
	answer := regexp.MustCompile(`(?s)# Slack\..*?'''(.*?)'''`).FindSubmatch(page)[1]
	const url = "http://127.0.0.1:1/api/chat.postMessage"
	dialect, err := target.New([]target.Config{{Answer: string(answer)}}, 0, url, "")
	check(t, err)
	r := &rig{ticket: outbox.Outgoing{Work: outbox.Work{Payload: "{}"}}}
	r.Target = effects.NewTarget(effects.TargetConfig{Name: "slack", URL: url, Timeout: time.Minute, Dialect: dialect}, r)
	for code, want := range map[string]outbox.Evidence{"token_revoked": outbox.NotSent, "channel_not_found": outbox.Rejected} {
		got, detail := r.outcome(t, "send", http.StatusOK, `{"ok":false,"error":"`+code+`"}`)
		if got != string(want) {
			t.Errorf("%s is %s, want %s: %s", code, got, want, detail)
		}
	}
}
