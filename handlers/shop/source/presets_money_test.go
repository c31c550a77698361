package source_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/source"
	"comanda/schema/book"
)

// describeMoney writes a result's report in one line: "order; payment pi_1; shop refund reported 4.50 EUR id=1; complete".
func describeMoney(r mapping.Result, err error) string {
	switch {
	case err != nil:
		return "error: " + err.Error()
	case r.Kind == mapping.Skip:
		return "skip: " + r.Why
	}
	facts := []string{string(r.Kind)}
	add := func(applies bool, fact string) {
		if applies {
			facts = append(facts, fact)
		}
	}
	if r.Kind == mapping.Order {
		facts[0] += " of " + r.Sale.Order.Amount.String()
		add(r.Report.Total != nil && !r.Report.Total.Equal(r.Sale.Order.Amount), fmt.Sprint("now ", r.Report.Total))
	}
	add(r.Report.Payments != nil, "payment "+strings.Join(r.Report.Payments, " "))
	for _, m := range r.Report.Movements {
		facts = append(facts, describeMovement(m))
	}
	add(r.Report.Complete, "complete")
	add(r.Report.At != 0, "as of "+clock(r.Report.At))
	add(r.Report.Ends != "", string(r.Report.Ends))
	add(r.Report.AllBack, "all back")
	return strings.Join(facts, "; ")
}

func clock(millis int64) string { return time.UnixMilli(millis).UTC().Format("15:04") }

func describeMovement(m book.Movement) string {
	says := joined(" ", string(m.Teller), string(m.Kind), string(m.State), cmp.Or(m.Amount, "?"), m.Currency)
	if m.Teller == book.Shop && m.Way != "" {
		says += " by " + string(m.Way)
	}
	for _, name := range [][2]string{{"id", m.OwnID}, {"gateway", m.GatewayID}, {"key", m.Key}, {"of", m.Payment}} {
		if name[1] != "" {
			says += " " + name[0] + "=" + name[1]
		}
	}
	if m.Keyless {
		says += " keyless"
	}
	if m.At != 0 {
		says += " at " + clock(m.At)
	}
	for _, l := range m.Lines {
		says += ", " + l.Quantity.String() + " " + l.SKU
	}
	return says
}

// testMoney maps bodies of testdata/online, and compares what they say of money.
func testMoney(t *testing.T, preset string, deliveries []delivery) {
	config, _ := source.Config{Name: "s", Preset: preset}.Merged()
	m, err := mapping.Compile(config.Rules())
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range deliveries {
		t.Run(d.name, func(t *testing.T) {
			in := mapping.Delivery{Body: body(t, d.body)}
			if d.asked != "" {
				in.Asked = body(t, d.asked)
			}
			if got := describeMoney(m.Map(t.Context(), in, order.Sender{Prefix: "s/"})); got != d.want {
				t.Errorf("\n got %s\nwant %s", got, d.want)
			}
		})
	}
}

func TestShopifyMoney(t *testing.T) {
	const tea = `"refund_line_items": [{"quantity": 1, "line_item": {"sku": "TEA"}}, {"quantity": 1, "line_item": {"sku": "GIFT", "gift_card": true}}]`
	const dollars = `"shop_money": {"currency_code": "USD"}, `
	refund := func(more, transaction string) string {
		return `"refunds": [{"id": 9, ` + more + `"transactions": [{"id": 91, "kind": "refund", "amount": "10.00", "currency": "USD", ` + transaction + `}]}]}`
	}
	const done = "shop refund done 10.00 USD by gateway id=gid://shopify/Refund/9"
	testMoney(t, "shopify", []delivery{
		{name: "paid", body: `shopify {"updated_at": "2026-11-02T10:20:00-06:00"}`, want: "order of 39.90; complete; as of 16:20"},
		{name: "a webhook that leaves refunds out", body: `shopify {"refunds": null}`, want: "order of 39.90"},
		{name: "ours, pending", body: `shopify {` + refund(`"note": "comanda K-1", `, `"status": "pending", "processed_at": "2026-11-03T09:00:00Z"`),
			want: "order of 39.90; shop refund pending 10.00 USD by gateway id=gid://shopify/Refund/9 key=K-1 at 09:00; complete"},
		{name: "by hand, with articles", body: `shopify {"current_total_price_set": {"presentment_money": {"amount": "29.90"}}, ` + refund(`"note": "broken", `+tea+`, `, `"status": "success"`),
			want: "order of 39.90; " + done + ", 1 TEA; complete"},
		{name: "first seen after an exchange", body: `shopify {"total_outstanding": "0.00", "current_total_price_set": {"presentment_money": {"amount": "5.00"}}, ` +
			refund(tea+`, `, `"status": "success"`), want: "order of 15.00; now 39.90; " + done + ", 1 TEA; complete"},
		{name: "less than its articles", body: `shopify {"total_outstanding": "0.00", "current_total_price_set": {"presentment_money": {"amount": "5.00"}}, ` +
			refund(tea+`, "order_adjustments": [{"kind": "refund_discrepancy"}], `, `"status": "success"`), want: "order of 39.90; " + done + ", 1 TEA; complete"},
		{name: "of a manual payment", body: `shopify {` + refund(``, `"status": "success", "gateway": "cash"`),
			want: "order of 39.90; shop refund reported 10.00 USD id=gid://shopify/Refund/9; complete"},
		{name: "failed, and made again", body: `shopify {` + refund(tea+`, `, `"status": "failure"}, {"id": 92, "kind": "refund", "status": "success", "amount": "10.00"`),
			want: "order of 39.90; shop refund failed 10.00 USD by gateway id=gid://shopify/Refund/9; " + strings.Replace(done, "/9", "/9#92", 1) + ", 1 TEA; complete"},
		{name: "in the shop's currency", body: `shopify {` + refund(``, `"status": "success", "currency": "MXN"`),
			want: "order of 39.90; " + strings.Replace(done, "USD", "MXN", 1) + "; complete"},
		{name: "a line taken out after the payment", body: `shopify {"total_outstanding": "-9.95", "refunds": [{"id": 1, ` + tea + `, "transactions": []}],
			"current_total_price_set": {` + dollars + `"presentment_money": {"amount": "20.00"}}}`, want: "order of 29.95; now 20.00; complete"},
		{name: "the same in two currencies", body: `shopify {"total_outstanding": "-365.16", "current_total_price_set": {"presentment_money": {"amount": "20.00"}}}`,
			want: "order of 39.90; now 20.00; complete"},
		{name: "refunded", body: `shopify {"financial_status": "refunded", ` + refund(``, `"status": "success"`), want: "gone; " + done + "; complete"},
		{name: "refunded without a list", body: `shopify {"financial_status": "refunded", "cancelled_at": "2026-11-03T09:00:00Z"}`, want: "gone; complete; all back"},
		{name: "refunded and cancelled", body: `shopify {"financial_status": "refunded", "cancelled_at": "2026-11-03T09:00:00Z", ` + refund(``, `"status": "success"`),
			want: "gone; " + done + "; complete; cancelled"},
		{name: "cancelled", body: `shopify {"cancelled_at": "2026-11-03T09:00:00Z"}`, want: "gone; complete; cancelled"},
		{name: "voided and cancelled", body: `shopify {"financial_status": "voided", "cancelled_at": "2026-11-03T09:00:00Z"}`, want: "gone; complete; released"},
	})
}

func TestWooCommerceMoney(t *testing.T) {
	const one = `"refunds": [{"id": 51, "reason": "", "total": "-4.50"}]}`
	const paid, record = "order of 24.50; payment pi_812; ", "shop refund reported 4.50 EUR id=51"
	testMoney(t, "woocommerce", []delivery{
		{name: "charge and intent", body: `woocommerce {"transaction_id": "ch_1", "date_modified_gmt": "2026-11-02T16:20:00", "meta_data": [{"key": "_stripe_intent_id", "value": "pi_1"}]}`,
			want: "order of 24.50; payment ch_1 pi_1; complete; as of 16:20"},
		{name: "an intent that was given up", body: `woocommerce {"payment_method": "ppcp-gateway", "transaction_id": "CAP1", "meta_data": [{"key": "_stripe_intent_id", "value": "pi_1"}]}`,
			want: "order of 24.50; payment CAP1; complete"},
		{name: "a refund's id in the payment's place", body: `woocommerce {"transaction_id": "REF1", "meta_data": [{"key": "_ppcp_refunds", "value": ["REF1"]}], ` + one,
			want: "order of 24.50; " + record + "; complete"},
		{name: "without the shop's list", body: `woocommerce {` + one, want: paid + record + "; complete"},
		{name: "ours", body: `woocommerce {"refunds": [{"id": 51, "reason": "comanda K-1", "total": "-4.50"}]}`, want: paid + record + " key=K-1; complete"},
		{name: "ours, with its reason changed", body: `woocommerce {` + one, asked: `[{"id": 51, "meta_data": [{"key": "comanda", "value": "K-1"}]}]`, want: paid + record + " key=K-1; complete"},
		{name: "made by the gateway", body: `woocommerce {` + one, asked: `[{"id": 52}, {"id": 51, "refunded_payment": true, "date_created_gmt": "2026-11-03T09:00:00",
			"meta_data": [{"key": "_stripe_refund_id", "value": "re_1"}], "line_items": [{"sku": "", "variation_id": 61, "quantity": -1}, {"sku": "TEA", "quantity": 0}]}]`,
			want: paid + "shop refund done 4.50 EUR by gateway id=51 gateway=re_1 at 09:00, 1 variation-61; complete"},
		{name: "copied from the gateway", body: `woocommerce {` + one, asked: `[{"id": 51, "refunded_payment": false, "meta_data": [{"key": "_stripe_refund_id", "value": "re_1"}]}]`,
			want: paid + record + " gateway=re_1; complete"},
		{name: "the gateway has yet to answer", body: `woocommerce {"date_modified_gmt": "2020-11-03T08:59:59", ` + one,
			asked: `[{"id": 51, "refunded_payment": false, "date_created_gmt": "` + time.Now().UTC().Format("2006-01-02T15:04:05") + `"}]`,
			want:  "order of 24.50; payment pi_812; complete; as of 08:59"},
		{name: "dated in the future", body: `woocommerce {"date_modified_gmt": "2020-11-03T08:59:59", ` + one,
			asked: `[{"id": 51, "refunded_payment": false, "date_created_gmt": "2099-11-03T09:00:00"}]`, want: paid + record + " at 09:00; complete; as of 08:59"},
		{name: "a reason that only begins like ours", body: `woocommerce {"refunds": [{"id": 51, "reason": "comanda dice: efectivo\nok", "total": "-4.50"}]}`,
			want: paid + record + "; complete"},
		{name: "finished without the gateway", body: `woocommerce {"date_modified_gmt": "2026-11-03T09:00:00", "refunds": [{"id": 51, "reason": "", "total": "-4.50"}]}`,
			asked: `[{"id": 51, "refunded_payment": false, "date_created_gmt": "2026-11-03T09:00:00"}]`, want: paid + record + " at 09:00; complete; as of 09:00"},
		{name: "a list that is none", body: `woocommerce {` + one, asked: `{"code": "none"}`, want: "error: map refused it: the list of refunds is no array"},
		{name: "refunded while on hold", body: `woocommerce {"status": "on-hold", ` + one, want: paid + record + "; complete"},
		{name: "refunded", body: `woocommerce {"status": "refunded", ` + one, want: "gone; payment pi_812; " + record + "; complete"},
		{name: "refunded, without a record or a payment", body: `woocommerce {"status": "refunded", "transaction_id": ""}`, want: "gone; complete; all back"},
		{name: "cancelled", body: `woocommerce {"status": "cancelled", ` + one, want: "gone; " + record + "; complete; cancelled"},
	})
}

func TestStripeMoney(t *testing.T) {
	refund := func(fields string) string {
		return `stripe-refund {"data": {"object": {"charge": "ch_1", "created": 1793637000, ` + fields + `}}}`
	}
	dispute := func(status string) string {
		return refund(`"object": "dispute", "id": "du_1", "status": "` + status + `"`)
	}
	const news = "news; payment pi_1 ch_1; gateway "
	testMoney(t, "stripe", []delivery{
		{name: "by hand", body: refund(`"metadata": {"reason": "broken"}`), want: news + "refund done 19.90 USD gateway=re_1 of=pi_1 at 16:30"},
		{name: "ours", body: refund(`"status": "requires_action", "metadata": {"comanda": "K-1"}`), want: news + "refund pending 19.90 USD gateway=re_1 key=K-1 of=pi_1 at 16:30"},
		{name: "ours through WooCommerce", body: refund(`"status": "canceled", "metadata": {"reason": "comanda K-1"}`),
			want: news + "refund failed 19.90 USD gateway=re_1 key=K-1 of=pi_1 at 16:30"},
		{name: "of a charge without an intent", body: refund(`"payment_intent": null`), want: "news; payment ch_1; gateway refund done 19.90 USD gateway=re_1 of=ch_1 at 16:30"},
		{name: "an open dispute", body: dispute("needs_response"), want: news + "chargeback pending 19.90 USD gateway=du_1 of=pi_1 at 16:30"},
		{name: "a lost dispute", body: dispute("lost"), want: news + "chargeback done 19.90 USD gateway=du_1 of=pi_1 at 16:30"},
		{name: "a won dispute", body: dispute("won"), want: news + "chargeback failed 19.90 USD gateway=du_1 of=pi_1 at 16:30"},
		{name: "a dispute that is blocked", body: dispute(`prevented", "payment_method_details": {"card": {"case_type": "block"}}, "reason": "x`),
			want: news + "chargeback failed 19.90 USD gateway=du_1 of=pi_1 at 16:30"},
		{name: "a dispute that is resolved", body: dispute(`prevented", "payment_method_details": {"card": {"case_type": "resolution"}}, "reason": "x`),
			want: news + "chargeback done 19.90 USD gateway=du_1 of=pi_1 at 16:30"},
		{name: "a prevented dispute with a debit", body: dispute(`prevented", "balance_transactions": [{"amount": -1990}], "reason": "x`),
			want: news + "chargeback done 19.90 USD gateway=du_1 of=pi_1 at 16:30"},
		{name: "an inquiry", body: dispute("warning_needs_response"), want: "skip: an inquiry: no money was taken"},
		{name: "a closed inquiry", body: dispute("warning_closed"), want: "skip: an inquiry: no money was taken"},
	})
}

func TestMercadoPagoMoney(t *testing.T) {
	const refunds = `"refunds": [{"id": 7, "amount": 19.9, "status": "approved", "date_created": "2026-11-03T05:00:00.000-04:00"}]}`
	const payment, done = "payment 131000000007; ", "gateway refund done 19.90 BRL gateway=7 of=131000000007 keyless at 09:00"
	const order = `mercadopago {"type": "order"}`
	testMoney(t, "mercadopago", []delivery{
		{name: "partly refunded", body: `mercadopago`, asked: `mercadopago-payment {"transaction_amount_refunded": 19.9, ` + refunds, want: "order of 119.90; " + payment + done},
		{name: "its sum alone", body: `mercadopago`, asked: `mercadopago-payment {"transaction_amount_refunded": 19.9}`, want: "order of 119.90; " + payment + "shop sum reported 19.90 BRL"},
		{name: "under way", body: `mercadopago`, asked: `mercadopago-payment {` + strings.Replace(refunds, "approved", "in_process", 1),
			want: "order of 119.90; " + payment + strings.Replace(done, "done", "pending", 1)},
		{name: "refunded", body: `mercadopago`, asked: `mercadopago-payment {"status": "refunded", ` + refunds, want: "gone; " + payment + done},
		{name: "refunded without a list", body: `mercadopago`, asked: `mercadopago-payment {"status": "refunded"}`, want: "gone; " + payment + "all back"},
		{name: "charged back", body: `mercadopago`, asked: `mercadopago-payment {"status": "charged_back", "status_detail": "settled", "transaction_amount_refunded": 19.9}`,
			want: "news; " + payment + "shop chargeback done 100.00 BRL by gateway id=dispute-131000000007 gateway=dispute-131000000007 of=131000000007"},
		{name: "shipping apart, and the buyer's interest", body: `mercadopago`, asked: `mercadopago-payment {"shipping_amount": 75.1, "transaction_details": {"total_paid_amount": 210}}`,
			want: "order of 195.00; payment 131000000007"},
		{name: "a refunded order", body: order, asked: `mercadopago-order {"status_detail": "refunded",
			"transactions": {"refunds": [{"id": "REF1", "transaction_id": "PAY1", "amount": "119.90", "status": "processed"}]}}`,
			want: "gone; gateway refund done 119.90 BRL gateway=REF1 of=PAY1 keyless"},
		{name: "an order that was charged back", body: order, asked: `mercadopago-order {"status": "charged_back", "transactions": {"chargebacks": [{"transaction_id": "PAY1"}]}}`,
			want: "news; payment PAY1; shop chargeback pending 119.90 BRL by gateway id=dispute-ORD01JQ4S4KY8HWQ6NA5PXB65B3D3 gateway=dispute-ORD01JQ4S4KY8HWQ6NA5PXB65B3D3 of=PAY1"},
	})
}

func TestMoneyOfTills(t *testing.T) {
	const (
		payment  = ".body.data.object.payment"
		item     = `.body.notificationItems[0].NotificationRequestItem |= (.originalReference = "PAID1" | `
		ours     = "0a1b2c3d-0000-8000-9000-0123456789ab"
		receipt  = `.body.receipts[0] |= (.receipt_type = "REFUND" | .receipt_number = "2-1012" | .refund_for = "2-1011" | .total_money = 5`
		purchase = `.body.payload |= (.amount = -2500 | .purchaseUuid = "b3a7-2" | .products[0].quantity = "-0.250" | `
	)
	for _, c := range [][3]string{
		{"square", payment + `.source_type = "CASH"`, "order of 12.00; payment PAYtest0001; as of 15:04"},
		{"square", payment + `.refunded_money.amount = 250`, "order of 12.00; payment PAYtest0001; shop sum reported 2.50 USD; as of 15:04"},
		{"square", payment + `.refunded_money.amount = 1200`, "gone; payment PAYtest0001; shop sum reported 12.00 USD; as of 15:04"},
		{"square", `.asked.order.state = "CANCELED"`, "gone; payment PAYtest0001; as of 15:04; cancelled"},
		{"square-refund", `.`, "news; payment PAYtest0001; gateway refund done 12.00 USD gateway=PAYtest0001_REF01 key=KEY-1 of=PAYtest0001 at 08:59"},
		{"square-refund", `.body.data.object.refund |= (.status = "REJECTED" | del(.reason))`,
			"news; payment PAYtest0001; gateway refund failed 12.00 USD gateway=PAYtest0001_REF01 of=PAYtest0001 at 08:59"},

		{"adyen", item + `.eventCode = "REFUND")`, "news; payment PAID1; gateway refund done 49.95 EUR gateway=TESTPSP000000001 of=PAID1 at 15:04"},
		{"adyen", item + `.eventCode = "REFUND_FAILED" | .merchantReference = "` + ours + `")`,
			"news; payment PAID1; gateway refund failed 49.95 EUR gateway=TESTPSP000000001 key=" + ours + " of=PAID1 at 15:04"},
		{"adyen", item + `.eventCode = "CANCELLATION")`, "gone; payment PAID1; released"},
		{"adyen", item + `.eventCode = "CANCEL_OR_REFUND" | .additionalData["modification.action"] = "cancel")`, "gone; payment PAID1; released"},
		{"adyen", item + `.eventCode = "CANCEL_OR_REFUND" | .additionalData["modification.action"] = "refund")`,
			"gone; payment PAID1; gateway refund done 49.95 EUR gateway=TESTPSP000000001 of=PAID1 at 15:04"},
		{"adyen", item + `.eventCode = "CANCEL_OR_REFUND")`, "gone; payment PAID1; all back"},
		{"adyen", item + `.eventCode = "CAPTURE_FAILED")`, "gone; payment PAID1; cancelled"},
		{"adyen", item + `.eventCode = "CHARGEBACK")`, "news; payment PAID1; gateway chargeback done 49.95 EUR gateway=TESTPSP000000001 of=PAID1 at 15:04"},
		{"adyen", item + `.eventCode = "EXPIRE" | del(.originalReference))`, "gone; payment TESTPSP000000001; released"},
		{"adyen", item + `.eventCode = "CANCEL_OR_REFUND" | .success = "false" | .merchantReference = "` + ours + `")`,
			"news; payment PAID1; gateway refund failed 49.95 EUR gateway=TESTPSP000000001 key=" + ours + " of=PAID1 at 15:04"},

		{"paddle-adjustment", `.body.data.type = "full"`, "news; payment txn_01test; gateway refund done 10.00 USD gateway=adj_01test of=txn_01test"},
		{"paddle-adjustment", `.body.data |= (.status = "pending_approval" | .reason = "refund: broken")`,
			"news; payment txn_01test; gateway refund pending 10.00 USD gateway=adj_01test of=txn_01test"},
		{"paddle-adjustment", `.body.data.action = "chargeback"`, "news; payment txn_01test; gateway chargeback done 10.00 USD gateway=adj_01test of=txn_01test"},
		{"paddle-adjustment", `.body.data.action = "chargeback_warning"`, "news; payment txn_01test; gateway chargeback pending 10.00 USD gateway=adj_01test of=txn_01test"},
		{"paddle-adjustment", `.body.data |= (.action = "chargeback" | .status = "reversed")`,
			"news; payment txn_01test; gateway chargeback failed 10.00 USD gateway=adj_01test of=txn_01test"},

		{"loyverse", receipt + `)`, "news; shop refund reported 5.00 MXN id=2-1012 at 15:04, 0.385 10007"},
		{"loyverse", receipt + ` | .cancelled_at = "2026-11-03T16:00:00Z")`, "news; shop refund failed 5.00 MXN id=2-1012 at 15:04, 0.385 10007"},
		{"loyverse", `.body.receipts[0].cancelled_at = "2026-11-03T16:00:00Z"`, "gone; cancelled"},

		{"zettle", purchase + `.refundsPurchaseUuid = "b3a7-1" | .payments[0].type = "IZETTLE_CASH")`, "news; shop refund reported 25.00 SEK id=b3a7-2 at 15:04, 0.250 COFFEE-1KG"},
		{"zettle", purchase + `.payments[0].references.refundsPayment = "pay-0")`,
			"news; payment pay-0; shop refund done 25.00 SEK by gateway id=b3a7-2 of=pay-0 at 15:04, 0.250 COFFEE-1KG"},
	} {
		r := resultsOf(t, c[0], c[1], "MXN")[0]
		if got := describeMoney(r.Result, r.err); got != c[2] {
			t.Errorf("%s as %s:\n got %s\nwant %s", c[0], c[1], got, c[2])
		}
	}
}

// WooCommerce's list of refunds is asked for only when the order has some, below the shop's own address, and needs no key.
func TestWooCommerceAsksForRefunds(t *testing.T) {
	own := source.Config{Name: "s", Preset: "woocommerce", SecretFile: "secret", URL: "https://shop.example/blog/"}
	config, _ := own.Merged()
	m, err := mapping.Compile(config.Rules())
	if err != nil {
		t.Fatal(err)
	}
	for patch, want := range map[string]string{`{}`: "", `{"refunds": [{"id": 51}]}`: "https://shop.example/blog/wp-json/wc/v3/orders/812/refunds?per_page=100"} {
		if l, _, err := m.Lookup(t.Context(), mapping.Delivery{Body: body(t, "woocommerce "+patch)}); err != nil || l.Address != want {
			t.Errorf("%s: asks %q, %v", patch, l.Address, err)
		}
	}
	if faults := own.Check(); faults != nil {
		t.Errorf("without a key: %v", faults)
	}
	own.Ask = `"/other"`
	if faults := own.Check(); len(faults) != 1 || !strings.Contains(fmt.Sprint(faults), "give token-file") {
		t.Errorf("with a look-up of its own and no key: %v", faults)
	}
}
