package world

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"comanda/store/lab/testrun"
)

// sample is a refund at a gateway. KEY stands for its key, and its amount is 500.
type sample struct {
	path, headers, body string
	longestKey          int
	reused, refunded    string // parts of the answers
}

const shopifyPath = "/admin/api/2026-10/graphql.json"

var samples = map[string]sample{
	"stripe": {"/v1/refunds", "Authorization=Bearer good,Idempotency-Key=KEY", "payment_intent=pi_7&amount=500", 255, "idempotency_error", "charge_already_refunded"},
	"square": {"/v2/refunds", "Authorization=Bearer good", `{"idempotency_key":"KEY","payment_id":"7","amount_money":{"amount":500,"currency":"USD"}}`,
		45, "IDEMPOTENCY_KEY_REUSED", "REFUND_AMOUNT_INVALID"},
	"mercadopago": {"/v1/payments/7/refunds", "Authorization=Bearer good,X-Idempotency-Key=KEY", `{"amount":500}`, 0, "idempotency_key_already_used", "2063"},
	"paypal": {"/v2/payments/captures/7/refund", "Authorization=Bearer lab-until-99999999999999,PayPal-Request-Id=KEY,Prefer=return=representation",
		`{"amount":{"value":"500","currency_code":"USD"}}`, 38, `"value":"500"`, "CAPTURE_FULLY_REFUNDED"},
	"adyen": {"/checkout/v71/payments/7/refunds", "X-API-Key=good,Idempotency-Key=KEY", `{"merchantAccount":"M","amount":{"value":500,"currency":"EUR"}}`,
		64, `"value":500`, "received"},
	"shopify": {shopifyPath, "X-Shopify-Access-Token=good", `{"variables":{"o":"gid://shopify/Order/7"},"query":"mutation($o: ID!) { refundCreate(input: {orderId: $o, ` +
		`transactions: [{orderId: $o, parentId: \"gid://shopify/OrderTransaction/7\", gateway: \"g\", kind: REFUND, amount: 500}]}) ` +
		`@idempotent(key: \"KEY\") { refund { id } userErrors { message } } }"}`, 0, "different operation parameters", "greater than"},
	"woocommerce": {"/wp-json/wc/v3/orders/7/refunds", "Authorization=Basic Y2s6Y3M=", `{"amount":"500"}`, 0, "", "Invalid refund amount"},
}

func openAs(t *testing.T, name string, o Options) *stage {
	o.As.Name, o.As.OwnKeyTTL = name, true
	return open(t, o)
}

// send posts a sample with pairs of texts replaced, and wants a part in "STATUS BODY".
func (s *stage) send(q sample, part string, replaced ...string) string {
	s.t.Helper()
	fill := strings.NewReplacer(replaced...).Replace
	r, out := httptest.NewRequest(http.MethodPost, q.path, strings.NewReader(fill(q.body))), httptest.NewRecorder()
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if strings.HasPrefix(q.body, "{") {
		r.Header.Set("Content-Type", "application/json")
	}
	for header := range strings.SplitSeq(fill(q.headers), ",") {
		name, value, _ := strings.Cut(header, "=")
		r.Header.Set(name, value)
	}
	s.w.Handler().ServeHTTP(out, r)
	got := fmt.Sprint(out.Code, " ", out.Body)
	if !strings.Contains(got, part) {
		s.t.Errorf("%s with %q: %s, want %s", q.path, replaced, got, part)
	}
	return got
}

// wantMade moves pending refunds on, and counts the effects.
func (s *stage) wantMade(want int) {
	s.t.Helper()
	s.want("POST", "/settle", "", "", 200, "moved")
	if _, list, _, _ := s.do("GET", "/effects", "", ""); strings.Count(list, `"effect_key"`) != want {
		s.t.Errorf("want %d effects, found %s", want, list)
	}
}

// movedClock is a time that a test moves.
func movedClock() (now func() time.Time, pass func(time.Duration)) {
	var passed atomic.Int64
	return func() time.Time { return time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC).Add(time.Duration(passed.Load())) }, func(d time.Duration) { passed.Add(int64(d)) }
}

// Only a key that is still known keeps a gateway from refunding a payment again.
func TestSecondRefundIsMade(t *testing.T) {
	for name, q := range samples {
		t.Run(name, func(t *testing.T) {
			now, pass := movedClock()
			s := openAs(t, name, Options{Now: now})
			if first := s.send(q, ""); q.reused != "" {
				pass(23 * time.Hour)
				s.send(q, first)
				s.send(q, q.reused, "500", "600")
			}
			s.wantMade(1)
			s.send(q, "", "KEY", strings.Repeat("k", max(q.longestKey, 1)))
			s.wantMade(2)
			pass(45 * 24 * time.Hour)
			s.send(q, "")
			s.wantMade(3)
		})
	}
}

func TestGatewaysRefuse(t *testing.T) {
	for name, q := range samples {
		t.Run(name, func(t *testing.T) {
			s := openAs(t, name, Options{Faults: []string{"refund:already-refunded"}})
			s.send(q, q.refunded, "KEY", "first")
			s.send(q, "401 ", "good", "wrong", "lab-until-", "", "Basic", "Bearer")
			s.send(q, "", "500", "-500")
			s.send(sample{path: q.path, headers: q.headers + ",Content-Type=text/plain", body: q.body}, "400 ")
			if q.longestKey > 0 {
				s.send(q, "", "KEY", strings.Repeat("k", q.longestKey+1))
			}
			s.wantMade(0)
		})
	}
}

// A fault makes or withholds an effect at every gateway as it does in the world's own format.
func TestEveryFaultAtGateways(t *testing.T) {
	testrun.Long(t, "every fault at every gateway")
	for name, q := range samples {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, made := openAs(t, name, Options{}), 0
			s.w.Release() // nothing hangs
			if _, err := s.w.db.Exec(`PRAGMA synchronous = OFF`); err != nil {
				t.Fatal(err)
			}
			for _, fault := range Kinds() {
				if strings.HasSuffix(fault, "reset") { // needs a connection: the proof has it
					continue
				}
				s.want("PUT", "/faults", "", `{"faults":["refund:`+fault+`"]}`, 200, fault)
				s.send(q, "", "KEY", fault)
				if performs[fault] || fault == "pending-then-done" {
					made++
				}
				s.wantMade(made)
			}
		})
	}
}

func TestReplayOfPendingRefund(t *testing.T) {
	for name, answers := range map[string][2]string{"stripe": {"pending", "pending"}, "paypal": {"PENDING", "COMPLETED"}, "mercadopago": {"400 ", "400 "}} {
		s := openAs(t, name, Options{Faults: []string{"refund:pending-then-done"}})
		s.send(samples[name], answers[0])
		s.wantMade(1)
		s.send(samples[name], answers[1])
	}
}

func TestTokensExpire(t *testing.T) {
	for name, grant := range map[string]sample{
		"paypal":  {path: "/v1/oauth2/token", headers: "Authorization=Basic Y2s6Y3M=", body: "grant_type=client_credentials"},
		"shopify": {path: "/admin/oauth/access_token", body: "grant_type=client_credentials&client_id=a&client_secret=good"},
	} {
		now, pass := movedClock()
		s := openAs(t, name, Options{Now: now, As: As{TokenTTL: time.Minute}})
		s.send(grant, "invalid_", "good", "wrong", "Basic", "Bearer")
		var got struct {
			Token string `json:"access_token"`
		}
		if err := json.Unmarshal([]byte(s.send(grant, `"expires_in":60`)[4:]), &got); err != nil {
			t.Fatal(err)
		}
		for _, part := range []string{`"id"`, "401 "} {
			s.send(samples[name], part, "good", got.Token, "lab-until-99999999999999", got.Token)
			pass(time.Minute)
		}
	}
}

func TestShopifyReadsTheQuery(t *testing.T) {
	s, q := openAs(t, "shopify", Options{}), samples["shopify"]
	s.send(q, "'code' doesn't exist", "{ message }", "{ code }")
	s.send(q, "directive is required", `@idempotent(key: \"KEY\")`, "")
	s.send(q, "not declared", "($o: ID!)", "")
	s.send(q, "end of file", "} } }", "")
	s.send(q, "end of file", "500", strings.Repeat("[", 10_000))
	s.send(q, "parent transaction", "OrderTransaction/7", "OrderTransaction/8")
	s.wantMade(0)
	s.send(q, `"refund":{"n":"gid://shopify/Refund/1"}`, "{ id }", "{ ... on Refund { n: id } }")
}

func TestSquareTakesRecentMovements(t *testing.T) {
	now, _ := movedClock()
	s := openAs(t, "square", Options{Now: now})
	q := sample{path: "/v2/inventory/changes/batch-create", headers: "Authorization=Bearer good", body: `{"idempotency_key":"k","changes":[{"type":"ADJUSTMENT",
		"adjustment":{"catalog_object_id":"A","location_id":"L","from_state":"IN_STOCK","to_state":"SOLD","quantity":"1","occurred_at":"AT"}}]}`}
	for off, part := range map[time.Duration]string{-30 * time.Hour: "INVALID_TIME", time.Minute: "INVALID_TIME", -time.Hour: "200 "} {
		s.send(q, part, "AT", now().Add(off).Format(time.RFC3339))
	}
	s.wantMade(1)
}

// Webhooks come by themselves and in order. A redirect is a refusal: it is not followed, and the webhook is repeated.
func TestWebhookIsRepeated(t *testing.T) {
	t.Parallel()
	var calls atomic.Int64
	came := make(chan string, 8)
	shop := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		came <- r.URL.Path + string(body)
		if calls.Add(1) == 1 {
			http.Redirect(out, r, "/elsewhere", http.StatusTemporaryRedirect)
		}
	}))
	t.Cleanup(shop.Close)
	s := openAs(t, "adyen", Options{Faults: []string{"refund:done-then-failed"}, As: As{SettleAfter: time.Millisecond, WebhookURL: shop.URL + "/news", WebhookSecret: "1ab0"}})
	s.send(samples["adyen"], "received")
	for _, event := range []string{`"REFUND"`, `"REFUND"`, `"REFUND_FAILED"`} {
		if got := <-came; !strings.HasPrefix(got, "/news") || !strings.Contains(got, event) {
			t.Fatalf("want %s, found %s", event, got)
		}
	}
	s.wantMade(0)
}

// These worlds have no refund, so none would send anything if it did open.
func TestWrongGatewaySettings(t *testing.T) {
	shop := httptest.NewServer(http.NotFoundHandler())
	defer shop.Close()
	for part, o := range map[string]Options{
		"take one of stripe": {As: As{Name: "till"}},
		"with --as":          {Faults: []string{"refund:already-refunded"}},
		"sends no webhooks":  {As: As{Name: "paypal", WebhookURL: shop.URL, WebhookSecret: "s"}},
		"give both":          {As: As{Name: "stripe", WebhookURL: shop.URL}},
		"hexadecimal":        {As: As{Name: "adyen", WebhookURL: shop.URL, WebhookSecret: "s"}},
		"loopback address":   {As: As{Name: "stripe", WebhookURL: strings.Replace(shop.URL, "127.0.0.1", "localhost", 1), WebhookSecret: "s"}},
	} {
		o.DB = filepath.Join(t.TempDir(), "world.db")
		if _, err := Open(t.Context(), o); err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("%+v: %v, want %q", o.As, err, part)
		}
	}
}

func TestWooCommerceRecordsARefundBeforeItsBankAnswers(t *testing.T) {
	s := openAs(t, "woocommerce", Options{Faults: []string{"refund:slow-bank"}})
	s.send(samples["woocommerce"], "504")
	for i, paid := range []bool{false, false, false, true} {
		r, out := httptest.NewRequest(http.MethodGet, samples["woocommerce"].path, nil), httptest.NewRecorder()
		r.SetBasicAuth("ck", "cs")
		s.w.Handler().ServeHTTP(out, r)
		if !strings.Contains(out.Body.String(), fmt.Sprint(`"refunded_payment":`, paid)) {
			t.Errorf("read %d: %s", i+1, out.Body)
		}
	}
}

func TestClosedShopMakesNothing(t *testing.T) {
	for fault, answer := range map[string]string{"frozen": `402 {"errors":"Unavailable Shop"}`, "locked": "423 "} {
		s := openAs(t, "shopify", Options{})
		if err := s.w.plan.set([]string{"all:" + fault + ":*"}); err != nil {
			t.Fatal(err)
		}
		s.send(samples["shopify"], answer)
		s.send(sample{path: shopifyPath, headers: "X-Shopify-Access-Token=good", body: `{"query":"{ shop { id } }"}`}, answer)
		s.wantMade(0)
	}
}
