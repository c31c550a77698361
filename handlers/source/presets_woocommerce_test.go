package source_test

import (
	"fmt"
	"testing"

	"comanda/handlers/mapping"
	"comanda/handlers/order"
	"comanda/handlers/source"
)

// wooResult maps the sample order, changed by a merge patch.
func wooResult(t *testing.T, preset, patch string) mapping.Result {
	t.Helper()
	config, err := source.Config{Name: "s", Preset: preset}.Merged()
	if err != nil {
		t.Fatal(err)
	}
	m, err := mapping.Compile(config.Rules())
	if err != nil {
		t.Fatal(err)
	}
	r, err := m.Map(t.Context(), mapping.Delivery{Body: body(t, "woocommerce "+patch)}, order.Sender{Prefix: "s/"})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestWooCommerceDescribesAnOrder(t *testing.T) {
	for patch, want := range map[string]string{
		`{"number": "A-812", "shipping_total": "99.00", "shipping_tax": "15.84", "shipping_lines": [{"method_title": "Pick &amp; go"}],
		  "billing": {"first_name": "Ana", "last_name": "O&#039;Hara", "email": "a@b.test", "phone": "55", "city": "León"},
		  "shipping": {"first_name": "Eva", "last_name": "", "address_1": "Sur 1", "country": "MX"},
		  "line_items": [{"id": 20, "sku": "A", "name": "Cup &amp; lid", "quantity": 3, "subtotal": "749.70", "subtotal_tax": "119.95", "total": "674.73", "total_tax": "107.96"}]}`: `"A-812" ` +
			`{Ana O'Hara a@b.test 55 {Eva  Sur 1     MX } {Ana O'Hara    León    55}} {Pick & go  114.84 15.84} {Cup & lid 289.88 782.69 107.96} 20`,
		`{"number": [], "billing": "x", "shipping": [], "shipping_lines": 7,
		  "line_items": [{"id": {}, "sku": "A", "name": {}, "quantity": 1, "subtotal": 1, "total": "x", "total_tax": true}]}`: `"" {   {        } {        }} {   } {   } `,
	} {
		s := wooResult(t, "woocommerce", patch).Sale
		if got := fmt.Sprintf("%q %v %v %v %s", s.Number, s.Buyer, s.Shipping, s.Order.Lines[0].Sold, s.LineRefs[0]["line"]); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
