package standin

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// payPal follows payments_payment_v2.json of paypal/paypal-rest-api-specifications, and the page on idempotency, which
// promises the newest state of the first request and names no check of the body. The key's length is second-hand.
type payPal struct{}

func (payPal) Rules() Rules {
	return Rules{Name: "paypal", KeyTTL: 45 * 24 * time.Hour, IgnoresBody: true, ReplaysNewest: true,
		TokenRoute: "POST /v1/oauth2/token", TokenTTL: 9 * time.Hour, GrantedOnly: true}
}

func (payPal) Credential(r *http.Request) string { return bearer(r) }

func (p payPal) Routes() map[string]Route {
	return map[string]Route{
		p.Rules().TokenRoute:                     p.token,
		"POST /v2/payments/captures/{id}/refund": p.refund,
		"GET /v2/payments/captures/{id}":         p.capture,
		"GET /v2/checkout/orders/{id}":           p.order,
		"GET /v2/payments/refunds/{id}":          func(c *Call) Answer { return refundByID(c, p, "", p.show) },
		"GET /v1/notifications/webhooks":         fixed(Object{"webhooks": []any{}}),
	}
}

func (payPal) token(c *Call) Answer {
	if _, secret, _ := c.BasicAuth(); !Accepted(secret) {
		return Answer{Status: 401, Body: Object{"error": "invalid_client", "error_description": "Client Authentication failed"}}
	}
	if text(c.form(), "grant_type") != "client_credentials" {
		return Answer{Status: 400, Body: Object{"error": "unsupported_grant_type"}}
	}
	token, seconds := c.Grant()
	return ok(Object{"access_token": token, "token_type": "Bearer", "expires_in": seconds})
}

// error has the kind of an error in name, and its cause in details.
func (payPal) error(status Cause, issue string) Answer {
	names := map[Cause]string{400: "INVALID_REQUEST", 401: "AUTHENTICATION_FAILURE", 403: "NOT_AUTHORIZED", 404: "RESOURCE_NOT_FOUND",
		405: "METHOD_NOT_SUPPORTED", 409: "RESOURCE_CONFLICT", 429: "RATE_LIMIT_REACHED"}
	o := Object{"name": cmp.Or(names[status], statusCode(status)), "message": http.StatusText(int(status)), "debug_id": "lab"}
	if issue != "" {
		o["details"] = []any{Object{"issue": issue, "description": strings.ToLower(strings.ReplaceAll(issue, "_", " "))}}
	}
	return Answer{Status: int(status), Body: o}
}

func (p payPal) Refusal(why Cause) Answer {
	switch why {
	case Refunded:
		return p.error(422, "CAPTURE_FULLY_REFUNDED")
	case Declined:
		return p.error(422, "REFUND_FAILED_INSUFFICIENT_FUNDS")
	}
	return p.error(why, map[Cause]string{NotFound: "INVALID_RESOURCE_ID", InFlight: "PREVIOUS_REQUEST_IN_PROGRESS"}[why])
}

func (p payPal) refund(c *Call) Answer {
	in, key := c.object(), c.Header.Get("PayPal-Request-Id")
	value, currency := text(in, "amount", "value"), text(in, "amount", "currency_code")
	_, decimals, _ := strings.Cut(value, ".")
	switch {
	case in == nil && len(c.Raw) > 0:
		return p.error(400, "MALFORMED_REQUEST_JSON")
	case len(key) > 38 || len(text(in, "custom_id")) > 127 || len(text(in, "invoice_id")) > 127:
		return p.error(400, "INVALID_STRING_LENGTH")
	case in["amount"] == nil: // all that is left
	case !positive(value):
		return p.error(422, "CANNOT_BE_ZERO_OR_NEGATIVE")
	case !currencyCode.MatchString(currency):
		return p.error(422, "INVALID_CURRENCY_CODE")
	case decimals != "" && oneOf(currency, "HUF JPY TWD"):
		return p.error(422, "DECIMALS_NOT_SUPPORTED")
	case len(decimals) > 2:
		return p.error(422, "DECIMAL_PRECISION")
	}
	made := c.Make(key, Effect{Kind: "refund", Subject: c.PathValue("id"), Fields: in})
	if made.Refused != 0 {
		return p.Refusal(made.Refused)
	}
	refund := p.show(made.Effect)
	if c.Header.Get("Prefer") != "return=representation" {
		refund = Object{"id": refund["id"], "status": refund["status"]}
	}
	return created(refund)
}

// orderOf is in front of a capture's id in the id of its order.
const orderOf = "ORDER-"

func (payPal) capture(c *Call) Answer {
	id := c.PathValue("id")
	return ok(Object{"id": id, "status": "COMPLETED", "supplementary_data": Object{"related_ids": Object{"order_id": orderOf + id}}})
}

func (p payPal) order(c *Call) Answer {
	capture, found := strings.CutPrefix(c.PathValue("id"), orderOf)
	if !found || capture == "" {
		return p.Refusal(NotFound)
	}
	payments := Object{"captures": []any{Object{"id": capture, "status": "COMPLETED"}}}
	if refunds := each(c.Find("refund", capture), p.show); len(refunds) > 0 {
		payments["refunds"] = refunds
	}
	return ok(Object{"id": c.PathValue("id"), "status": "COMPLETED", "purchase_units": []any{Object{"payments": payments}}})
}

func (payPal) ByHand(r HandRefund) Effect {
	return r.with(Object{"amount": Object{"value": r.Amount, "currency_code": r.Currency}})
}

func (payPal) show(e Effect) Object {
	o := merged(e.Fields, Object{"id": fmt.Sprintf("LAB%014d", e.ID), "status": e.State.in("PENDING", "COMPLETED", "FAILED"), "create_time": stamp(e.At),
		"links": []any{Object{"rel": "up", "method": "GET", "href": "https://paypal.example/v2/payments/captures/" + e.Subject}}})
	if e.State == Pending {
		o["status_details"] = Object{"reason": "ECHECK"}
	}
	return o
}
