package handlers

import (
	"strings"
	"testing"

	"comanda/handlers/manual"
)

// An order that went to the wrong address hears where orders go.
func TestOrdersGoneAstray(t *testing.T) {
	r := newRigWithSources(t, shopSource(t))
	for path, want := range map[string]string{
		"/": "POST /webhooks/orders", "/orders": "POST /webhooks/orders", "/webhooks/orders/": "POST /webhooks/orders", "/webhook": "POST /webhooks/orders",
		"/webhooks/shop": "POST /webhooks/shop/orders", "/webhooks/shop/orders/": "POST /webhooks/shop/orders", "/nothing": "nothing at this address",
	} {
		if a := r.do("POST", path, contractBody, "Content-Type", "application/json"); (a.status != 404 && a.status != 405) || !strings.Contains(a.body, want) {
			t.Errorf("%s: %d %s", path, a.status, a.body)
		}
	}
}

// Each problem has its heading in the manual, in both languages.
func TestProblemsAreExplained(t *testing.T) {
	for _, lang := range []string{"en", "es"} {
		p, found := manual.Find("problems", lang)
		if !found || p.Lang != lang {
			t.Fatalf("no page in %s", lang)
		}
		for name := range titles {
			if !strings.Contains(p.Text, "\n## "+name+"\n") {
				t.Errorf("%s: nothing about %s", lang, name)
			}
		}
		if n := strings.Count(p.Text, "\n## "); n != len(titles) {
			t.Errorf("%s: %d headings for %d problems", lang, n, len(titles))
		}
	}
}
