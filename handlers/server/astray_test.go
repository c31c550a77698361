package server

import (
	"strings"
	"testing"

	"comanda/handlers/manual"
	"comanda/handlers/server/problem"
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

// Each problem is explained where its address leads, in both languages.
func TestProblemsAreExplained(t *testing.T) {
	for _, lang := range []string{"en", "es"} {
		p, _ := manual.Find("orders", lang)
		html, err := p.HTML()
		if err != nil {
			t.Fatal(err)
		}
		_, section, _ := strings.Cut(string(html), `id="error-answers"`)
		for name := range problem.Titles {
			if !strings.Contains(section, "<code>"+name+"</code>") {
				t.Errorf("%s: nothing about %s", lang, name)
			}
		}
	}
}
