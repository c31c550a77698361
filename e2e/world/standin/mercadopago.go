package standin

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// mercadoPago follows the reference of the Payments API and the page on Pix refunds. These don't say how a known key is
// treated: its day of life and the 409 are those of the Orders API.
type mercadoPago struct{}

func (mercadoPago) Rules() Rules { return Rules{Name: "mercadopago", KeyTTL: 24 * time.Hour} }

func (mercadoPago) Credential(r *http.Request) string { return bearer(r) }

func (m mercadoPago) Routes() map[string]Route {
	return map[string]Route{
		"POST /v1/payments/{payment}/refunds":     m.refund,
		"GET /v1/payments/{payment}/refunds":      func(c *Call) Answer { return ok(m.refunds(c)) },
		"GET /v1/payments/{payment}/refunds/{id}": func(c *Call) Answer { return refundByID(c, m, c.PathValue("payment"), m.show) },
		"GET /v1/payments/{payment}":              m.payment,
		"POST /v1/orders/{order}/refund":          m.refundOrder,
		"GET /v1/orders/{order}":                  func(c *Call) Answer { return ok(m.order(c, c.Find("refund", paymentOfOrder(c)))) },
		"GET /v1/payments/search":                 fixed(Object{"paging": Object{"total": 0}, "results": []any{}}),
		"GET /v1/payment_methods":                 fixed([]any{Object{"id": "visa", "status": "active"}}),
		"GET /users/me":                           fixed(Object{"id": 1, "nickname": "LAB", "site_id": "MLM"}),
	}
}

func (mercadoPago) error(status Cause, code int, message string) Answer {
	return Answer{Status: int(status), Body: Object{"message": message, "error": strings.ToLower(statusCode(status)), "status": status,
		"cause": []any{Object{"code": code, "description": message}}}}
}

func (m mercadoPago) Refusal(why Cause) Answer {
	switch why {
	case KeyReused:
		return m.error(409, 409, "idempotency_key_already_used")
	case Refunded:
		return m.error(400, 2063, "The action requested is not valid for the current payment state")
	case Declined:
		return m.error(400, 2085, "Invalid value for gateway_operation")
	case NotFound:
		return m.error(404, 2000, "Payment not found")
	}
	return m.error(why, int(why), http.StatusText(int(why)))
}

func (m mercadoPago) refund(c *Call) Answer {
	in, key := c.object(), c.Header.Get("X-Idempotency-Key")
	switch {
	case key == "":
		return m.error(400, 4292, "Header X-Idempotency-Key can't be null")
	case whole(c.PathValue("payment")) < 1:
		return m.Refusal(NotFound)
	case c.PathValue("payment") == tooOld:
		return m.error(404, 2024, "Payment too old to be refunded")
	case in == nil && len(c.Raw) > 0:
		return m.Refusal(http.StatusBadRequest)
	case in["amount"] != nil && !positive(typed[json.Number](in, "amount")):
		return m.error(400, 4041, "amount attribute must be numeric and positive")
	}
	made := c.Make(key, Effect{Kind: "refund", Subject: c.PathValue("payment"), Fields: in})
	switch {
	case made.Refused != 0:
		return m.Refusal(made.Refused)
	case made.State == Pending && c.Header.Get("X-Render-In-Process-Refunds") != "true": // the refund goes on all the same
		return m.error(400, 400, "The refund is in process")
	}
	return created(m.show(made.Effect))
}

// tooOld is a payment that can no longer be refunded.
const tooOld = "1999999999"

// orderTotal is the sum of every order of the Orders API.
const orderTotal = "1000.00"

// paymentOfOrder is PAY7 for the order ORD7.
func paymentOfOrder(c *Call) string { return "PAY" + strings.TrimPrefix(c.PathValue("order"), "ORD") }

// refundOrder takes a part with its payment and amount, and the whole without either.
func (m mercadoPago) refundOrder(c *Call) Answer {
	refusal := func(status int, code string) Answer {
		return Answer{Status: status, Body: Object{"errors": []any{Object{"code": code, "message": strings.ReplaceAll(code, "_", " ")}}}}
	}
	amount, key := orderTotal, c.Header.Get("X-Idempotency-Key")
	if parts := typed[[]any](c.object(), "transactions"); len(parts) > 0 {
		amount = typed[string](parts[0], "amount")
		if text(parts[0], "id") != paymentOfOrder(c) {
			return refusal(404, "transaction_not_found")
		} else if !positive(amount) || amount == orderTotal {
			return refusal(400, "property_value")
		}
	}
	if key == "" {
		return refusal(400, "empty_required_header")
	}
	switch made := c.Make(key, Effect{Kind: "refund", Subject: paymentOfOrder(c), Fields: Object{"amount": amount}}); made.Refused {
	case 0:
		return created(m.order(c, []Effect{made.Effect}))
	case Refunded:
		return refusal(409, "order_already_refunded")
	default:
		return m.Refusal(made.Refused)
	}
}

// order names no currency, as some of the vendor's do.
func (mercadoPago) order(c *Call, refunds []Effect) Object {
	show := func(e Effect) Object {
		return Object{"id": fmt.Sprintf("REF%08d", e.ID), "transaction_id": e.Subject, "amount": text(e.Fields, "amount"), "status": e.State.in("processing", "processed", "failed")}
	}
	return Object{"id": c.PathValue("order"), "status": "processed", "total_amount": orderTotal, "country_code": "MEX", "created_date": stamp(c.Now),
		"transactions": Object{"payments": []any{Object{"id": paymentOfOrder(c), "status": "processed", "amount": orderTotal}}, "refunds": each(refunds, show)}}
}

func (mercadoPago) ByHand(r HandRefund) Effect {
	return r.with(Object{"amount": json.Number(r.Amount)})
}

// show is a refund. It has nothing by which its sender could recognise it.
func (mercadoPago) show(e Effect) Object {
	return Object{"id": 1_000_000_000 + e.ID, "payment_id": whole(e.Subject), "amount": e.Fields["amount"], "metadata": Object{},
		"date_created": stamp(e.At), "refund_mode": "standard", "status": e.State.in("in_process", "approved", "rejected")}
}

func (m mercadoPago) refunds(c *Call) []any {
	return each(c.Find("refund", c.PathValue("payment")), m.show)
}

func (m mercadoPago) payment(c *Call) Answer {
	return ok(Object{"id": whole(c.PathValue("payment")), "status": "approved", "transaction_amount": 100, "currency_id": c.Currency,
		"date_created": stamp(c.Now), "date_approved": stamp(c.Now), "refunds": m.refunds(c)})
}
