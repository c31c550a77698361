package target

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"

	"comanda/store/outbox"
)

func TestLettersAndTheirFaults(t *testing.T) {
	for _, c := range []struct {
		Config
		payload, want string
	}{
		{Config{Send: `{amount, n: .amount_minor, t: .amount_text}`}, `"amount":19.90,"currency":"USD"`, `/ {"amount":19.90,"n":1990,"t":"19.90"}`},
		{Config{Send: `{a: {b: [.key, .order_id]}}`, Encode: "form"}, ``, `/ a%5Bb%5D%5B0%5D=k&a%5Bb%5D%5B1%5D=A%26B`},
		{Config{Path: "/p/{payment}(/v/{variant})"}, `"refs":{"payment":"a/b?c"}`, `/p/a%2Fb%3Fc `},
		{Config{Path: "/p/{payment}(/v/{variant})"}, `"refs":{"variant":9007199254740993}`, `/p/of-sale/v/9007199254740993 `},
		{Config{Path: "/p/{capture}"}, ``, `needs {capture}`},
		{Config{Path: "/p/{payment}"}, `"refs":{"payment":"../orders"}`, `needs {payment}`},
		{Config{Send: `{a: .amount_text}`, MinorUnits: "paypal"}, `"amount":10.50,"currency":"HUF"`, `HUF with 0 decimals`},
		{Config{Send: `{a: .amount_minor}`}, `"currency":"ZZZ"`, `no amount of a known currency`},
		{Config{Path: "/p/{capture}"}, `"capture":"c1"`, `needs {capture}`},
		{Config{Send: `{a: (.amount * 100 | round)}`}, `"amount":19.90`, `calculated a`},
		{Config{Send: `{a: (.amount * 100)}`}, `"amount":19.90`, `calculated a`},
		{Config{Send: `{a: .refs.charge, b: 1}`, Encode: "form"}, ``, `null for a`},
		{Config{Send: `{amount: .amount_cents, key}`}, ``, `null for amount`},
		{Config{Send: `empty`}, ``, `gave no result`},
		{Config{Send: `null`}, ``, `gave no body`},
		{Config{Send: `{amont}`}, ``, `gave no body`},
		{Config{Send: `{a: (1, 2)}`}, ``, `more than one result`},
	} {
		d, err := New([]Config{c.Config}, 0, "http://127.0.0.1/", "")
		if err != nil {
			t.Fatal(err)
		}
		payload := strings.TrimSuffix(`{"amount":5,"currency":"MXN",`+c.payload, ",") + "}"
		l, err := d.Request(outbox.Outgoing{Work: outbox.Work{AggregateID: "A&B", Payload: payload}, Key: "k", LedgerType: "refund", SaleRefs: `{"payment":"of-sale"}`}, nil)
		if got := strings.TrimPrefix(l.URL, "http://127.0.0.1") + " " + string(l.Body); (err == nil && got != c.want) || (err != nil && !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s%s of %s: %q, %v; want %q", c.Path, c.Send, payload, got, err, c.want)
		}
	}
}

func TestAddressesBelowTheBase(t *testing.T) {
	for given, want := range map[string]string{
		"https://a.example/":                      "https://a.example/v1/refunds https://a.example/find",
		"https://a.example/v1/":                   "https://a.example/v1/refunds https://a.example/find",
		"https://a.example/shop":                  "https://a.example/shop/v1/refunds https://a.example/shop/find",
		"https://a.example/shop/v1/refunds":       "https://a.example/shop/v1/refunds https://a.example/shop/find",
		"https://{prefix}.example/v2/refunds?x=1": "https://b.example/v2/refunds?x=1 https://b.example/find",
		"https://{payment}.example":               "no ticket may choose",
	} {
		a, err := Config{Path: "/v1/refunds", With: map[string]string{"prefix": "b"}}.addresses(given, "/find")
		if got := fmt.Sprint(a.Send+" "+a.Lookup+" ", err); !strings.Contains(got, want) {
			t.Errorf("%s gives %s, want %s", given, got, want)
		}
	}
}

func TestRoute(t *testing.T) {
	all := []Config{{Serves: []string{"*", "!cash"}}, {Serves: []string{"stripe*"}}}
	for gateway, want := range map[string][2]int{"Stripe_cc": {1, 0}, "paypal": {0, -1}, "cash": {-1, -1}, "stripe, gift_card": {0, -1}, "": {0, 0}} {
		if got := [2]int{Route(all, gateway), Route(all[1:], gateway)}; got != want {
			t.Errorf("%q goes to %v among two and among one, want %v", gateway, got, want)
		}
	}
}

// The jq part of one refund at Stripe: its letter, and the reading of its answer.
func BenchmarkStripeTicket(b *testing.B) {
	text, err := PresetText("refund", "stripe")
	var c Config
	if err = errors.Join(err, toml.Unmarshal([]byte(text), &c)); err != nil {
		b.Fatal(err)
	}
	d, err := New([]Config{c}, 0, "http://127.0.0.1", "")
	if err != nil {
		b.Fatal(err)
	}
	o := outbox.Outgoing{Work: outbox.Work{AggregateID: "1", Payload: `{"amount":21.54,"currency":"MXN","refs":{"payment":"pi_1","gateway":"stripe"}}`}, Key: "k"}
	answer := []byte(`{"id":"re_1","object":"refund","amount":2154,"balance_transaction":"txn_1","charge":"ch_1","created":1798160000,"currency":"mxn",
		"destination_details":{"card":{"reference_status":"pending","type":"refund"},"type":"card"},"metadata":{"comanda":"k"},"payment_intent":"pi_1","reason":null,"status":"succeeded"}`)
	for b.Loop() {
		_, unserved := d.Question(o)
		_, unmade := d.Request(o, nil)
		if w, err := d.Answer("k", 200, http.Header{"Content-Type": {"application/json"}}, answer); unserved != nil || unmade != nil || w.Is != "done" {
			b.Fatal(unserved, unmade, w, err)
		}
	}
}
