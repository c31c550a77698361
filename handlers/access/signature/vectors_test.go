package signature

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// vector is a delivery that its vendor's own code signs, or takes.
type vector struct {
	name    string
	options SchemeOptions
	secret  string
	headers string // "Name: value", one a line
	query   string
	body    string
	at      int64 // Unix seconds; 0 for schemes that sign no time, or none that counts
}

const square = `{"merchant_id":"MLEFBHHSJGVHD","type":"webhooks.test_notification","event_id":"ac3ac95b-f97d-458c-a6e6-18981597e05f","created_at":"2022-07-13T20:30:59.037339943Z","data":{"type":"webhooks","id":"bc368e64-01aa-407e-b46e-3231809b1129"}}`

const stripe = `{
  "id": "evt_123",
  "object": "event",
  "account": "acct_123",
  "api_version": "2017-05-25",
  "created": 1533204620,
  "data": {
    "object": {
      "id": "cus_123",
      "object": "customer",
      "created": 123456789,
      "email": "test@stripe.com",
      "livemode": false,
      "metadata": {}
    }
  },
  "livemode": false,
  "pending_webhooks": 1,
  "request": {
    "id": "req_123",
    "idempotency_key": "idempotency-key-123"
  },
  "type": "customer.created"
}
`

const paddle = `{"data":{"id":"pri_01hsdn96k2hxjzsq5yerecdj9j","name":null,"status":"active","quantity":{"maximum":999999,"minimum":1},"tax_mode":"account_setting","product_id":"pro_01hsdn8qp7yydry3x1yeg6a9rv","unit_price":{"amount":"1000","currency_code":"USD"},"custom_data":null,"description":"testing","import_meta":null,"trial_period":null,"billing_cycle":{"interval":"month","frequency":1},"unit_price_overrides":[]},"event_id":"evt_01hsdn97563968dy0szkmgjwh3","event_type":"price.created","occurred_at":"2024-03-20T10:07:35.590857Z","notification_id":"ntf_01hsdn977e920kbgzt6r6c9rqc"}`

const adyenItem = `{"NotificationRequestItem":{"pspReference":"pspReference","originalReference":"originalReference","merchantAccountCode":"merchantAccount","merchantReference":"reference","amount":{"currency":"EUR","value":1000},"eventCode":"EVENT","success":"true","additionalData":{"hmacSignature":"ipnxGCaUZ4l8TUW75a71/ghd2Fe5ffvX0pV4TLTntIc="}}}`

const zettle = `{"organizationUuid":"d3f03ffa-4a18-4282-bbfa-efd5f642ffb7","eventName":"PurchaseCreated","messageId":"2895af2a-faba-5f51-a1cd-f7dd79ee0866","payload":"{\"purchaseUuid\":\"7cdf4ae2-a110-11eb-a7f9-24cfef8c2970\",\"amount\":35300,\"products\":[{\"name\":\"Caf\u00e9 12\\\" \"}]}","timestamp":"2021-04-19T13:09:40.812Z"}`

var vectors = []vector{
	// standard-webhooks/standard-webhooks, its Python and JavaScript tests.
	{name: "standard-webhooks", secret: "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", at: 1614265330, body: `{"test": 2432232314}`,
		headers: "webhook-id: msg_p5jXN8AQM9LWM0D4loKWxJek\nwebhook-timestamp: 1614265330\nwebhook-signature: v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="},
	{name: "standard-webhooks as Svix names it", options: SchemeOptions{Scheme: "standard-webhooks"}, secret: "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", at: 1614265330, body: `{"test": 2432232314}`,
		headers: "svix-id: msg_p5jXN8AQM9LWM0D4loKWxJek\nsvix-timestamp: 1614265330\nsvix-signature: v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="},
	// Taken by webhooks.validate of @shopify/shopify-api 13.1.0.
	{name: "shopify", secret: "shpss_0123456789abcdef0123456789abcdef", body: `{"id":820982911946154508,"total_price":"5.00","name":"Café ☕"}`,
		headers: "X-Shopify-Hmac-Sha256: Sb8OmRGw7Nl6xV8Xz7eaXUBgXo6AGVKJetgv6S9FbUs="},
	// Base64 of the HMAC that openssl makes, as generate_signature in woocommerce/woocommerce class-wc-webhook.php.
	{name: "woocommerce", secret: "a-secret-of-the-webhook", body: `{"id":727,"total":"29.35"}`,
		headers: "X-WC-Webhook-Signature: 8HniZvw3KL7NeoXIuw+8DrVOBHJV1Etk7Tfa2C+T2pI="},
	// square/square-nodejs-sdk tests/integration/webhooks.test.ts
	{name: "square", options: SchemeOptions{WebhookURL: "https://webhook.site/679a4f3a-dcfa-49ee-bac5-9d0edad886b9"}, secret: "Ibxx_5AKakO-3qeNVR61Dw", body: square,
		headers: "x-square-hmacsha256-signature: GF4YkrJgGBDZ9NIYbNXBnMzqb2HoL4RW/S6vkZ9/2N4="},
	// stripe/stripe-dotnet src/StripeTests/Services/Events/EventUtilityTest.cs
	{name: "stripe", secret: "webhook_secret", at: 1533204620, body: stripe,
		headers: "Stripe-Signature: t=1533204620,v1=2220f87ef101a04665f11cdf770523143f875572008577fa0f20882ddb9cc3c7,v0=63f3a72374a733066c4be69ed7f8e5ac85c22c9f0a6a612ab9a025a9e4ee7eef"},
	// PaddleHQ/paddle-go-sdk webhook_verifier_test.go; the first h1 is that of another key.
	{name: "paddle", secret: "pdl_ntfset_01hsdn8d43dt7mezr1ef2jtbaw_hKkRiCGyyRhbFwIUuqiTBgI7gnWoV0Gr", at: 1710929255, body: paddle,
		headers: "Paddle-Signature: ts=1710929255;h1=" + strings.Repeat("ab", 32) + ";h1=6c05ef8fa83c44d751be6d259ec955ce5638e2c54095bf128e408e2fce1589c8"},
	// Taken by WebhookSignatureValidator of mercadopago 3.6.1, with the values of its src/utils/webhook/webhook.spec.ts.
	{name: "mercadopago", secret: "your_secret_key_here", at: 1742505638, query: "data.id=ORD01JQ4S4KY8HWQ6NA5PXB65B3D3&type=order", body: `{"data":{"id":"ORD01JQ4S4KY8HWQ6NA5PXB65B3D3"}}`,
		headers: "x-request-id: 2066ca19-c6f1-498a-be75-1923005edd06\nx-signature: ts=1742505638683,v1=fb15ae6472eb449173c556793205d77787d58f384d183bb5bc3b724c27bd103c"},
	{name: "mercadopago with small letters signed", options: SchemeOptions{Scheme: "mercadopago"}, secret: "your_secret_key_here", at: 1742505638, query: "data.id=ORD01JQ4S4KY8HWQ6NA5PXB65B3D3",
		headers: "x-request-id: 2066ca19-c6f1-498a-be75-1923005edd06\nx-signature: ts=1742505638683,v1=633f91233312dd391ec75fa0bea539cfc2d6c4918873305b84a96cc1c58db71c"},
	// Adyen/adyen-node-api-library src/__tests__/hmacValidator.spec.ts
	{name: "adyen", secret: "DFB1EB5485895CFA84146406857104ABB4CBCABDC8AAF103A624C8F6A3EAAB00", body: `{"live":"false","notificationItems":[` + adyenItem + `]}`},
	// Signed by the lines of Python in iZettle/api-documentation pusher-api/user-guides/create-subscriptions.md.
	{name: "zettle", secret: "zLzClQLQN8yfH8aEjONeXzgJRAHR0zpD7RonFCpizujCUCectBlln0vFArTbLPYa", body: zettle,
		headers: "X-iZettle-Signature: 28e34d069d557ea2c994b801faa24e5119e4a309e19c38541d5a017a2495be29"},
	// Signed by Python's hmac: Loyverse publishes no code.
	{name: "loyverse", secret: "0123456789abcdef-client", body: `{"merchant_id":"m","type":"receipts.update","receipts":[]}`,
		headers: "X-Loyverse-Signature: c880e37ad4363525671ffbfdc40b0a88d162944f"},
	{name: "loyverse in base64", options: SchemeOptions{Scheme: "loyverse"}, secret: "0123456789abcdef-client", body: `{"merchant_id":"m","type":"receipts.update","receipts":[]}`,
		headers: "X-Loyverse-Signature: yIDjetQ2NSVnH/v9xAsKiNFilE8="},
	// docs.github.com/en/webhooks/using-webhooks/validating-webhook-deliveries
	{name: "hmac", options: SchemeOptions{Header: "X-Hub-Signature-256", Hash: "sha256", Encoding: "hex"}, secret: "It's a Secret to Everybody", body: "Hello, World!",
		headers: "X-Hub-Signature-256: sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17"},
	{name: "token", options: SchemeOptions{Header: "X-Api-Key"}, secret: "a-token-of-n8n", headers: "X-Api-Key: a-token-of-n8n"},
	{name: "token as a bearer", options: SchemeOptions{Scheme: "token"}, secret: "a-token-of-n8n", headers: "Authorization: Bearer a-token-of-n8n"},
}

// request is the delivery as it comes in.
func (c vector) request(t testing.TB) Request {
	t.Helper()
	query, err := url.ParseQuery(c.query)
	if err != nil {
		t.Fatal(err)
	}
	r := Request{Header: http.Header{}, Query: query, Body: []byte(c.body), Now: time.Unix(c.at, 0), Window: 5 * time.Minute}
	for line := range strings.Lines(c.headers) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		r.Header.Add(name, value)
	}
	return r
}

// verifier has some secrets in force. The published ones of tests are shorter than those that a file may hold.
func (c vector) verifier(t testing.TB, secrets ...string) *Verifier {
	t.Helper()
	if c.options.Scheme == "" {
		c.options.Scheme = c.name
	}
	path := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(path, []byte(fileSecret(c.options.Scheme)), 0o600); err != nil {
		t.Fatal(err)
	}
	v, err := OpenScheme(c.options, "shop", path)
	if err != nil {
		t.Fatal(err)
	}
	var keys [][]byte
	for _, secret := range secrets {
		key := []byte(secret)
		if c.options.Scheme == "standard-webhooks" || c.options.Scheme == "adyen" {
			if key, err = v.scheme.form.key(1, secret); err != nil {
				t.Fatal(err)
			}
		}
		keys = append(keys, key)
	}
	v.ring.secrets.Store(&keys)
	return v
}

// fileSecret is one that the scheme's file may hold.
func fileSecret(scheme string) string {
	switch scheme {
	case "adyen":
		return strings.Repeat("0f", 32)
	case "standard-webhooks":
		return oldSecret
	}
	return "whsec_" + strings.Repeat("x", 32)
}

// Each scheme takes what its vendor signs, under any of several secrets, and nothing else.
func TestVectors(t *testing.T) {
	for _, c := range vectors {
		other := fileSecret(c.verifier(t).scheme.name)
		if err := c.verifier(t, other, c.secret).Verify(c.request(t)); err != nil {
			t.Errorf("%s: %v", c.name, err)
		}
		if err := c.verifier(t, other).Verify(c.request(t)); err == nil {
			t.Errorf("%s: taken under another secret", c.name)
		} else if strings.Contains(err.Error(), other) {
			t.Errorf("%s: the error tells the secret: %v", c.name, err)
		}
		longer := c.request(t)
		longer.Body = append(longer.Body, 'x')
		if signsBody := !strings.HasPrefix(c.name, "mercadopago") && !strings.HasPrefix(c.name, "token"); (c.verifier(t, c.secret).Verify(longer) != nil) != signsBody {
			t.Errorf("%s: taken with a longer body, or not: %t", c.name, signsBody)
		}
		for name := range c.request(t).Header {
			for what, values := range map[string][]string{"no": nil, "an empty": {""}, "a wrong": {"v1,AAAA"}, "a second": {c.request(t).Header.Get(name), "x"}} {
				r := c.request(t)
				r.Header[name] = values
				if err := c.verifier(t, c.secret).Verify(r); err == nil && (name != "X-Request-Id" || what != "a second") {
					t.Errorf("%s: taken with %s %s", c.name, what, name)
				}
			}
		}
	}
}
