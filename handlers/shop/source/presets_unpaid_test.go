package source_test

import (
	"strings"
	"testing"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/source"
)

func TestPresetsSayUnpaid(t *testing.T) {
	const receipt = `shopify-refund {"receipt_number": "2", "total_money": 5, "line_items": [], "receipt_type": ` // any small body
	const terms = `"payment_terms": {"id": 1}`
	const partly = `shopify {"financial_status": "partially_paid", "total_outstanding": "29.90", "current_total_price_set": {"shop_money": {"currency_code": "USD"}}, `
	for _, c := range [][3]string{
		{"shopify", `shopify {"financial_status": "pending", "payment_terms": {"id": 1}}`, "USD unpaid"},
		{"shopify", `shopify {"financial_status": "pending", "payment_gateway_names": ["FIADO"]}`, "USD unpaid"},
		{"shopify", `shopify {"payment_terms": {"id": 1}}`, "USD for"},
		{"shopify", `shopify {"financial_status": "pending"}`, "skip"},
		{"shopify", partly + `"payment_terms": null}`, "skip: not paid: partially_paid"},
		{"shopify", partly + terms + `}`, "39.90 USD unpaid but for 10.00"},
		{"shopify", partly + terms + `, "financial_status": "partially_refunded"}`, "39.90 USD unpaid but for 10.00"},
		{"shopify", partly + terms + `, "financial_status": "partially_refunded", "total_outstanding": "0.00"}`, "39.90 USD for"},
		{"shopify", partly + terms + `, "total_outstanding": "40.00"}`, "error: outstanding is 40.00, more than the amount of 39.90"},
		{"shopify", partly + terms + `, "total_outstanding": null}`, "error: map refused it: partly paid"},
		{"shopify", `shopify {"financial_status": "partially_paid", "total_outstanding": "9.00", ` + terms + `}`, "error: map refused it: partly paid"},
		{"woocommerce", `woocommerce {"status": "on-hold", "date_paid_gmt": null, "payment_method": "cod"}`, "EUR unpaid"},
		{"woocommerce", `woocommerce {"status": "checkout-draft", "date_paid_gmt": null, "payment_method": "cod"}`, "skip"},
		{"woocommerce", `woocommerce {"payment_method": ""}`, "EUR for"},
		{"loyverse", receipt + `"SALE", "payments": [{"name": "Fiado"}]}`, "MXN unpaid"},
		{"loyverse", receipt + `"SALE", "payments": [{"name": "Cash"}]}`, "MXN for"},
		{"loyverse", receipt + `"SALE", "payments": [{"name": "Fiado", "money_amount": 1.1}, {"name": "Cash", "money_amount": 10}, {"name": "fiado", "money_amount": 2.2}]}`,
			"5.00 MXN unpaid but for 1.70"},
		{"loyverse", receipt + `"SALE", "payments": [{"name": "Fiado"}, {"name": "Cash"}]}`, "error: map stopped: a number of plus is missing"},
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
