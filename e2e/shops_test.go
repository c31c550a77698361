package e2e

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/store/lab/testrun"
)

// The three shops whose settings `comanda preset` prints, each with a paid order of the customer 7, whose credit is too small.
// The keys were computed apart from this program, from the shop's name, the effect's key and the payment's id.
var threeShops = []struct {
	name, preset                  string // the preset's comment has the settings
	header, signedBefore, webhook string
	answers                       map[string]string // by method and path
	requests                      []string          // with the headers that are not the same in all
}{{
	name: "Shopify and Stripe", preset: "shopify-tag", header: "X-Shopify-Hmac-SHA256",
	webhook: `{"id":820982911946154508,"financial_status":"paid","processed_at":"NOWZ","customer":{"id":7},"payment_gateway_names":["stripe"],
		"note_attributes":[{"name":"payment","value":"pi_1"}],"line_items":[{"sku":"A","quantity":1}],
		"total_price_set":{"shop_money":{"amount":"1.08","currency_code":"USD"},"presentment_money":{"amount":"19.90","currency_code":"MXN"}}}`,
	answers: map[string]string{"POST /v1/refunds": `{"id":"re_1","status":"succeeded"}`, "POST /admin/oauth/access_token": `{"access_token":"granted"}`,
		"GET /v1/refunds":                      `{"data":[],"has_more":false}`,
		"POST /admin/api/2026-10/graphql.json": `{"data":{"tagsAdd":{"node":{"id":"gid://shopify/Order/820982911946154508"},"userErrors":[]}}}`},
	requests: []string{
		"GET /v1/refunds?limit=100&payment_intent=pi_1\nAuthorization: Bearer a:token\nStripe-Version: 2026-07-29.dahlia",
		`POST /v1/refunds amount=1990&metadata%5Bcomanda%5D=b8b4249e-4404-8e7e-9d2f-7d51523fec60&metadata%5Border%5D=shop%2F820982911946154508&payment_intent=pi_1
Authorization: Bearer a:token
Content-Type: application/x-www-form-urlencoded
Idempotency-Key: b8b4249e-4404-8e7e-9d2f-7d51523fec60
Stripe-Version: 2026-07-29.dahlia`,
		`POST /admin/oauth/access_token client_id=id&client_secret=secret&grant_type=client_credentials
Content-Type: application/x-www-form-urlencoded`,
		`POST /admin/api/2026-10/graphql.json {"query":"mutation($id: ID!, $tags: [String!]!) { tagsAdd(id: $id, tags: $tags) { node { id } userErrors { message } } }","variables":{"id":"gid://shopify/Order/820982911946154508","tags":["refunded-by-comanda"]}}
Content-Type: application/json
Idempotency-Key: SECOND
X-Shopify-Access-Token: granted`},
}, {
	name: "WooCommerce and Mercado Pago", preset: "woocommerce-cancel", header: "X-WC-Webhook-Signature",
	webhook: `{"id":727,"status":"processing","date_paid_gmt":"NOW","date_created_gmt":"NOW","customer_id":7,"total":"19.90","currency":"MXN",
		"payment_method":"woo-mercado-pago-custom","meta_data":[{"key":"_Mercado_Pago_Payment_IDs","value":"1234"}],"line_items":[{"sku":"A","quantity":1}]}`,
	answers: map[string]string{"POST /v1/payments/1234/refunds": `{"id":9,"status":"approved"}`, "PUT /wp-json/wc/v3/orders/727": `{"id":727,"status":"cancelled"}`,
		"GET /v1/payments/1234/refunds": `[]`, "GET /wp-json/wc/v3/orders/727": `{"id":727,"status":"processing","payment_method":"woo-mercado-pago-custom"}`},
	requests: []string{
		"GET /v1/payments/1234/refunds\nAuthorization: Bearer a:token\nX-Render-In-Process-Refunds: true",
		`POST /v1/payments/1234/refunds {"amount":19.90}
Authorization: Bearer a:token
Content-Type: application/json
X-Idempotency-Key: e7de1ba5-5d83-8780-aa8f-c4ac1a00dab1
X-Render-In-Process-Refunds: true`,
		`GET /wp-json/wc/v3/orders/727?_fields=id,status,payment_method
Authorization: Basic YTp0b2tlbg==`,
		`PUT /wp-json/wc/v3/orders/727?_fields=id,status {"status":"cancelled"}
Authorization: Basic YTp0b2tlbg==
Content-Type: application/json
Idempotency-Key: SECOND`},
}, {
	name: "Square alone", preset: "refund/square", header: "X-Square-Hmacsha256-Signature", signedBefore: "https://orders.shop.example/webhooks/shop/orders",
	webhook: `{"event_id":"E1","type":"payment.updated","data":{"object":{"payment":{"id":"P1","order_id":"O1","status":"COMPLETED","source_type":"CARD",
		"created_at":"NOWZ","total_money":{"amount":1990,"currency":"MXN"}}}}}`,
	answers: map[string]string{"GET /v2/orders/O1": `{"order":{"id":"O1","customer_id":"7","tenders":[{}],"total_money":{"amount":1990}}}`,
		"GET /v2/payments/P1": `{"payment":{"id":"P1"}}`, "POST /v2/refunds": `{"refund":{"id":"R1","status":"PENDING"}}`, "GET /v2/refunds/R1": `{"refund":{"id":"R1","status":"COMPLETED"}}`},
	requests: []string{
		"GET /v2/orders/O1\nAuthorization: Bearer a:token\nSquare-Version: 2025-08-20",
		"GET /v2/payments/P1\nAuthorization: Bearer a:token\nSquare-Version: 2025-08-20",
		`POST /v2/refunds {"amount_money":{"amount":1990,"currency":"MXN"},"idempotency_key":"14743399-959b-8a0f-9b67-0de10a5a6303","payment_id":"P1","reason":"comanda 14743399-959b-8a0f-9b67-0de10a5a6303"}
Authorization: Bearer a:token
Content-Type: application/json
Square-Version: 2025-08-20`,
		"GET /v2/refunds/R1\nAuthorization: Bearer a:token\nSquare-Version: 2025-08-20"},
}}

// exampleOfPreset returns the settings that stand indented in the comment of a preset.
func exampleOfPreset(t *testing.T, exe, preset string) (settings string) {
	t.Helper()
	printed := must(exec.CommandContext(t.Context(), exe, "preset", preset).Output())(t)
	for line := range strings.Lines(string(printed)) {
		if setting, indented := strings.CutPrefix(line, "#     "); indented {
			settings += setting
		}
	}
	if settings == "" {
		t.Fatalf("the preset %s shows no settings", preset)
	}
	return settings
}

// A signed webhook goes in, and the requests come out byte for byte. The settings are the printed ones, with our gateway as each url.
func TestThreeShops(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	t.Parallel()
	secret := strings.Repeat("0a", 32)
	for _, shop := range threeShops {
		t.Run(shop.name, func(t *testing.T) {
			var requests []string
			s := withGateway(t, func(r *http.Request, text string) (int, string) {
				var head strings.Builder
				_ = r.Header.WriteSubset(&head, map[string]bool{"Accept": true, "Accept-Encoding": true, "Connection": true, "Content-Length": true, "User-Agent": true})
				if r.URL.Query().Has("updated_at_begin_time") || r.URL.Path == "/v2/disputes" { // the search for missed orders, refunds and disputes, whenever it comes
					return 200, `{}`
				}
				requests = append(requests, strings.TrimSpace(text+"\n"+strings.ReplaceAll(head.String(), "\r", "")))
				return 200, shop.answers[r.Method+" "+r.URL.Path]
			})
			settings := exampleOfPreset(t, s.Exe, shop.preset)
			for _, name := range regexp.MustCompile(`\w+\.(secret|token|client)`).FindAllStringSubmatch(settings, -1) {
				s.write(name[0], map[string]string{"secret": secret, "token": "a:token", "client": "id\nsecret"}[name[1]])
			}
			out, err := exec.Command(s.Exe, "config", "check", s.write("page.toml", settings)).CombinedOutput()
			if err != nil || strings.Contains(string(out), "warning") {
				t.Fatalf("%v: %s", err, out)
			}
			settings = regexp.MustCompile(`(?m)^url .*`).ReplaceAllString(settings, "")
			settings = regexp.MustCompile(`(?m)^(token|client)-file`).ReplaceAllString(settings, "url = 'GATEWAY'\n$0")
			server := s.serveWith("shop = 'centro'\n"+settings, "")
			s.need(exec.Command(s.Exe, "credit", "set", "shop/7", "1.00", "MXN", "--db", s.File).Run())

			body := strings.ReplaceAll(shop.webhook, "NOW", time.Now().UTC().Add(time.Second).Format("2006-01-02T15:04:05"))
			mac := hmac.New(sha256.New, []byte(secret))
			mac.Write([]byte(shop.signedBefore + body))
			r := must(http.NewRequestWithContext(t.Context(), http.MethodPost, server.URL+"/webhooks/shop/orders", strings.NewReader(body)))(t)
			r.Header.Set("Content-Type", "application/json")
			r.Header.Set(shop.header, base64.StdEncoding.EncodeToString(mac.Sum(nil)))
			s.need(must(s.Client.HTTP.Do(r))(t).Body.Close())
			s.become("done" + strings.Repeat(" done", strings.Count(settings, "[[rule]]")))

			second := must(s.Query(t.Context(), `SELECT wire_key FROM outbox WHERE effect_type <> 'issue_refund'`))(t)
			if got, want := strings.Join(requests, "\n\n"), strings.Replace(strings.Join(shop.requests, "\n\n"), "SECOND", second, 1); got != want {
				t.Errorf("the requests were\n%s\n\nwant\n%s", got, want)
			}
		})
	}
}

// The table that the page about targets shows refunds an order in comanda's own format, after it has read the list, and follows the refund.
// Trying it first sends only a lookup.
func TestTableOfThePage(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	s := withGateway(t, func(r *http.Request, _ string) (int, string) {
		if r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, "/refunds") {
			return 200, map[string]string{"": `{"items":[],"more":true}`, "page=2": `{"items":[{"id":7,"cents":100,"currency":"MXN","state":"NO"}]}`}[r.URL.RawQuery]
		}
		return 200, map[string]string{"POST": `{"id":1,"state":"WAIT"}`, "GET": `{"state":"OK"}`}[r.Method]
	})
	s.write("pay.token", "token")
	server := s.serveWith("shop = 'a'\n"+strings.Replace(e2etest.LastBlock(e2etest.ReadText(t, "../handlers/manual/services.md"), "toml"), "https://pay.example", "GATEWAY", 1), "")
	if out, err := exec.Command(s.Exe, "targets", "test", "refund", "--config", filepath.Join(s.Dir, "settings.toml")).CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
	s.got("", "GET /v1/refunds/comanda-test")
	s.need(exec.Command(s.Exe, "credit", "set", "C", "0.00", "MXN", "--db", s.File).Run())
	must(s.Client.Order(t.Context(), server.URL, strings.Replace(harness.OrderBody("E", "O", "C", "5.00", harness.Line{SKU: "A", Quantity: 1}), "{", `{"refs":{"payment":"p"},`, 1)))(t)
	s.become("done")
	s.got("POST", `POST /v1/payments/p/refunds {"cents":500,"currency":"MXN","reference":"`+must(s.Query(t.Context(), `SELECT wire_key FROM outbox`))(t)+`"}`)
	if got := must(s.Query(t.Context(), `SELECT amount || ' ' || state FROM movements WHERE gateway_id = '7'`))(t); got != "1.00 failed" {
		t.Errorf("the refund on the list's second page is booked as %q", got)
	}
}
