package fakestripe

import (
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"
)

const mug = "mode=payment&line_items[0][quantity]=2&line_items[0][price_data][unit_amount]=400" +
	"&line_items[0][price_data][currency]=jpy&line_items[0][price_data][product_data][name]=Mug"

// ask requires a status and a part of the body. It returns the first id in that body.
func ask(t *testing.T, a *Account, request, form, key string, status int, part string) (id string) {
	t.Helper()
	method, path, _ := strings.Cut(request, " ")
	r, w := httptest.NewRequest(method, path, strings.NewReader(form)), httptest.NewRecorder()
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Idempotency-Key", key)
	a.ServeHTTP(w, r)
	if w.Code != status || !strings.Contains(w.Body.String(), part) {
		t.Errorf("%s with %s: want %d and %s, got %d %s", request, form, status, part, w.Code, w.Body)
	}
	return strings.TrimPrefix(regexp.MustCompile(`"id":"\w+`).FindString(w.Body.String()), `"id":"`)
}

func TestKeysAndSessionsLastADay(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	a := New(Options{Now: func() time.Time { return now }})
	const create = "POST /v1/checkout/sessions"
	ask(t, a, create, strings.Replace(mug, "400", "4.5", 1), "k", 400, "unit_amount")
	first := ask(t, a, create, mug, "k", 200, `"amount_total":800`)
	ask(t, a, create, mug, "k", 200, first)
	ask(t, a, create, mug+"&locale=es", "k", 400, "idempotency_error")
	ask(t, a, "GET /stripe/checkout/"+first, "", "", 200, "<h1>800 JPY</h1>")

	now = now.Add(24 * time.Hour)
	second := ask(t, a, create, mug, "k", 200, `"status":"open"`)
	ask(t, a, "POST /stripe/checkout/"+first+"/pay", "", "", 409, "the session is expired")
	ask(t, a, "GET /v1/checkout/sessions?limit=1&status=expired", "", "", 200, `"id":"`+first)
	ask(t, a, "GET /v1/checkout/sessions?limit=1", "", "", 200, `"has_more":true`)
	ask(t, a, "GET /v1/checkout/sessions?limit=1&starting_after="+second, "", "", 200, `"id":"`+first)
}

func TestWrongSessionsAreRefused(t *testing.T) {
	for form, part := range map[string]string{
		"mode=subscription":                       "only the mode payment",
		"mode=payment":                            "line_items[0][quantity]",
		strings.Replace(mug, "jpy", "yen!", 1):    "currency",
		strings.Replace(mug, "=2", "=9999999", 1): "amount_too_large",
		strings.Replace(mug, "400", "8", 1):       "amount_too_small",
		mug + "&line_items[2][quantity]=1":        "line_items[1][quantity]",
		mug + "&expires_at=1":                     "expires_at",
		mug + "&success_url=javascript:pay()":     "url_invalid",
		strings.Repeat("x", mostBodyBytes+1):      "no form",
	} {
		ask(t, New(Options{}), "POST /v1/checkout/sessions", form, "", 400, part)
	}
}

func TestRefundsStayWithinThePayment(t *testing.T) {
	a := New(Options{})
	payment := "payment_intent=" + ask(t, a, "POST /v1/payment_intents", "amount=500&currency=usd&confirm=true&payment_method=pm_card_visa", "", 200, "succeeded")
	ask(t, a, "POST /v1/refunds", payment+"&amount=200", "", 200, `"amount":200`)
	ask(t, a, "POST /v1/refunds", payment+"&amount=301", "", 400, "amount_too_large")
	ask(t, a, "GET /stripe/books", "", "", 200, `"balance":{"usd":300}`)
	ask(t, a, "POST /v1/refunds", payment, "", 200, `"amount":300`)
	ask(t, a, "POST /v1/refunds", payment, "", 400, "charge_already_refunded")
	ask(t, a, "POST /v1/refunds", "payment_intent=pi_1", "", 404, "resource_missing")
}
