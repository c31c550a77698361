package target

import (
	"strings"
	"testing"

	"comanda/store/outbox"
)

func TestRequestsOfAnOwnEffect(t *testing.T) {
	for _, c := range []struct {
		Config
		payload, want string // the path, the frozen query and the body, or a part of the error
	}{
		{Config{Path: "/p/{id}/{.a.b}"}, `{"id":"x/y?z\n#","a":{"b":7}}`, `/p/x%2Fy%3Fz%0A%23/7  `},
		{Config{Path: "/{order_id}/{.order_id}/{payment}/{.payment}"}, `{"order_id":"42","payment":"own"}`, `/17/42/of-sale/own  `},
		{Config{Path: "/p(/v/{variant})(/w/{.variant})"}, `{"variant":"v1"}`, `/p/w/v1  `},
		{Config{Path: "/p?secret=s&q={q}(&n={.n})(&m={.m})"}, `{"q":"a&b=c d","n":1}`, `/p?secret=s q=a%26b%3Dc+d&n=1 `},
		{Config{Path: "/p/{id}"}, `{"id":"(/x{y})","y":"z"}`, `/p/%28%2Fx%7By%7D%29  `},
		{Config{Path: "/p/{id}"}, `{"id":".."}`, `has . or .. as a segment`},
		{Config{Path: "/p/{id}"}, `{"id":"a/../b"}`, `has . or .. as a segment`},
		{Config{Path: "/p?id={id}"}, `{"id":{"a":1}}`, `needs {id}`},
		{Config{Path: "/p/{receipt}"}, `{"receipt":"r"}`, `needs {receipt}`},
		{Config{Path: "/p/{email}"}, `{"email":"private@example.com"}`, `needs {email}`},

		{Config{Method: "get", Verbatim: true}, `{"a":1}`, `/  `},
		{Config{Send: " null "}, `{"a":1}`, `/  `},
		{Config{Send: ".body"}, `{"a":1}`, `write send = 'null'`},
		{Config{Send: "{amount}"}, `{"a":1}`, `gave no body`},
		{Config{Send: "{a, amount}", Encode: "form"}, `{"a":1}`, `end send with | del(.NAME | nulls)`},
		{Config{Send: "{a, amount} | del(.amount | nulls)", Encode: "form"}, `{"a":1}`, `/  a=1`},
		{Config{Send: "{cents: [.a * 100 | round]}"}, `{"a":19.99}`, `/  {"cents":[1999]}`},
		{Config{Send: "{cents: (.a * 100)}"}, `{"a":19.99}`, `end the calculation with | round`},
		{Config{Send: "{cents: (.a * 100 | round)}"}, `{"a":1.5e17}`, `calculated cents`},
		{Config{Send: "$payload"}, `{"amount":5,"currency":"USD"}`, `/  {"amount":5,"currency":"USD"}`},
	} {
		d, err := New([]Config{c.Config}, 0, "http://127.0.0.1/", "")
		if err != nil {
			t.Fatal(err)
		}
		ticket := outbox.Outgoing{Work: outbox.Work{AggregateID: "17", Payload: c.payload}, LedgerType: "call", SaleRefs: `{"payment":"of-sale"}`}
		if strings.Contains(c.payload, "private") {
			ticket.Private = c.payload
		}
		l, err := d.Request(ticket, nil)
		if err != nil {
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s%s of %s: %v, want %q", c.Path, c.Send, c.payload, err, c.want)
			}
			continue
		}
		got := strings.TrimPrefix(l.URL, "http://127.0.0.1") + " " + l.Query + " " + string(l.Body)
		if got != c.want {
			t.Errorf("%s%s of %s: %q, want %q", c.Path, c.Send, c.payload, got, c.want)
		}
	}
}
