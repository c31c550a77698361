package mapping

import (
	"fmt"
	"strings"
	"testing"

	"comanda/handlers/shop/order"
)

// Vendors move the decimal point each by their own table.
func TestMinorUnits(t *testing.T) {
	for _, c := range []struct{ units, currency, minor, want string }{
		{"", "MXN", "1999", "19.99"}, {"iso", "CLP", "18000", "18000"}, {"iso", "JPY", "5", "5"}, {"iso", "KWD", "1234", "1.234"},
		{"iso", "BHD", "5", "0.005"}, {"iso", "OMR", "1000", "1.000"}, {"iso", "TND", "1", "0.001"}, {"iso", "JOD", "10", "0.010"},
		{"stripe", "ISK", "10000", "100"}, {"stripe", "UGX", "500000", "5000"}, {"stripe", "MGA", "5000", "5000.00"}, {"stripe", "CLP", "5000", "5000"},
		{"stripe", "KWD", "1230", "1.230"}, {"stripe", "USD", "0", "0.00"},
		{"adyen", "CLP", "500000", "5000"}, {"adyen", "ISK", "10000", "100"}, {"adyen", "CVE", "10", "10.00"}, {"adyen", "IDR", "5000", "5000.00"},
		{"stripe", "ISK", "10050", "amount_minor must have no digits beyond the 0 decimals of ISK (it is the number 10050)"},
		{"iso", "MXN", "19.99", "amount_minor must be a whole number of minor units, such as 1999 for 19.99 (it is the number 19.99)"},
		{"iso", "MXN", "-5", "amount_minor must not be negative, not even -0 (it is the number -5)"},
		{"iso", "MXN", "1e99", "amount_minor must have at most 15 digits before the decimal point (it is the number 1e99)"},
	} {
		m := mustCompile(t, Rules{Map: with(`amount: null, amount_minor: .a, currency: "` + c.currency + `"`), MinorUnits: c.units})
		for _, body := range []string{`{"a":` + c.minor + `}`, `{"a":"` + c.minor + `"}`} {
			r, err := m.Map(t.Context(), Delivery{Body: []byte(body)}, shop)
			got := strings.ReplaceAll(fmt.Sprint(err), `the text "`+c.minor+`"`, "the number "+c.minor)
			if err == nil {
				got = r.Sale.Order.Amount.String()
			}
			if got != c.want {
				t.Errorf("%s %s of %s is %s, want %s", c.minor, c.currency, c.units, got, c.want)
			}
		}
	}
}

func TestValues(t *testing.T) {
	line := func(quantity string) string {
		return `line_items: [{ sku: "A", quantity: "1" }, { sku: "B", quantity: ` + quantity + ` }]`
	}
	for _, c := range []struct{ fields, want string }{ // "" is a good order, else the message's beginning
		{`amount: .n`, ``}, {`amount: .e`, ``}, {`currency: "uSd"`, ``}, {`refs: null`, ``}, {`refs: { payment: .n }`, "refs.payment must be a text or a whole number, not the number 5.00"},
		{`amount: "5,00"`, `amount must be a plain decimal number such as 2154.00: no sign, space, exponent or leading zero; it has a comma in it: write a point before the cents, and nothing between the thousands (it is the text "5,00")`},
		{`amount: "5.001"`, `amount must have no digits beyond the 2 decimals of USD (it is the text "5.001")`},
		{`amount: null`, `amount is missing or null: give amount (19.99), or amount_minor (1999)`},
		{`amount_minor: "500"`, `amount and amount_minor are both there: give the one that the vendor sends`},
		{`amount: {}`, `amount must be a number or a text with one, not an object with 0 fields`},
		{`currency: null`, `currency must be a code of ISO 4217 such as MXN, not null`}, {`currency: "US"`, `currency must be a code of ISO 4217 such as MXN, not the text "US"`},
		{`order_id: null`, `order_id is missing or null`}, {`order_id: ""`, `order_id must not be empty`}, {`order_id: true`, `order_id must be a text or a whole number, not true`},
		{`order_id: .half`, `order_id must be valid Unicode, without half of a surrogate pair`},
		{`order_id: ("x" * 96)`, `order_id must have at most 95 characters from this sender, before which shop/ stands`},
		{`customer: 1`, `the order has a field "customer" that means nothing here: the fields are event_id, order_id, customer_id`},
		{`given_back: (.none // 0)`, ``}, {`given_back: [null]`, `given_back is missing or null`},
		{`paid_at: null`, ``}, {`paid_at: .ms`, `paid_at is the number 1798156800000, in the year 58`}, {`paid_at: (.ms / 1000)`, ``}, {`paid_at: "2026-12-24T18:30:00.123+0000"`, ``},
		{`paid_at: "2026-12-24T18:30:00"`, `paid_at must be a time with its zone such as 2026-12-24T18:30:00Z, not the text "2026-12-24T18:30:00"`}, {`paid_at: false`, `paid_at must be a time with its zone, or Unix seconds, not false`},
		{`refs: []`, `refs must be an object of texts such as { payment: .id }, not an array of 0`}, {`refs: { Payment: "1" }`, `refs has a name "Payment": make it of a-z, 0-9 and _`},
		{`refs: { payment: ("x" * 201) }`, `refs.payment must have at most 200 bytes, not 201`}, {`refs: { payment: "a\nb" }`, `refs.payment must not hold control characters`},
		{`refs: ([range(21) | { key: "r\(.)", value: "1" }] | from_entries)`, `refs must have at most 20 names, not 21`},
		{`line_items: null`, `line_items must be an array, [] for an order without lines, not null`}, {`line_items: [5]`, `line_items[0] must be an object with sku and quantity, not the number 5`},
		{`line_items: [{ quantity: "1" }]`, `line_items[0].sku is missing or null`}, {`line_items: [range(1001)]`, `line_items must hold at most 1000 lines, not 1001`},
		{line(`"1.25000"`), ``}, {line(`.zero`), `line_items[1].quantity must be above 0`}, {line(`"-1"`), `line_items[1].quantity must be above 0`},
		{line(`"0.000001"`), `line_items[1].quantity must have at most 5 digits after the decimal point`}, {line(`null`), `line_items[1].quantity is missing or null`},
		{`line_items: [range(9) | {}]`, `line_items[0].sku is missing or null: the expression found no such field in the body; line_items[0].quantity`},
	} {
		got := mapped(t, with(c.fields), `{"n":5.00,"e":5e0,"ms":1798156800000,"zero":0,"half":"a\ud800"}`)
		if good := strings.HasPrefix(got, `{"order_id"`); good != (c.want == "") || (!good && !strings.HasPrefix(got, c.want)) {
			t.Errorf("%s: %s", c.fields, got)
		}
	}
}

// A slip that hits every line does not make a message of a thousand lines.
func TestMessagesAreBounded(t *testing.T) {
	got := mapped(t, with(`line_items: [range(1000) | { sku: "A\(.)" }]`), `{}`)
	if !strings.HasSuffix(got, "; and 995 more") || len(got) > 1000 {
		t.Errorf("%d bytes: %s", len(got), got)
	}
}

func TestGuestsAreCustomersOfTheirOwn(t *testing.T) {
	id := strings.Repeat("é", 95)
	m := mustCompile(t, Rules{Map: with(`order_id: .id, customer_id: null`)})
	seen := map[string]bool{}
	for _, id := range []string{"1", "2", id, id[2:] + "x"} {
		r, err := m.Map(t.Context(), Delivery{Body: []byte(`{"id":"` + id + `"}`)}, shop)
		if err != nil || !r.Sale.Guest || seen[r.Sale.Order.CustomerID] || len([]rune(r.Sale.Order.CustomerID)) > 100 {
			t.Errorf("%s: %+v, %v", id, r.Sale, err)
			continue
		}
		seen[r.Sale.Order.CustomerID] = true
	}
}

func TestAnAmountMayBeAList(t *testing.T) {
	for amount, want := range map[string]string{
		`amount: [.a, .b, .none]`: "0.30", `amount_minor: ["1990", "10"]`: "20.00", `amount: [.none, .a]`: "amount[0] is missing", `amount: []`: "amount must be a number",
		`amount: [.a, .a * 2]`: "amount[1] was reckoned with", `amount: [.a, "-1"]`: "amount[1]", `amount: [.a, [.b]]`: "amount[1] must be a number",
	} {
		m, err := Compile(Rules{Map: `{ order_id: "1", customer_id: null, currency: "MXN", line_items: [], ` + amount + ` }`})
		if err != nil {
			t.Fatal(err)
		}
		var got string
		if r, err := m.Map(t.Context(), Delivery{Body: []byte(`{"a": 0.1, "b": 0.2}`)}, order.Sender{}); err != nil {
			got = err.Error()
		} else {
			got = r.Sale.Order.Amount.String()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s is %s, want %s", amount, got, want)
		}
	}
}
