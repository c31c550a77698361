package source_test

import (
	"strings"
	"testing"

	"comanda/handlers/mapping"
	"comanda/handlers/source"
)

func TestPresetsSayUnpaid(t *testing.T) {
	const receipt = `shopify-refund {"receipt_number": "2", "total_money": 5, "line_items": [], "receipt_type": ` // any small body
	for _, c := range [][3]string{
		{"shopify", `shopify {"financial_status": "pending", "payment_terms": {"id": 1}}`, "USD unpaid"},
		{"shopify", `shopify {"financial_status": "pending", "payment_gateway_names": ["FIADO"]}`, "USD unpaid"},
		{"shopify", `shopify {"payment_terms": {"id": 1}}`, "USD for"},
		{"shopify", `shopify {"financial_status": "pending"}`, "skip"},
		{"woocommerce", `woocommerce {"status": "on-hold", "date_paid_gmt": null, "payment_method": "cod"}`, "EUR unpaid"},
		{"woocommerce", `woocommerce {"status": "checkout-draft", "date_paid_gmt": null, "payment_method": "cod"}`, "skip"},
		{"woocommerce", `woocommerce {"payment_method": ""}`, "EUR for"},
		{"loyverse", receipt + `"SALE", "payments": [{"name": "Fiado"}]}`, "MXN unpaid"},
		{"loyverse", receipt + `"SALE", "payments": [{"name": "Cash"}]}`, "MXN for"},
		{"loyverse", receipt + `"SALE", "payments": [{"name": "Fiado"}, {"name": "Cash"}]}`, "only a part"},
		{"loyverse", receipt + `"REFUND", "refund_for": "1", "payments": [{"name": "Fiado"}]}`, "news s/1 2: refunded, 5.00 MXN"},
	} {
		config, _ := source.Config{Name: "s", Preset: c[0], With: map[string]string{"unpaid": "terms, Fiado,cod,", "currency": "MXN"}}.Merged()
		m, err := mapping.Compile(config.Rules())
		if err != nil {
			t.Fatal(err)
		}
		if got := mapped(t, m, delivery{body: c[1]}); !strings.Contains(got, c[2]) {
			t.Errorf("%v: got %s", c, got)
		}
	}
}
