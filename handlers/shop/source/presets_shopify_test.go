package source_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/source"
)

// shopifySale maps the sample order with a patch, in which $1.50 stands for Shopify's pair of amounts.
func shopifySale(t *testing.T, with map[string]string, patch string) *mapping.Sale {
	t.Helper()
	config, _ := source.Config{Name: "s", Preset: "shopify", With: with}.Merged()
	m, err := mapping.Compile(config.Rules())
	if err != nil {
		t.Fatal(err)
	}
	patch = regexp.MustCompile(`\$([\d.]+)`).ReplaceAllString(patch, `{"shop_money": {"amount": "777.00"}, "presentment_money": {"amount": "$1"}}`)
	r, err := m.Map(t.Context(), mapping.Delivery{Body: body(t, "shopify "+patch)}, order.Sender{Prefix: "s/"})
	if err != nil || r.Sale == nil {
		t.Fatalf("%s: %v, %v", patch, r, err)
	}
	return r.Sale
}

func TestShopifyLines(t *testing.T) {
	const mugs = `"id": 866550311766439020, "sku": "MUG", "name": "Clay mug", "quantity": 3, "price_set": $10.00,
		"discount_allocations": [{"amount_set": $1.00}, {"amount_set": $4.00}], "tax_lines": [{"price_set": $3.00}, {"price_set": $1.00}]`
	for _, c := range []struct{ order, line, want string }{
		{`"taxes_included": false`, `"current_quantity": 3`, "{Clay mug 9.67 29.00 4.00}"},
		{`"taxes_included": true`, `"current_quantity": 3`, "{Clay mug 8.33 25.00 4.00}"},
		{`"taxes_included": false`, `"current_quantity": 2`, "{Clay mug 9.67 19.33 2.67}"},
		{`"current_total_price_set": {"presentment_money": {"amount": "29", "currency_code": "JPY"}}`, `"current_quantity": 2`, "{Clay mug 10 19 3}"},
		{`"taxes_included": false`, `"tax_lines": null, "discount_allocations": []`, "{Clay mug 10.00 30.00 0.00}"},
		{`"taxes_included": false`, `"price_set": 5`, "{Clay mug   }"},
		{`"taxes_included": false`, `"tax_lines": [{"price_set": $1.2.3}], "name": ["x"]`, "{   }"},
		{`"taxes_included": false`, `"price_set": $999999999999999999`, "{Clay mug   }"},
		{`"taxes_included": false`, `"quantity": 0, "current_quantity": 1`, "{Clay mug   }"},
	} {
		s := shopifySale(t, nil, `{`+c.order+`, "line_items": [{`+mugs+`, `+c.line+`}]}`)
		if got := fmt.Sprint(s.Order.Lines[0].Sold); got != c.want || s.LineRefs[0]["line"] != "866550311766439020" {
			t.Errorf("%s, %s: got %s %v, want %s", c.order, c.line, got, s.LineRefs[0], c.want)
		}
	}
}

func TestShopifyBuyerAndShipping(t *testing.T) {
	const courier = `"shipping_lines": [{"title": "Old", "is_removed": true, "price_set": $9.00},
		{"title": "Courier", "price_set": $5.00, "discount_allocations": [{"amount_set": $1.00}], "tax_lines": [{"price_set": $0.64}]}]`
	for patch, want := range map[string]string{
		courier:                              "#1001 {Courier 4.64 0.64} { ana@example.com { } { } }",
		courier + `, "taxes_included": true`: "#1001 {Courier 4.00 0.64} { ana@example.com { } { } }",
		`"customer": {"first_name": "Ana", "last_name": "Uno"}, "email": "", "phone": "+52 1", "shipping_address": {"name": "Bo", "company": "Co",
			"address1": "Calle 5", "address2": "B", "city": "Oaxaca", "province_code": "OAX", "zip": "68000", "country_code": "MX", "phone": "2"}`: "#1001 { } {Ana Uno ana@example.com +52 1 {Bo Co Calle 5 B Oaxaca OAX 68000 MX 2} { } }",
		`"customer": null, "billing_address": {"name": "Guest"}, "note": "Ring\u0007 twice"`: "#1001 { } {Guest { } {Guest } Ring twice}",
		`"name": {}, "customer": {"first_name": 5, "last_name": []}, "email": [], "billing_address": "x", "shipping_address": 7,
			"shipping_lines": [3, {"title": "Post", "price_set": "free"}], "line_items": [{"id": {}, "sku": "A", "quantity": 1}]`: "{Post } { ana@example.com { } { } }",
	} {
		s := shopifySale(t, nil, "{"+patch+"}")
		if got := strings.Join(strings.Fields(fmt.Sprintln(s.Number, s.Shipping, s.Buyer)), " "); got != want {
			t.Errorf("%s:\ngot  %s\nwant %s", patch, got, want)
		}
	}
}

func TestShopifyAuthorizationThatExpires(t *testing.T) {
	with := map[string]string{"authorized": "take"}
	if !shopifySale(t, with, `{"financial_status": "authorized"}`).Collect || shopifySale(t, with, `{}`).Collect {
		t.Error("only an authorized order is still to be collected")
	}
	config, _ := source.Config{Name: "s", Preset: "shopify", With: with}.Merged()
	m, _ := mapping.Compile(config.Rules())
	if got := mapped(t, m, delivery{body: `shopify {"financial_status": "expired"}`}); !strings.HasSuffix(got, ": authorization expired") {
		t.Errorf("it is %s", got)
	}
}

func TestShopifyOrderThatEndsWasCapturedOrNot(t *testing.T) {
	config, _ := source.Config{Name: "s", Preset: "shopify"}.Merged()
	m, _ := mapping.Compile(config.Rules())
	for status, captured := range map[string]bool{"paid": true, "partially_refunded": true, "refunded": true, "authorized": false, "voided": false} {
		patch := `shopify {"cancelled_at": "2026-01-02T03:04:05Z", "financial_status": "` + status + `",
			"current_total_price_set": {"presentment_money": {"amount": "1.00"}}}`
		r, err := m.Map(t.Context(), mapping.Delivery{Body: body(t, patch)}, order.Sender{Prefix: "s/"})
		if err != nil || r.Kind != mapping.Gone || (r.Collected != nil) != captured || (captured && r.Collected.String() != "1.00") {
			t.Errorf("%s: %+v, %v", status, r, err)
		}
	}
}

func TestShopifyOrdersThatLackAStreet(t *testing.T) {
	const basic, mug = `"shipping_address": {"province_code": "OAX", "country_code": "MX"}`, `"line_items": [{"sku": "A", "quantity": 1, "requires_shipping": true}]`
	for patch, want := range map[string]bool{
		basic + ", " + mug: true,
		basic + `, "line_items": [{"sku": "A", "quantity": 1, "requires_shipping": false}]`: false,
		`"shipping_address": {"address1": "Calle 5"}, ` + mug:                               false,
		`"shipping_address": null, ` + mug:                                                  false, // it is picked up
	} {
		if got := shopifySale(t, nil, "{"+patch+"}").NoStreet; got != want {
			t.Errorf("%s: %v", patch, got)
		}
	}
}
