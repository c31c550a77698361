package server

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/handlers/server/httpjson"
	"comanda/handlers/shop/source"
)

// A vendor's delivery is answered 200 whatever is in it; only who has not signed, and too much, is refused.
func TestWhatADeliveryIsAnswered(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("a-secret-of-the-shop\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	signed := func(c *source.Config) { c.Signature, c.SecretFile = "woocommerce", secret }
	r := newRigWithSources(t, shopSource(t, signed))
	post := func(body string, headers ...string) reply {
		t.Helper()
		return r.do("POST", "/webhooks/shop/orders", body, headers...)
	}
	post("webhook_id=7", "Content-Type", "application/x-www-form-urlencoded").wants(200) // WooCommerce's greeting
	post(`{"id":1}`).wants(401)
	post(`{"id":1}`, "X-WC-Webhook-Signature", "AAAA").wants(401)
	r.tokens()
	post(`{"id":1}`, bearer(sendToken)...).wants(401)
	post(strings.Repeat(" ", httpjson.MaxBody+1)).wants(413)
	r.settle()
	if n := r.count(`SELECT count(*) FROM deliveries`); n != 0 {
		t.Errorf("%d deliveries were kept", n)
	}
	open := newRigWithSources(t, shopSource(t))
	for _, body := range []string{"", "no JSON", "[]", "\x00\xff", `{"bad":"order"}`, strings.Repeat("[", 100_000)} {
		open.do("POST", "/webhooks/shop/orders", body).wants(200)
	}
	open.settle()
	if n := open.count(`SELECT count(*) FROM deliveries WHERE state IN ('aside', 'split')`); n != 6 {
		t.Errorf("%d of 6 are set aside\n%s", n, open.outcome())
	}
	open.do("POST", "/webhooks/shop/orders", `{"id":2}`, "X-Forwarded-For", "203.0.113.7").wants(401)
}

// A source without a secret must not have an address that takes unsigned orders.
func TestSourceByListHasNoAddress(t *testing.T) {
	r := newRigWithSources(t, shopSource(t, func(c *source.Config) { c.Signature, c.TokenFile, c.Pull = "shopify", "x", &source.Pull{List: `"x"`} }))
	r.do("POST", "/webhooks/shop/orders", `{"id":1}`).wants(404)
}

// The signature is that of the bytes as they came, the mark included.
func TestSignedDeliveryWithAByteOrderMark(t *testing.T) {
	const key, body = "a-secret-of-the-shop", "\ufeff\ufeff" + `{"id":1}`
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(key), 0o600); err != nil {
		t.Fatal(err)
	}
	r := newRigWithSources(t, shopSource(t, func(c *source.Config) { c.Signature, c.SecretFile = "woocommerce", secret }))
	mac := hmac.New(sha256.New, []byte(key))
	mac.Write([]byte(body))
	signature := base64.StdEncoding.EncodeToString(mac.Sum(nil))
	r.do("POST", "/webhooks/shop/orders", `{"id":1}`, "X-WC-Webhook-Signature", signature).wants(401)
	r.do("POST", "/webhooks/shop/orders", body, "X-WC-Webhook-Signature", signature).wants(200)
	r.settle()
	if r.outcome() != "decided shop/1 | " {
		t.Error(r.outcome())
	}
}
