package source_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/source"
)

// delivery is one body and what a preset makes of it.
type delivery struct {
	name  string
	body  string // a file of testdata/online, and behind it what differs from it (a JSON merge patch)
	asked string // the answer to the look-up, written the same way
	want  string // see mapped
}

func TestShopifyPreset(t *testing.T) {
	const id = "s/900719925474099301"
	const paid = id + " of s/900719925474099402: 39.90 USD for 3 TEA, 1 variant-61; by shopify_payments; paid 2026-11-02T16:14:58Z"
	testPreset(t, "shopify", []delivery{
		{name: "paid, two lines of one SKU, one without", body: `shopify`, want: paid},
		{name: "unpaid", body: `shopify {"financial_status": "pending"}`, want: "skip: not paid: pending"},
		{name: "authorized, not captured", body: `shopify {"financial_status": "authorized"}`, want: "skip: not paid: authorized"},
		{name: "voided", body: `shopify {"financial_status": "voided"}`, want: "gone " + id + ": voided"},
		{name: "a dispute that the shop accepts", body: `{"id": 5, "order_id": 7, "type": "chargeback", "status": "accepted", "amount": "11.50", "currency": "USD", "reason": "fraudulent"}`,
			want: "news s/7 gid://shopify/ShopifyPaymentsDispute/5: accepted, 11.50 USD, fraudulent"},
		{name: "refunded", body: `shopify {"financial_status": "refunded"}`, want: "gone " + id + ": refunded"},
		{name: "cancelled, though paid", body: `shopify {"cancelled_at": "2026-11-03T09:00:00-06:00"}`, want: "gone " + id + ": cancelled"},
		{name: "a test order", body: `shopify {"test": true}`, want: "skip: a test order"},
		{name: "a refund's own event", body: `shopify-refund`, want: "skip: a part of an order: Order update brings the whole"},
		{name: "partly refunded", body: `shopify {"financial_status": "partially_refunded",
			"current_total_price_set": {"presentment_money": {"amount": "27.45"}},
			"refunds": [{"transactions": [{"kind": "refund", "status": "success", "amount": "10.10", "currency": "USD"}, {"kind": "refund", "status": "failure", "amount": "10.10"}]},
			            {"transactions": [{"kind": "refund", "status": "pending", "amount": "2.35", "currency": "USD"}]}]}`,
			want: id + " of s/900719925474099402: 39.90 USD less 12.45 for 3 TEA, 1 variant-61; by shopify_payments; paid 2026-11-02T16:14:58Z"},
		{name: "partly refunded in the shop's currency", body: `shopify {"financial_status": "partially_refunded",
			"refunds": [{"transactions": [{"kind": "refund", "status": "success", "amount": "185.00", "currency": "MXN"}]}]}`,
			want: paid},
		{name: "a line taken out before it was paid", body: `shopify {"current_total_price_set": {"presentment_money": {"amount": "29.95"}},
			"line_items": [{"sku": "TEA", "quantity": 2, "current_quantity": 2}, {"sku": "CUP", "quantity": 1, "current_quantity": 0}]}`,
			want: id + " of s/900719925474099402: 29.95 USD for 2 TEA; by shopify_payments; paid 2026-11-02T16:14:58Z"},
		{name: "a gift card and a card", body: `shopify {"payment_gateway_names": ["gift_card", "shopify_payments"]}`,
			want: strings.Replace(paid, "by ", "by gift_card, ", 1)},
		{name: "a gift card is bought", body: `shopify {"line_items": [{"sku": "GIFT-50", "quantity": 1, "variant_id": 9, "gift_card": true}]}`,
			want: id + " of s/900719925474099402: 39.90 USD for nothing; by shopify_payments; paid 2026-11-02T16:14:58Z"},
		{name: "a guest at the till", body: `shopify {"customer": null, "payment_gateway_names": ["cash"], "location_id": 31}`,
			want: id + " of a guest: 39.90 USD for 3 TEA, 1 variant-61; by cash at 31; paid 2026-11-02T16:14:58Z"},
		{name: "a currency without decimals", body: `shopify {"current_total_price_set": {"presentment_money": {"amount": "5900", "currency_code": "JPY"}}}`,
			want: strings.Replace(paid, "39.90 USD", "5900 JPY", 1)},
		{name: "a currency with three decimals", body: `shopify {"current_total_price_set": {"presentment_money": {"amount": "12.345", "currency_code": "KWD"}}}`,
			want: strings.Replace(paid, "39.90 USD", "12.345 KWD", 1)},
		{name: "something else", body: `woocommerce`,
			want: "error: map refused it: no financial_status: this is no order, or the webhook leaves it out"},
	})
}

func TestWooCommercePreset(t *testing.T) {
	const paid = "s/812 of s/7: 24.50 EUR for 3 TEA, 1 variation-61, 1 product-9; by stripe pi_812; paid 2026-11-02T16:16:10Z"
	testPreset(t, "woocommerce", []delivery{
		{name: "paid, two lines of one SKU, two without", body: `woocommerce`, want: paid},
		{name: "completed", body: `woocommerce {"status": "completed"}`, want: paid},
		{name: "a state of a plug-in", body: `woocommerce {"status": "packed"}`, want: paid},
		{name: "unpaid", body: `woocommerce {"status": "pending", "date_paid_gmt": null}`, want: "skip: not paid: pending"},
		{name: "paid, then failed", body: `woocommerce {"status": "failed"}`, want: "gone s/812: payment failed"},
		{name: "a line without a quantity", body: `woocommerce {"transaction_id": 5, "line_items": [{"sku": "A"}]}`, want: "error: line_items[0].quantity is missing or null: the expression found no such field in the body"},
		{name: "paid, and held back", body: `woocommerce {"status": "on-hold"}`, want: "skip: not paid: on-hold"},
		{name: "processing without a payment", body: `woocommerce {"date_paid_gmt": null}`, want: "skip: not paid: no date_paid"},
		{name: "cancelled", body: `woocommerce {"status": "cancelled"}`, want: "gone s/812: cancelled"},
		{name: "refunded", body: `woocommerce {"status": "refunded"}`, want: "gone s/812 pi_812: refunded"},
		{name: "partly refunded", body: `woocommerce {"refunds": [{"id": 1, "total": "-4.50"}, {"id": 2, "total": "-0.10"}]}`, asked: `[]`,
			want: "ask /wp-json/wc/v3/orders/812/refunds?per_page=100, then " + strings.Replace(paid, "EUR", "EUR less 4.60", 1)},
		{name: "cash on delivery, by a guest", body: `woocommerce {"customer_id": 0, "payment_method": "cod", "transaction_id": ""}`,
			want: strings.NewReplacer("of s/7", "of a guest", "stripe pi_812", "cod").Replace(paid)},
		{name: "one payment of Mercado Pago", body: `woocommerce {"payment_method": "woo-mercado-pago-basic", "transaction_id": "", "meta_data": [{"key": "_Mercado_Pago_Payment_IDs", "value": "131000000007"}]}`,
			want: strings.Replace(paid, "stripe pi_812", "woo-mercado-pago-basic 131000000007", 1)},
		{name: "several payments", body: `woocommerce {"payment_method": "woo-mercado-pago-basic", "meta_data": [{"key": "_Mercado_Pago_Payment_IDs", "value": "131000000007, 131000000008"}]}`,
			want: strings.Replace(paid, "stripe pi_812", "woo-mercado-pago-basic", 1)},
		{name: "goods by weight, a large id", body: `woocommerce {"id": 900719925474099301, "line_items": [{"sku": "HAM", "quantity": 0.250, "product_id": 3, "variation_id": 0}]}`,
			want: "s/900719925474099301 of s/7: 24.50 EUR for 0.250 HAM; by stripe pi_812; paid 2026-11-02T16:16:10Z"},
		{name: "a currency without decimals", body: `woocommerce {"currency": "CLP", "total": "18000"}`,
			want: strings.Replace(paid, "24.50 EUR", "18000 CLP", 1)},
		{name: "a currency with three decimals", body: `woocommerce {"currency": "KWD", "total": "1.234"}`,
			want: strings.Replace(paid, "24.50 EUR", "1.234 KWD", 1)},
		{name: "something else", body: `shopify-refund`,
			want: "error: map refused it: this is no order: give the webhook the topic Order updated"},
	})
}

func TestStripePreset(t *testing.T) {
	const ask = "ask /v1/checkout/sessions/cs_live_1/line_items?limit=100&expand[]=data.price.product, then "
	const paid = ask + "s/cs_live_1 of s/cus_1: 19.90 USD for 3 TEA, 1 price_3; by stripe pi_1; paid 2026-11-02T16:15:00Z"
	testPreset(t, "stripe", []delivery{
		{name: "paid, two lines of one SKU, one without", body: `stripe`, asked: `stripe-lines`, want: paid},
		{name: "paid days later", body: `stripe {"type": "checkout.session.async_payment_succeeded"}`, asked: `stripe-lines`, want: paid},
		{name: "unpaid", body: `stripe {"data": {"object": {"payment_status": "unpaid"}}}`, want: "skip: not paid yet"},
		{name: "never paid", body: `stripe {"type": "checkout.session.async_payment_failed"}`,
			want: "skip: event checkout.session.async_payment_failed"},
		{name: "a card is saved", body: `stripe {"data": {"object": {"mode": "setup", "payment_status": "no_payment_required"}}}`,
			want: "skip: a card was saved, nothing was sold"},
		{name: "a subscription", body: `stripe {"data": {"object": {"mode": "subscription", "payment_intent": null}}}`,
			asked: `stripe-lines`,
			want:  strings.Replace(paid, " pi_1", "", 1)},
		{name: "a trial", body: `stripe {"data": {"object": {"mode": "subscription", "payment_status": "no_payment_required"}}}`,
			want: "skip: a free trial: nothing was paid"},
		{name: "a voucher over the whole sum", body: `stripe {"data": {"object": {"payment_status": "no_payment_required", "amount_total": 0, "payment_intent": null}}}`,
			asked: `stripe-lines`, want: strings.NewReplacer("19.90", "0.00", " pi_1", "").Replace(paid)},
		{name: "a guest", body: `stripe {"data": {"object": {"customer": null}}}`, asked: `stripe-lines`,
			want: strings.Replace(paid, "s/cus_1", "a guest", 1)},
		{name: "a test order", body: `stripe {"livemode": false}`, want: "skip: a test order"},
		{name: "the payment's own event", body: `stripe {"type": "payment_intent.succeeded"}`,
			want: "skip: event payment_intent.succeeded"},
		{name: "a currency without decimals", body: `stripe {"data": {"object": {"currency": "jpy"}}}`, asked: `stripe-lines`,
			want: strings.Replace(paid, "19.90 USD", "1990 JPY", 1)},
		{name: "a currency with three decimals", body: `stripe {"data": {"object": {"currency": "kwd"}}}`, asked: `stripe-lines`,
			want: strings.Replace(paid, "19.90 USD", "1.990 KWD", 1)},
		{name: "refunded by hand", body: `stripe-refund`, want: "news pi_1 re_1: succeeded, 19.90 USD"},
		{name: "partly refunded by hand", body: `stripe-refund {"data": {"object": {"amount": 500}}}`,
			want: "news pi_1 re_1: succeeded, 5.00 USD"},
		{name: "our own refund", body: `stripe-refund {"data": {"object": {"metadata": {"comanda": "refund:1"}}}}`,
			want: "news pi_1 re_1 refund:1: succeeded, 19.90 USD"},
		{name: "our own refund fails", body: `stripe-refund {"type": "refund.failed", "data": {"object": {"status": "failed", "failure_reason": "expired_or_canceled_card", "metadata": {"comanda": "refund:1"}}}}`,
			want: "news pi_1 re_1 refund:1: failed, 19.90 USD, expired_or_canceled_card"},
		{name: "the charge's total", body: `stripe-refund {"type": "charge.refunded", "data": {"object": {"object": "charge"}}}`,
			want: "skip: event charge.refunded"},
	})
}

func TestMercadoPagoPreset(t *testing.T) {
	const ask = "ask /v1/payments/131000000007, then "
	const paid = ask + "s/A-1001 of s/300444925: 119.90 BRL for 3 TEA, 1 Gift wrap; by mercadopago 131000000007; paid 2026-11-02T16:15:04Z"
	const askOrder = "ask /v1/orders/ORD01JQ4S4KY8HWQ6NA5PXB65B3D3, then "
	const order = `mercadopago {"type": "order", "action": "order.processed", "data": {"id": "ORD01JQ4S4KY8HWQ6NA5PXB65B3D3"}}`
	const paidOrder = askOrder + "s/A-1002 of s/300444925-x: 119.90 BRL for 3 TEA; by mercadopago PAY01M6M2AFG56RCD7JR936GPPPYM; made 2026-11-02T16:15:00Z"
	testPreset(t, "mercadopago", []delivery{
		{name: "paid, two lines of one SKU, one without", body: `mercadopago`, asked: `mercadopago-payment`, want: paid},
		{name: "first news of a paid one", body: `mercadopago {"action": "payment.created"}`, asked: `mercadopago-payment`, want: paid},
		{name: "the older form", body: `mercadopago {"type": null, "data": null, "topic": "payment", "resource": "https://api.mercadolibre.com/collections/notifications/131000000007"}`,
			asked: `mercadopago-payment`, want: paid},
		{name: "unpaid", body: `mercadopago`, asked: `mercadopago-payment {"status": "pending"}`, want: ask + "skip: not paid: pending"},
		{name: "never paid", body: `mercadopago`, asked: `mercadopago-payment {"status": "cancelled"}`,
			want: ask + "skip: not paid: cancelled"},
		{name: "refunded", body: `mercadopago`, asked: `mercadopago-payment {"status": "refunded"}`, want: ask + "gone s/A-1001 131000000007: refunded"},
		{name: "partly refunded", body: `mercadopago`,
			asked: `mercadopago-payment {"status_detail": "partially_refunded", "transaction_amount_refunded": 19.9}`,
			want:  strings.Replace(paid, "BRL", "BRL less 19.90", 1)},
		{name: "a guest, no lines, no reference", body: `mercadopago`,
			asked: `mercadopago-payment {"payer": {"id": null}, "additional_info": {"items": null}, "external_reference": null}`,
			want:  ask + "s/131000000007 of a guest: 119.90 BRL for nothing; by mercadopago 131000000007; paid 2026-11-02T16:15:04Z"},
		{name: "a currency without decimals", body: `mercadopago`, asked: `mercadopago-payment {"currency_id": "CLP", "transaction_amount": 18000}`,
			want: strings.Replace(paid, "119.90 BRL", "18000 CLP", 1)},
		{name: "a test order", body: `mercadopago {"live_mode": false}`, want: "skip: a test order"},
		{name: "the merchant order beside the payment", body: `mercadopago {"type": "topic_merchant_order_wh"}`,
			want: "skip: event topic_merchant_order_wh"},
		{name: "an order of the Orders API", body: order, asked: `mercadopago-order`, want: paidOrder},
		{name: "an order with a country alone", body: order, asked: `mercadopago-order {"currency": null, "country_code": "MEX"}`, want: strings.Replace(paidOrder, "BRL", "MXN", 1)},
		{name: "an order with neither", body: order, asked: `mercadopago-order {"currency": null}`,
			want: askOrder + `error: map refused it: the order names no currency: give the source with = { currency = "MXN" }, or whichever is yours`},
		{name: "unpaid order", body: order, asked: `mercadopago-order {"status": "action_required"}`,
			want: askOrder + "skip: not paid: action_required"},
		{name: "refunded order", body: order, asked: `mercadopago-order {"status_detail": "refunded"}`,
			want: askOrder + "gone s/A-1002: refunded"},
		{name: "an order with two payments, partly refunded", body: order, asked: `mercadopago-order {"transactions": {
			"payments": [{"id": "PAY1", "status": "processed"}, {"id": "PAY2", "status": "processed"}], "refunds": [{"amount": "9.90", "status": "processed"}]}}`,
			want: strings.NewReplacer("BRL", "BRL less 9.90", " PAY01M6M2AFG56RCD7JR936GPPPYM", "").Replace(paidOrder)},
	})
}

// testPreset maps each delivery and compares it with the wanted result.
func testPreset(t *testing.T, preset string, deliveries []delivery) {
	config, err := source.Config{Name: "s", Preset: preset}.Merged()
	if err != nil {
		t.Fatal(err)
	}
	m, err := mapping.Compile(config.Rules())
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range deliveries {
		t.Run(d.name, func(t *testing.T) {
			if got := mapped(t, m, d); got != d.want {
				t.Errorf("got  %s\nwant %s", got, d.want)
			}
		})
	}
}

// mapped says in one line what became of a delivery: the look-up if there is one, and the result.
func mapped(t *testing.T, m *mapping.Mapping, d delivery) string {
	in := mapping.Delivery{Body: body(t, d.body), Headers: map[string]string{}}
	address, skipped, err := m.Question(context.Background(), in)
	switch {
	case err != nil:
		return "error: " + err.Error()
	case skipped != nil:
		return describe(*skipped)
	case address != "":
		in.Asked, address = body(t, d.asked), "ask "+address+", then "
	}
	result, err := m.Map(context.Background(), in, order.Sender{Prefix: "s/"})
	if err != nil {
		return address + "error: " + err.Error()
	}
	return address + describe(result)
}

func describe(r mapping.Result) string {
	switch r.Kind {
	case mapping.Skip:
		return "skip: " + r.Why
	case mapping.Gone:
		return "gone " + joined(" ", r.OrderID, r.Payment) + ": " + r.Why
	case mapping.News:
		n := r.News
		return "news " + joined(" ", n.OrderID, n.Payment, n.Refund, n.Key) + ": " + joined(", ", n.State, strings.TrimSpace(n.Amount+" "+n.Currency), n.Says)
	}
	return describeSale(r.Sale)
}

// joined leaves out empty parts.
func joined(between string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), between)
}

// body reads a file of testdata/online and changes it as a JSON merge patch says that stands behind its name. JSON
// without a name is taken as it is.
func body(t *testing.T, text string) []byte {
	t.Helper()
	if strings.IndexAny(text, "[{") == 0 {
		return []byte(text)
	}
	name, patch, _ := strings.Cut(text, " ")
	file, err := os.ReadFile("testdata/online/" + name + ".json")
	if err != nil {
		t.Fatal(err)
	}
	whole, err := json.Marshal(merge(read(t, string(file)), read(t, cmp.Or(patch, "{}"))))
	if err != nil {
		t.Fatal(err)
	}
	return whole
}

func read(t *testing.T, text string) (value any) {
	t.Helper()
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&value); err != nil {
		t.Fatal(err)
	}
	return value
}

// merge is RFC 7396, but null stays as a value: vendors send it.
func merge(to, patch any) any {
	changes, ok := patch.(map[string]any)
	if !ok {
		return patch
	}
	object, ok := to.(map[string]any)
	if !ok {
		object = map[string]any{}
	}
	for name, value := range changes {
		object[name] = merge(object[name], value)
	}
	return object
}

// describeSale writes an order in one line: "s/1 of s/7: 24.50 EUR less 4.50 for 3 TEA; by stripe pi_1 at 31; paid 2026-11-02T16:15:00Z".
func describeSale(s *mapping.Sale) string {
	o := s.Order
	whose, money := o.CustomerID, o.Amount.String()+" "+o.Currency
	if s.Guest {
		whose = "a guest"
	}
	if o.Unpaid {
		money += " unpaid"
	}
	if !o.Deposit.IsZero() {
		money += " but for " + o.Deposit.String()
	}
	if !s.GivenBack.IsZero() {
		money += " less " + s.GivenBack.String()
	}
	var lines []string
	for _, line := range o.Lines {
		lines = append(lines, line.Amount()+" "+line.SKU)
	}
	when := "made " + s.CreatedAt.Format(time.RFC3339)
	if !s.PaidAt.IsZero() {
		when = "paid " + s.PaidAt.Format(time.RFC3339)
	}
	by := joined(" ", "by", s.Refs["gateway"], s.Refs["payment"])
	if at := s.Refs["location"]; at != "" {
		by += " at " + at
	}
	return fmt.Sprintf("%s of %s: %s for %s; %s; %s", o.OrderID, whose, money, cmp.Or(strings.Join(lines, ", "), "nothing"), by, when)
}

// Buyers can write note attributes, so one counts as the payment's id only if the shop names it.
func TestShopifyPaymentAttribute(t *testing.T) {
	const note = `{"name": "payment", "value": "pi_1"}`
	for _, c := range []struct{ attribute, gateways, notes, want string }{
		{"payment", `"stripe"`, note, "by stripe pi_1;"},
		{"", `"stripe"`, note + `, {"value": "pi_2"}`, "by stripe;"},
		{"intent", `"stripe"`, note, "by stripe;"},
		{"payment", `"stripe"`, note + "," + note, "by stripe;"},
		{"payment", `"gift_card", "stripe"`, note, "by gift_card, stripe;"},
	} {
		config, _ := source.Config{Name: "s", Preset: "shopify"}.Merged()
		if c.attribute != "" {
			config.With = map[string]string{"payment-attribute": c.attribute}
		}
		m, err := mapping.Compile(config.Rules())
		if err != nil {
			t.Fatal(err)
		}
		got := mapped(t, m, delivery{body: `shopify {"payment_gateway_names": [` + c.gateways + `], "note_attributes": [` + c.notes + `]}`})
		if !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
