package standin

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// square follows square/connect-api-specification. Square does not publish how long it keeps keys: the day is a guess.
type square struct{}

func (square) Rules() Rules {
	return Rules{Name: "square", KeyTTL: 24 * time.Hour, StartsPending: true}
}

func (square) Credential(r *http.Request) string { return bearer(r) }

func (s square) Routes() map[string]Route {
	location := func(id string) Object { return Object{"id": id, "name": "Lab", "status": "ACTIVE"} }
	return map[string]Route{
		"POST /v2/refunds":       s.refund,
		"GET /v2/refunds":        s.list,
		"GET /v2/refunds/{id}":   s.one,
		"GET /v2/payments":       fixed(Object{}),
		"GET /v2/disputes":       fixed(Object{}),
		"GET /v2/payments/{id}":  s.payment,
		"GET /v2/orders/{id}":    s.order,
		"GET /v2/locations":      fixed(Object{"locations": []any{location("LAB")}}),
		"GET /v2/locations/{id}": func(c *Call) Answer { return ok(Object{"location": location(c.PathValue("id"))}) },

		"POST /v2/inventory/changes/batch-create":   s.adjust,
		"POST /v2/inventory/changes/batch-retrieve": s.changes,
		"POST /v2/inventory/counts/batch-retrieve":  fixed(Object{}),
		"POST /v2/catalog/search":                   s.searchCatalog,
	}
}

func (square) error(status int, category, code, detail string) Answer {
	return Answer{Status: status, Body: Object{"errors": []any{Object{"category": category, "code": code, "detail": detail}}}}
}

func (s square) invalid(code, detail string) Answer {
	return s.error(400, "INVALID_REQUEST_ERROR", code, detail)
}

func (s square) Refusal(why Cause) Answer {
	switch why {
	case KeyReused:
		return s.invalid("IDEMPOTENCY_KEY_REUSED", "The key was used with other parameters.")
	case Refunded:
		return s.error(400, "REFUND_ERROR", "REFUND_AMOUNT_INVALID", "The amount is more than is left to refund.")
	case Declined:
		return s.error(402, "REFUND_ERROR", "REFUND_DECLINED", "The card's issuer declined.")
	case Throttled:
		return s.error(429, "RATE_LIMIT_ERROR", "RATE_LIMITED", "Too many requests.")
	}
	categories := map[Cause]string{Unauthorized: "AUTHENTICATION_ERROR", http.StatusForbidden: "AUTHENTICATION_ERROR", Broken: "API_ERROR"}
	return s.error(int(why), cmp.Or(categories[why], "INVALID_REQUEST_ERROR"), statusCode(why), http.StatusText(int(why)))
}

func (s square) refund(c *Call) Answer {
	in := c.object()
	key, payment := typed[string](in, "idempotency_key"), typed[string](in, "payment_id")
	switch {
	case in == nil:
		return s.invalid("EXPECTED_JSON_BODY", "The body must be JSON.")
	case key == "" || payment == "":
		return s.invalid("MISSING_REQUIRED_PARAMETER", "idempotency_key and payment_id must be set.")
	case len(key) > 45 || len(text(in, "reason")) > 192:
		return s.invalid("VALUE_TOO_LONG", "idempotency_key has at most 45 characters, reason 192.")
	case whole(typed[json.Number](in, "amount_money", "amount")) < 1:
		return s.invalid("EXPECTED_INTEGER", "amount_money.amount must be a positive integer.")
	case !currencyCode.MatchString(text(in, "amount_money", "currency")):
		return s.invalid("INVALID_ENUM_VALUE", "amount_money.currency is no currency.")
	}
	made := c.Make(key, Effect{Kind: "refund", Subject: payment, Fields: in})
	if made.Refused != 0 {
		return s.Refusal(made.Refused)
	}
	return ok(Object{"refund": s.show(made.Effect)})
}

func (square) ByHand(r HandRefund) Effect {
	return r.with(Object{"amount_money": Object{"amount": r.minor(), "currency": r.Currency}, "reason": "Returned goods"})
}

func (square) show(e Effect) Object {
	return Object{"id": fmt.Sprintf("%s_lab%08d", e.Subject, e.ID), "status": e.State.in("PENDING", "COMPLETED", "FAILED"), "payment_id": e.Subject,
		"amount_money": e.Fields["amount_money"], "reason": e.Fields["reason"], "location_id": "LAB", "created_at": stamp(e.At)}
}

func (s square) one(c *Call) Answer {
	a := refundByID(c, s, "", s.show)
	if a.Status == http.StatusOK {
		a.Body = Object{"refund": a.Body}
	}
	return a
}

// since drops the effects from before a time, if one is given.
func since(effects []Effect, begin string) []Effect {
	t, _ := time.Parse(time.RFC3339, begin)
	return slices.DeleteFunc(effects, func(e Effect) bool { return e.At.Before(t) })
}

// pageOf is one page of a list. Square leaves an empty list out.
func (square) pageOf(name string, all []any, cursor, limit string) Answer {
	skipped := int(min(max(whole(cursor), 0), int64(len(all))))
	shown, more := page(all[skipped:], limit, 100)
	o := Object{}
	if len(shown) > 0 {
		o[name] = shown
	}
	if more {
		o["cursor"] = fmt.Sprint(skipped + len(shown))
	}
	return ok(o)
}

// list has the refunds of all payments: Square has no filter for one.
func (s square) list(c *Call) Answer {
	all := each(since(c.Find("refund", ""), c.query("begin_time")), s.show)
	if c.query("sort_order") != "ASC" {
		slices.Reverse(all)
	}
	return s.pageOf("refunds", all, c.query("cursor"), c.query("limit"))
}

func (s square) payment(c *Call) Answer {
	o := Object{"id": c.PathValue("id"), "status": "COMPLETED"}
	for _, e := range c.Find("refund", c.PathValue("id")) {
		o["refund_ids"] = append(typed[[]any](o, "refund_ids"), s.show(e)["id"])
	}
	return ok(Object{"payment": o})
}

func (square) order(c *Call) Answer {
	return ok(Object{"order": Object{"id": c.PathValue("id"), "location_id": "LAB", "state": "COMPLETED", "created_at": stamp(c.Now),
		"line_items": []any{Object{"item_type": "ITEM", "catalog_object_id": "DEMO-1", "quantity": "1"}}}})
}

func (s square) Webhook(e Effect, before State, to Endpoint, now time.Time) (http.Header, []byte, error) {
	event, refund := "refund.updated", s.show(e)
	if before == "" {
		event = "refund.created"
	}
	body, err := json.Marshal(Object{"merchant_id": "LAB", "type": event, "event_id": fmt.Sprintf("lab-%d-%s", e.ID, e.State),
		"created_at": stamp(now), "data": Object{"type": "refund", "id": refund["id"], "object": Object{"refund": refund}}})
	signature := base64.StdEncoding.EncodeToString(sign([]byte(to.Secret), to.URL+string(body)))
	return http.Header{"X-Square-Hmacsha256-Signature": {signature}}, body, err
}
