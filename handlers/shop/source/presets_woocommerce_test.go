package source_test

import (
	"fmt"
	"strings"
	"testing"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/source"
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
			`{Ana O'Hara a@b.test 55 {Eva  Sur 1     MX } {Ana O'Hara    León    55} } {Pick & go  114.84 15.84} {Cup & lid 289.88 782.69 107.96} 20`,
		`{"number": [], "billing": "x", "shipping": [], "shipping_lines": 7,
		  "line_items": [{"id": {}, "sku": "A", "name": {}, "quantity": 1, "subtotal": 1, "total": "x", "total_tax": true}]}`: `"" {   {        } {        } } {   } {   } `,
	} {
		s := wooResult(t, "woocommerce", patch).Sale
		if got := fmt.Sprintf("%q %v %v %v %s", s.Number, s.Buyer, s.Shipping, s.Order.Lines[0].Sold, s.LineRefs[0]["line"]); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestWooCommerceTellsTheShopFromItsCopy(t *testing.T) {
	for url, c := range map[string]struct{ shop, copies string }{
		"https://shop.example": {"https://shop.example/ http://www.Shop.example:80/ https://shop.example/en/ https://shop.example/tienda/ https://shop.example/?lang=es https://en.example/",
			"https://staging.shop.example/ https://shop.example.net/ https://shop.example:8443/ https://shop.example/staging2/ https://shop.example/1699999999/ https://shop.example/en/dev/"},
		"https://www.shop.example:443/wp/index.php": {"https://shop.example/", "https://shop.example/wp/test/"},
		"https://dev.example/test":                  {"http://dev.example/test/en/", "https://dev.example/test/staging/"},
		"http://10.0.0.7:8080":                      {"https://shop.example/", "https://staging.shop.example/"},
		"http://wordpress":                          {"https://devon.example/", "https://dev.shop.example/"},
	} {
		config, _ := source.Config{Name: "s", Preset: "woocommerce", URL: url, With: map[string]string{"site": "x.example, https://en.example"}}.Merged()
		m, err := mapping.Compile(config.Rules())
		if err != nil {
			t.Fatal(err)
		}
		for sites, isCopy := range map[string]bool{c.shop: false, c.copies: true} {
			for site := range strings.FieldsSeq(sites) {
				d := mapping.Delivery{Body: body(t, "woocommerce {}"), Headers: map[string]string{"x-wc-webhook-source": site}}
				if _, err := m.Map(t.Context(), d, order.Sender{Prefix: "s/"}); (err != nil) != isCopy || (isCopy && !strings.Contains(err.Error(), "staging copy")) {
					t.Errorf("%s beside %s: %v", site, url, err)
				}
			}
		}
	}
}
