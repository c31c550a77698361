package outbox

import (
	"strings"
	"testing"
)

func TestAddressKeepsNoSecretAndTellsAddressesApart(t *testing.T) {
	seen := map[string]bool{}
	for _, raw := range []string{"https://a.example/in/k8Zq", "https://a.example/in/k8Zq2", "https://b.example/in/k8Zq",
		"https://a.example/in/k8Zq?k8Zq=1", "https://a.example/in/k8Zq?k8Zq=2", "https://a.example/{n}/k8Zq/ñ?x", "https://a.example?k8Zq"} {
		stored := Address("chat", raw)
		if strings.Contains(stored, "k8Zq") || seen[stored] {
			t.Errorf("%s is stored as %s", raw, stored)
		}
		seen[stored] = true
		if Address("chat", withQueryDigest(raw)) != stored || Address("chat", stored) != stored {
			t.Errorf("the rows of %s would not match it after a scrub", raw)
		}
	}
}

func TestRequestURLOpensOnlyWithItsAddress(t *testing.T) {
	const address, filled = "https://a.example/{n}/k8Zq?key=1", "https://a.example/4%2F2/k8Zq"
	stored := EncryptURL(filled, "chat", address)
	if got, _ := decryptURL(stored, address); got != filled || strings.Contains(stored, "k8Zq") {
		t.Errorf("%s opens as %q", stored, got)
	}
	for _, other := range []string{Address("chat", address), "https://a.example/{n}/other?key=1"} {
		if got, err := decryptURL(stored, other); err == nil {
			t.Errorf("%s opens it as %s", other, got)
		}
	}
}

func TestRedactHidesASecretPath(t *testing.T) {
	const chat, flow = "https://mail.example/mail/T01/k8Zq3Vn1Lw7R", "https://n8n.example/webhook/5f0c1d2e-77aa"
	for _, c := range [][4]string{
		{"chat", chat, chat, "https://mail.example/…"},
		{"chat", "https://mail.example/mail", "asked https://mail.example: no /mail here", "asked https://mail.example: no /… here"},
		{"chat", "https://ntfy.example/a(b)'c.?…01", "https://ntfy.example/a(b)'c.?…01", "https://ntfy.example/…?…01"},
		{"chat", "http://[::1]:9/", "http://[::1]:9/", "http://[::1]:9/"},
		{"chat", chat, "404: Cannot POST /mail/T01/k8Zq3Vn1Lw7R.", "404: Cannot POST /…."},
		{"chat", chat, "cut off at /mail/T01/k8Zq…", "cut off at /…"},
		{"chat", chat, "order shop/1001 and/or /other", "order shop/1001 and/or /other"},
		{"chat", "", "no longer configured (" + chat + "): ask", "no longer configured (https://mail.example/…): ask"},
		{"refund", flow, `the webhook "POST 5f0c1d2e-77aa" is unknown`, `the webhook "POST …" is unknown`},
		{"refund.a", "https://n8n.example/webhook/word", "https://n8n.example/webhook/word", "https://n8n.example/…"},
		{"issue_refund", "https://a.example/x/9fK2", "moved to https://b.example/x/9fK2", "moved to https://b.example/…"},
		{"issue_refund", "https://a.example/v1", "see https://docs.example/e/Ab12", "see https://docs.example/e/Ab12"},
	} {
		if got := Redact(c[0], c[1], c[2]); got != c[3] || Redact(c[0], c[1], got) != got {
			t.Errorf("%q: %q, and then %q", c[:3], got, Redact(c[0], c[1], got))
		}
	}
	for _, public := range []string{"https://api.stripe.com/v1/refunds", "https://s.example/admin/api/2025-01/graphql.json?…0a1b2c3d",
		"https://s.example/wp-json/wc/v3/orders/{order}/refunds", "https://a.example/v71/payments/%7Bpayment%7D/refunds", SeveralGateways} {
		if got := Redact("refund.a", public, public); got != public {
			t.Errorf("a vendor's address became %s, which changes old receipts", got)
		}
	}
}
