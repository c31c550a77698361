package mapping_test

import (
	"fmt"
	"strings"
	"testing"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/source"
)

// shopifyOrder is a paid order with so many lines, with about as much around them as Shopify sends.
func shopifyOrder(lines int) []byte {
	money := func(amount string) string {
		m := fmt.Sprintf(`{"amount":%q,"currency_code":"MXN"}`, amount)
		return `{"shop_money":` + m + `,"presentment_money":` + m + `}`
	}
	items := make([]string, lines)
	for i := range items {
		items[i] = fmt.Sprintf(`{"id":%d,"admin_graphql_api_id":"gid://shopify/LineItem/%[1]d","current_quantity":2,"discount_allocations":[{"amount":"43.08","amount_set":%[3]s,"discount_application_index":0}],"duties":[],
			"fulfillable_quantity":2,"fulfillment_service":"manual","fulfillment_status":null,"gift_card":false,"grams":500,"name":"Coffee %[1]d","price":"215.40",
			"price_set":%[2]s,"product_exists":true,"product_id":7513594,"properties":[],"quantity":2,"requires_shipping":true,"sku":"CF-%[1]d",
			"tax_lines":[{"title":"IVA","price":"62.04","price_set":%[4]s,"rate":0.16,"channel_liable":false}],
			"taxable":true,"title":"Coffee","total_discount":"0.00","total_discount_set":%[2]s,"variant_id":4264112,"variant_title":"500 g","vendor":"x"}`,
			866550311766439020+i, money("215.40"), money("43.08"), money("62.04"))
	}
	rest := make([]string, 60)
	for i := range rest {
		rest[i] = fmt.Sprintf(`"field_%d":"some value of the order"`, i)
	}
	const address = `{"name":"Ana Uno","address1":"Calle 5","address2":null,"city":"Oaxaca","province_code":"OAX","zip":"68000","country_code":"MX","phone":null}`
	return fmt.Appendf(nil, `{"id":820982911946154508,"financial_status":"paid","test":false,"cancelled_at":null,"created_at":"2026-12-24T18:30:00-06:00",
		"processed_at":"2026-12-24T18:30:00-06:00","customer":{"id":115310627314723954,"first_name":"Ana","last_name":"Uno","note":null,"tags":""},"payment_gateway_names":["shopify_payments"],"refunds":[],
		"name":"#1003","email":"ana@example.com","taxes_included":false,"total_outstanding":"0.00","billing_address":%s,"shipping_address":%[1]s,
		"shipping_lines":[{"title":"Courier","price_set":%s,"discount_allocations":[],"tax_lines":[]}],
		"current_total_price_set":%s,"line_items":[%s],%s}`, address, money("99.00"), money("4596.60"), strings.Join(items, ","), strings.Join(rest, ","))
}

// BenchmarkShopify maps an order of ten lines with the preset.
func BenchmarkShopify(b *testing.B) {
	preset, _ := source.Preset("shopify")
	m, err := mapping.Compile(preset.Rules())
	if err != nil {
		b.Fatal(err)
	}
	d := mapping.Delivery{Body: shopifyOrder(10), Headers: map[string]string{"x-shopify-webhook-id": "b54557e4-bdd9-4b37-8a5f-bf7d70bcd043"}}
	for b.Loop() {
		if r, err := m.Map(b.Context(), d, order.Sender{Prefix: "shop/"}); err != nil || r.Sale == nil {
			b.Fatal(r, err)
		}
	}
}
