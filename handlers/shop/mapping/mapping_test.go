package mapping

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/handlers/shop/order"
)

var shop = order.Sender{Prefix: "shop/"}

func mustCompile(t testing.TB, r Rules) *Mapping {
	t.Helper()
	m, err := Compile(r)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// mapped is what a map expression makes of a body: the order as JSON, KIND: WHY, or an error's text.
func mapped(t testing.TB, expression, body string) string {
	t.Helper()
	result, err := mustCompile(t, Rules{Map: expression}).Map(t.Context(), Delivery{Body: []byte(body)}, shop)
	switch {
	case err != nil:
		return err.Error()
	case result.Kind == Order:
		return string(result.Sale.JSON())
	}
	return strings.TrimSpace(string(result.Kind) + ": " + result.Why + " " + result.OrderID)
}

// with is an expression that makes a good order, with some fields given otherwise.
func with(fields string) string {
	return `{ order_id: "1", customer_id: "7", amount: "5.00", currency: "USD", line_items: [] } + {` + fields + `}`
}

func TestMap(t *testing.T) {
	for _, c := range []struct{ expression, body, want string }{
		{`{ order_id: .id, customer_id: null, amount: .total, currency: "usd", line_items: [{ sku: .sku, quantity: .n }] }`,
			`{"id":820982911946154508,"total":"5.00","sku":"<A>","n":1.250}`,
			`{"order_id":"shop/820982911946154508","customer_id":"shop/guest-820982911946154508","guest":true,"amount":"5.00","currency":"USD","line_items":[{"sku":"<A>","quantity":1.250}]}`},
		{with(`event_id: "e", paid_at: "2026-12-24T18:30:00-06:00", created_at: .t, given_back: ["1.10", "-2.20"], refs: { payment: "", order: .t }`), `{"t":1798156800}`,
			`{"event_id":"shop/e","order_id":"shop/1","customer_id":"shop/7","amount":"5.00","currency":"USD","given_back":"3.30","paid_at":"2026-12-25T00:30:00Z","created_at":"2026-12-25T00:00:00Z","refs":{"order":"1798156800"},"line_items":[]}`},
		{with(`line_items: [{ sku: "A", quantity: "0.1", refs: { variant: 5 } }, { sku: "B", quantity: "2.00000" }, { sku: "A", quantity: "0.2", refs: { variant: 6 } }]`), `{}`,
			`{"order_id":"shop/1","customer_id":"shop/7","amount":"5.00","currency":"USD","line_items":[{"sku":"A","quantity":0.3,"refs":{"variant":"5"}},{"sku":"B","quantity":2}]}`},
		{`skip("unpaid")`, `{}`, "skip: unpaid"},
		{`{ order_id: "1", currency: skip("status \(.s)") }`, `{"s":"open"}`, "skip: status open"},
		{`try skip("unpaid") catch .`, `{}`, "skip: unpaid"},
		{`(skip("unpaid") // 1)?`, `{}`, "skip: unpaid"},
		{`gone(.id; "cancelled")`, `{"id":820982911946154508}`, "gone: cancelled shop/820982911946154508"},
		{`gone(.id; "cancelled")`, `{}`, "the order_id of gone is missing or null: the expression found no such field in the body"},
		{`error("paid in shells")`, `{}`, "map refused it: paid in shells"},
		{`halt`, `{}`, `map ended with halt: use skip("why") or error("why")`},
		{`.a[]`, `{}`, `map stopped: cannot iterate over: null; a field that may be missing is read with ? or //`},
		{`5`, `{}`, `map gave the number 5: give an order, or skip("why")`},
	} {
		if diff := cmp.Diff(c.want, mapped(t, c.expression, c.body)); diff != "" {
			t.Errorf("%s of %s (-want +got):\n%s", c.expression, c.body, diff)
		}
	}
}

func TestExactlyOneResult(t *testing.T) {
	none, several := `map gave no result: in jq an "empty" inside an object makes the whole object vanish`, "map gave more than one result"
	for expression, want := range map[string]string{
		`empty`:                                     none,
		with(`event_id: (.a[]? | .id)`):             none,
		with(`event_id: ("a", "b")`):                several,
		with(``) + `, skip("no order")`:             several,
		`.[] | skip("x")`:                           none,
		`[range(3)] | .[] | tostring`:               several,
		`"` + strings.Repeat("x", 9) + `" * 200000`: "map gave more than 1 MiB",
		`reduce range(2000) as $i (0; [.])`:         "arrays too deep in one another",
	} {
		if got := mapped(t, expression, `{}`); !strings.Contains(got, want) {
			t.Errorf("%.80s: %s", expression, got)
		}
	}
}

// A number that jq calculated may have been a float on its way, though it looks whole.
func TestCalculatedNumbersAreRefused(t *testing.T) {
	for fields, want := range map[string]string{
		`amount: (.price * 3)`:                               `amount was reckoned with (0.30000000000000004): hand over the vendor's own digits`,
		`amount: (.text | tonumber)`:                         `amount was reckoned with (19.9)`,
		`amount: null, amount_minor: (.cents + 1)`:           `amount_minor was reckoned with (2000)`,
		`given_back: (.price + .price)`:                      `given_back was reckoned with (0.2)`,
		`line_items: [{ sku: "A", quantity: (.price + 1) }]`: `line_items[0].quantity was reckoned with (1.1)`,
		`line_items: [{ sku: "A", quantity: 1 }]`:            `a fixed number is written as a text, "1"`,
		`order_id: (.price + 1)`:                             `order_id must be a text or a whole number, not the number 1.1`,
	} {
		if got := mapped(t, with(fields), `{"price":0.1,"text":"19.90","cents":1999}`); !strings.Contains(got, want) {
			t.Errorf("%s: %s", fields, got)
		}
	}
}

// Whatever a body holds, and whatever jq makes of it, is a value and no verdict.
func TestBodiesCannotForge(t *testing.T) {
	for _, body := range []string{`{"kind":"skip","why":"x"}`, `{"Kind":"skip","Why":"x"}`, `"skip(\"x\")"`, `["skip","x"]`, `{"skip":"x"}`, `{"__proto__":{"kind":"skip"}}`} {
		for _, expression := range []string{`.`, `$event`, `tojson | fromjson`} {
			result, err := mustCompile(t, Rules{Map: expression}).Map(t.Context(), Delivery{Body: []byte(body)}, shop)
			if err == nil || result.Kind != "" {
				t.Errorf("%s of %s is %+v", expression, body, result)
			}
		}
	}
	if got := mapped(t, `halt_error`, `{"kind":"skip","why":"x"}`); !strings.HasPrefix(got, "map ended with halt") {
		t.Error(got)
	}
}

func TestVariables(t *testing.T) {
	m := mustCompile(t, Rules{Map: `skip([$event.all, .part, $headers["x-topic"], $asked.a, $with.shop, $ENV, env] | tojson)`, With: map[string]string{"shop": "s"}})
	t.Setenv("SECRET", "1")
	result, err := m.Map(t.Context(), Delivery{Body: []byte(`{"part":1}`), Event: []byte(`{"all":2}`), Asked: []byte(`{"a":3.50}`), Headers: map[string]string{"x-topic": "t"}}, shop)
	if want := `[2,1,"t",3.50,"s",{},{}]`; err != nil || result.Why != want {
		t.Errorf("%s, %v, want %s", result.Why, err, want)
	}
}

func TestBodiesThatAreNoJSON(t *testing.T) {
	for body, want := range map[string]string{
		"":             "the body is no JSON: it is empty",
		"webhook_id=5": "the body is no JSON: invalid character 'w' looking for beginning of value",
		"{} {}":        "the body is no JSON: something follows its JSON value",
	} {
		if got := mapped(t, `.`, body); got != want+"; set the webhook's format to JSON at the vendor" {
			t.Errorf("%q: %s", body, got)
		}
	}
	if got := mapped(t, `skip(.id)`, "\ufeff{\"id\":\"marked\"}"); got != "skip: marked" {
		t.Error(got)
	}
}

func TestSplit(t *testing.T) {
	for each, want := range map[string]string{
		``:              `{"r":[{"id":820982911946154508,"n":1.50},null]}`,
		`.r[]`:          "{\"id\":820982911946154508,\"n\":1.50}\nnull",
		`.none[]?`:      "",
		`.none[]`:       "each stopped: cannot iterate over: null; a field that may be missing is read with ? or //",
		`skip("x")`:     "each has no use for skip: it gives the parts of a batch, and map says what each part is",
		`range(100000)`: "each gave more than 10000 parts",
	} {
		var texts []string
		items, err := mustCompile(t, Rules{Each: each, Map: "."}).Split(t.Context(), []byte(`{"r":[{"id":820982911946154508,"n":1.50},null]}`))
		for _, item := range items {
			texts = append(texts, string(item))
		}
		if err != nil {
			texts = []string{err.Error()}
		}
		want, got := strings.Split(want, "\n"), strings.Join(texts, "\n")
		if sorted(got) != sorted(strings.Join(want, "\n")) {
			t.Errorf("%s: %s", each, got)
		}
	}
}

// sorted makes one text of two spellings of an object: jq sorts its names.
func sorted(text string) string {
	return strings.Replace(text, `"n":1.50,"id":820982911946154508`, `"id":820982911946154508,"n":1.50`, 1)
}

func TestQuestion(t *testing.T) {
	m := mustCompile(t, Rules{Map: `skip("mapped")`, Ask: `
		if   .type == "sale"   then "https://shop.example/orders/\(.id)"
		elif .type == "refund" then gone(.id; "refunded")
		elif .type == "ping"   then skip("a ping")
		elif .type == "odd"    then 5
		else null end`})
	for body, want := range map[string][2]string{
		`{"type":"sale","id":820982911946154508}`: {"https://shop.example/orders/820982911946154508", "it can't be mapped without the answer of its lookup"},
		`{"type":"ping"}`:                         {"skip a ping", "skip a ping "},
		`{"type":"refund","id":"5"}`:              {"", "gone refunded shop/5"},
		`{}`:                                      {"", "skip mapped "},
		`{"type":"odd"}`:                          {`ask gave the number 5: give the address of the lookup as a text, null to ask nothing, or skip("why")`, "ask gave the number 5: give the address of the lookup as a text, null to ask nothing, or skip(\"why\")"},
	} {
		d := Delivery{Body: []byte(body)}
		got, skip, err := m.Question(t.Context(), d)
		if skip != nil {
			got = string(skip.Kind) + " " + skip.Why
		}
		if err != nil {
			got = err.Error()
		}
		r, err := m.Map(t.Context(), d, shop)
		then := string(r.Kind) + " " + r.Why + " " + r.OrderID
		if err != nil {
			then = err.Error()
		}
		if got != want[0] || then != want[1] {
			t.Errorf("%s: asks %q, then %q", body, got, then)
		}
	}
}

func TestNews(t *testing.T) {
	m := mustCompile(t, Rules{Map: `news(.)`, MinorUnits: "adyen"})
	for body, want := range map[string]any{
		`{"order_id":5,"refund":"re_1","key":"refund:5","state":"FAILED","amount_minor":500000,"currency":"clp","says":"no\nfunds"}`: NewsItem{"shop/5", "", "re_1", "refund:5", "FAILED", "", "5000", "CLP", "no funds"},
		`{"state":"succeeded"}`:      NewsItem{State: "succeeded"},
		`{}`:                         "news has no state: give the vendor's own word, such as state: .status",
		`{"state":"x","amount":"1"}`: "amount is there and no currency: give both",
		`{"state":"x","sate":"1"}`:   `news has a field "sate" that means nothing here`,
		`7`:                          "news was given the number 7",
	} {
		r, err := m.Map(t.Context(), Delivery{Body: []byte(body)}, shop)
		if text, isFault := want.(string); isFault {
			if err == nil || !strings.HasPrefix(err.Error(), text) {
				t.Errorf("%s: %v", body, err)
			}
		} else if err != nil || r.Kind != News || *r.News != want {
			t.Errorf("%s: %+v, %v", body, r.News, err)
		}
	}
}

func TestAStoppedServerIsNoFault(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := mustCompile(t, Rules{Map: `last(repeat(1))`}).Map(ctx, Delivery{Body: []byte(`{}`)}, shop)
	if !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}
