package source_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/itchyny/gojq"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/source"
	"comanda/store/lab/testrun"
)

// describedSales has a body of each gateway and till, the fields that describe its sale, and what is read of them.
var describedSales = []struct{ preset, plain, fields, want string }{
	{"stripe", `{"body": {"type": "checkout.session.completed", "data": {"object": {"id": "1", "payment_status": "paid", "amount_total": 2820, "currency": "mxn"}}},
		"asked": {"data": [{"quantity": 2, "price": {"id": "TEA"}}]}}`,
		`.body.data.object.customer_details = {name: "Ana Uno", email: "a@example.com", phone: "55", address: {city: "Puebla"}}
		| .body.data.object.collected_information = {shipping_details: {name: "Eva", address: {line1: "Sur 1", state: "PUE", postal_code: "72000", country: "MX"}}}
		| .body.data.object.shipping_cost = {amount_total: 500, amount_tax: 69}
		| .asked.data[0] += {id: "li_1", description: "Tea", amount_subtotal: 2000, amount_discount: 0, amount_tax: 320, amount_total: 2320} | .asked.data[0].price.unit_amount = 1000`,
		"{Ana Uno a@example.com 55 {Eva Sur 1 PUE 72000 MX} {Ana Uno Puebla 55}} {5.00 0.69} {Tea 11.60 23.20 3.20} li_1"},
	{"square", `{"body": {"type": "payment.updated", "data": {"object": {"payment": {"id": "P", "order_id": "1", "status": "COMPLETED", "total_money": {"amount": 2320, "currency": "MXN"}}}}},
		"asked": {"order": {"id": "1", "total_money": {"amount": 2320}, "line_items": [{"catalog_object_id": "TEA", "quantity": "2"}]}}}`,
		`.body.data.object.payment += {receipt_number: "R2B3", buyer_email_address: "a@example.com", billing_address: {first_name: "Ana", last_name: "Uno", locality: "Puebla"}}
		| .asked.order.fulfillments = [{shipment_details: {carrier: "DHL", recipient: {display_name: "Eva", phone_number: "55", address: {address_line_1: "Sur 1"}}}}]
		| .asked.order.line_items[0] += {uid: "u1", name: "Tea", variation_name: "Green", base_price_money: {amount: 1000}, variation_total_price_money: {amount: 2000},
			total_tax_money: {amount: 320}, total_discount_money: {amount: 0}, total_money: {amount: 2320}}`,
		"R2B3 {Eva a@example.com 55 {Eva Sur 1} {Ana Uno Puebla}} {DHL} {Tea Green 11.60 23.20 3.20} u1"},
	{"mercadopago", `{"body": {"type": "payment", "data": {"id": "7"}},
		"asked": {"id": 7, "external_reference": "1001", "status": "approved", "transaction_amount": 79.9, "shipping_amount": 75, "currency_id": "MXN", "payer": {}, "additional_info": {"items": [{"id": "TEA", "quantity": "2"}]}}}`,
		`.asked.payer.email = "a@example.com" | .asked.additional_info.items[0] += {title: "Tea", unit_price: "39.95"}
		| .asked.additional_info += {payer: {first_name: "Ana", last_name: "Uno", phone: {area_code: "55", number: 1234}},
			shipments: {receiver_address: {street_name: "Sur", street_number: 1, city_name: "Puebla", zip_code: "72000"}}}`,
		"1001 {Ana Uno a@example.com 55 1234 {Sur 1 Puebla 72000} {}} {75.00} {Tea 39.95 79.90}"},
	{"mercadopago", `{"body": {"type": "order", "data": {"id": "ORD1"}},
		"asked": {"id": "ORD1", "external_reference": "1001", "status": "processed", "total_amount": "79.90", "payer": {}, "items": [{"external_code": "TEA", "quantity": 2}]}}`,
		`.asked.payer += {first_name: "Ana", address: {city: "Puebla"}} | .asked.items[0] += {title: "Tea", unit_price: "39.95"}`,
		"1001 {Ana {} {Puebla}} {} {Tea 39.95 79.90}"},
	{"adyen", `{"body": {"eventCode": "AUTHORISATION", "success": "true", "pspReference": "P", "merchantReference": "1001", "amount": {"value": 100, "currency": "MXN"}}}`,
		`.body.additionalData = {shopperName: "[first name=Ana, infix=null, last name=Uno, gender=null]", shopperEmail: "a@example.com",
			"deliveryAddress.street": "Sur", "deliveryAddress.houseNumberOrName": "1", "billingAddress.city": "Puebla"}`,
		"1001 {Ana Uno a@example.com {Sur 1} {Puebla}} {}"},
	{"paddle", `{"body": {"event_type": "transaction.completed", "data": {"id": "1", "status": "completed", "currency_code": "MXN", "details": {"totals": {"grand_total": "2320"}},
		"items": [{"price": {"id": "TEA"}, "quantity": 2}], "payments": [{"status": "captured"}]}}}`,
		`.body.data.invoice_number = "325-1" | .body.data.payments[0].method_details.card.cardholder_name = "Ana Uno"
		| .body.data.details.line_items = [{id: "txnitm_1", price_id: "TEA", product: {name: "Tea"}, unit_totals: {total: "1160"}, totals: {total: "2320", tax: "320"}}]`,
		"325-1 {Ana Uno {} {}} {} {Tea 11.60 23.20 3.20} txnitm_1"},
	{"loyverse", `{"body": {"receipt_type": "SALE", "receipt_number": "2-1", "total_money": 58, "line_items": [{"sku": "TEA", "quantity": 2}]}}`,
		`.body.line_items[0] += {id: "l-1", item_name: "Tea", variant_name: "Green", price: 25, total_money: 58, line_taxes: [{type: "ADDED", money_amount: 8}]}`,
		"2-1 {{} {}} {} {Tea Green 29.00 58.00 8.00} l-1"},
	{"zettle", `{"body": {"eventName": "PurchaseCreated", "payload": {"purchaseUuid": "1", "amount": 2750, "currency": "MXN", "payments": [],
		"products": [{"type": "PRODUCT", "sku": "TEA", "quantity": "1.5"}, {"type": "CUSTOM_AMOUNT", "quantity": "1"}]}}}`,
		`.body.payload += {purchaseNumber: 412, discounts: [{percentage: 10}], serviceCharge: {title: "Post", amount: 500}} | .body.payload.products[1].unitPrice = 1000
		| .body.payload.products[0] += {id: "0", name: "Tea", unitPrice: 1000, vatPercentage: 25}`,
		"412 {{} {}} {Post 5.00} {Tea 10.00 13.50 2.70} 0"},
}

// Each preset reads what describes a sale, and no odd value in any of those fields sets the sale aside.
func TestSalesOfGatewaysAndTillsAreDescribed(t *testing.T) {
	testrun.Slow(t, "seven odd values for each field")
	for _, c := range describedSales {
		config, _ := source.Config{Name: "s", Preset: c.preset, With: map[string]string{"currency": "MXN"}}.Merged()
		m, err := mapping.Compile(config.Rules())
		if err != nil {
			t.Fatal(err)
		}
		query, err := gojq.Parse(`. as $plain | ` + c.fields + ` | (., (([ paths ] - [ $plain | paths ])[] as $added | setpath($added; null, true, "n/a\u0000", -1.5, [], [1], {})))
			| if .body.payload then .body.payload |= tojson else . end | [ .body, .asked | tojson ]`)
		if err != nil {
			t.Fatal(err)
		}
		forms := query.Run(read(t, c.plain))
		for n := 0; ; n++ {
			form, more := forms.Next()
			if !more {
				break
			}
			parts := form.([]any)
			r, err := m.Map(t.Context(), mapping.Delivery{Body: []byte(parts[0].(string)), Asked: []byte(parts[1].(string))}, order.Sender{})
			if err != nil || r.Kind != mapping.Order {
				t.Errorf("%s: %s %v\n%s", c.preset, r.Kind, err, parts)
			} else if got := describedAs(r.Sale); n == 0 && got != c.want {
				t.Errorf("%s:\n got %s\nwant %s", c.preset, got, c.want)
			}
		}
	}
}

var spareSpace = regexp.MustCompile(`(\{) | (\})`)

func describedAs(s *mapping.Sale) string {
	says := fmt.Sprintln(s.Number, s.Buyer, s.Shipping)
	for i, l := range s.Order.Lines {
		says += fmt.Sprintln(l.Sold, s.LineRefs[i]["line"])
	}
	return spareSpace.ReplaceAllString(strings.Join(strings.Fields(says), " "), "$1$2")
}
