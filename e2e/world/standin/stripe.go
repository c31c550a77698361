package standin

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// stripe follows docs.stripe.com: api/refunds, api/idempotent_requests, error-codes and webhooks.
type stripe struct{}

func (stripe) Rules() Rules { return Rules{Name: "stripe", KeyTTL: 24 * time.Hour} }

func (stripe) Credential(r *http.Request) string {
	user, _, _ := r.BasicAuth()
	return cmp.Or(bearer(r), user)
}

func (s stripe) Routes() map[string]Route {
	line := Object{"quantity": 1, "price": Object{"id": "price_lab", "product": Object{"id": "prod_lab", "metadata": Object{"sku": "DEMO-1"}}}}
	return map[string]Route{
		"POST /v1/refunds":     s.refund,
		"GET /v1/refunds":      s.list,
		"GET /v1/refunds/{id}": func(c *Call) Answer { return refundByID(c, s, "", s.show) },
		"GET /v1/events":       fixed(s.listOf([]any{}, false)),

		"GET /v1/checkout/sessions/{id}/line_items": fixed(s.listOf([]any{line}, false)),
	}
}

func (stripe) error(status int, kind, code, message string) Answer {
	e := Object{"type": kind, "message": message}
	if code != "" {
		e["code"] = code
	}
	return Answer{Status: status, Body: Object{"error": e}}
}

func (s stripe) invalid(status int, code, message string) Answer {
	return s.error(status, "invalid_request_error", code, message)
}

func (s stripe) Refusal(why Cause) Answer {
	switch why {
	case KeyReused:
		return s.error(400, "idempotency_error", "", "Keys for idempotent requests can only be used with the same parameters they were first used with.")
	case Refunded:
		return s.invalid(400, "charge_already_refunded", "The charge has already been refunded.")
	case Unauthorized:
		return s.invalid(401, "", "Invalid API Key provided.")
	case Declined:
		return s.error(402, "card_error", "card_declined", "The refund was declined.")
	case Broken:
		return s.error(500, "api_error", "", "An unknown error occurred.")
	}
	codes := map[Cause]string{NotFound: "resource_missing", InFlight: "idempotency_key_in_use", Throttled: "rate_limit"}
	return s.invalid(int(why), codes[why], http.StatusText(int(why)))
}

func (s stripe) refund(c *Call) Answer {
	in, key := c.form(), c.Header.Get("Idempotency-Key")
	intent, charge := text(in, "payment_intent"), text(in, "charge")
	unknown := unknownMember(in, "amount charge currency customer expand instructions_email metadata origin payment_intent reason refund_application_fee reverse_transfer")
	switch {
	case in == nil:
		return s.invalid(400, "", "Invalid request: the content type must be application/x-www-form-urlencoded.")
	case len(key) > 255:
		return s.invalid(400, "", "An idempotency key has at most 255 characters.")
	case unknown != "":
		return s.invalid(400, "parameter_unknown", "Received unknown parameter: "+unknown)
	case intent+charge == "":
		return s.invalid(400, "parameter_missing", "One of payment_intent and charge is required.")
	case intent != "" && !strings.HasPrefix(intent, "pi_"), strings.HasPrefix(charge, "pi_"):
		return s.invalid(400, "resource_missing", "No such payment: "+intent+charge+". The id of a payment_intent begins with pi_.")
	case in["amount"] != nil && whole(text(in, "amount")) < 1:
		return s.invalid(400, "parameter_invalid_integer", "Invalid positive integer: amount")
	case in["reason"] != nil && !oneOf(text(in, "reason"), "duplicate fraudulent requested_by_customer"):
		return s.invalid(400, "", "Invalid reason.")
	}
	in["currency"] = strings.ToLower(c.Currency)
	made := c.Make(key, Effect{Kind: "refund", Subject: cmp.Or(intent, charge), Fields: in})
	a := ok(s.show(made.Effect))
	if made.Refused != 0 {
		a = s.Refusal(made.Refused)
	}
	if made.Replayed {
		a.Header = map[string]string{"Idempotent-Replayed": "true"}
	}
	return a
}

func (stripe) show(e Effect) Object {
	metadata := Object{}
	for name, value := range e.Fields {
		if inner, found := strings.CutPrefix(name, "metadata["); found {
			metadata[strings.TrimSuffix(inner, "]")] = value
		}
	}
	o := Object{"id": fmt.Sprintf("re_lab%08d", e.ID), "object": "refund", "amount": whole(text(e.Fields, "amount")), "currency": e.Fields["currency"],
		"payment_intent": e.Fields["payment_intent"], "charge": strings.Replace(e.Subject, "pi_", "ch_", 1), "created": e.At.Unix(),
		"metadata": metadata, "reason": e.Fields["reason"], "status": e.State.in("pending", "succeeded", "failed")}
	return merged(o, map[State]Object{Pending: {"pending_reason": "processing"}, Failed: {"failure_reason": "expired_or_canceled_card"}}[e.State])
}

func (stripe) listOf(data []any, more bool) Object {
	return Object{"object": "list", "data": data, "has_more": more}
}

func (s stripe) list(c *Call) Answer {
	if intent := c.query("payment_intent"); intent != "" && !strings.HasPrefix(intent, "pi_") {
		return s.invalid(400, "resource_missing", "No such payment_intent: "+intent)
	}
	payment := cmp.Or(c.query("payment_intent"), c.query("charge"))
	refunds := c.Find("refund", payment)
	if other := strings.NewReplacer("pi_", "ch_", "ch_", "pi_").Replace(payment); other != payment { // pi_7 has the charge ch_7
		refunds = append(refunds, c.Find("refund", other)...)
	}
	slices.SortFunc(refunds, func(a, b Effect) int { return cmp.Compare(b.ID, a.ID) })
	all := each(refunds, s.show)
	after := slices.IndexFunc(all, func(refund any) bool { return text(refund, "id") == c.query("starting_after") })
	return ok(s.listOf(page(all[after+1:], c.query("limit"), 10)))
}

func (stripe) ByHand(r HandRefund) Effect {
	fields := Object{"amount": r.minor(), "currency": strings.ToLower(r.Currency)}
	if strings.HasPrefix(r.Payment, "pi_") {
		fields["payment_intent"] = r.Payment
	}
	return r.with(fields)
}

func (s stripe) Webhook(e Effect, before State, to Endpoint, now time.Time) (http.Header, []byte, error) {
	event := e.State.in("refund.updated", "refund.updated", "refund.failed")
	if before == "" {
		event = "refund.created"
	}
	body, err := json.Marshal(Object{"id": fmt.Sprintf("evt_lab%08d%s", e.ID, e.State), "object": "event", "type": event,
		"created": now.Unix(), "livemode": true, "data": Object{"object": s.show(e)}})
	signature := sign([]byte(to.Secret), fmt.Sprintf("%d.%s", now.Unix(), body))
	return http.Header{"Stripe-Signature": {fmt.Sprintf("t=%d,v1=%x", now.Unix(), signature)}}, body, err
}
