package inbox

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// vendorSays is a webhook, the answer to its look-up, and the money of the order shop/1 after it.
type vendorSays struct{ body, asked, want string }

// tell has a preset's source hear of one order of 100.00 MXN. NOW in a body stands for a time after the go-live.
func tell(t *testing.T, preset string, story ...vendorSays) *rig {
	t.Helper()
	config, err := source.Config{Name: "shop", Preset: preset, Signature: "none", Credit: new(false), With: map[string]string{"currency": "MXN"}}.Merged()
	if err != nil {
		t.Fatal(err)
	}
	s, err := OpenSource(config, nil)
	if err != nil {
		t.Fatal(err)
	}
	api := &orderList{}
	s.API = api
	r := newRig(t, s)
	now := time.Now().UTC().Add(time.Second)
	times := strings.NewReplacer("NOW_GMT", now.Format("2006-01-02T15:04:05"), "NOW_UNIX", fmt.Sprint(now.Unix()), "NOW", now.Format(time.RFC3339))
	for i, says := range story {
		api.answer = func(string) ([]byte, error) { return []byte(times.Replace(says.asked)), nil }
		r.deliver(times.Replace(says.body) + strings.Repeat(" ", i)) // no repeat of the same bytes
		if got := r.moneyOf("shop/1"); got != says.want {
			t.Errorf("after delivery %d: %s, want %s\n%s", i+1, got, says.want, r.outcome())
		}
	}
	return r
}

// moneyOf is what is left of an order, with the topics of its open questions.
func (r *rig) moneyOf(orderID string) (says string) {
	r.t.Helper()
	err := r.db.View(r.t.Context(), func(tx *outbox.Tx) error {
		s, err := shop.In(tx).Statement(orderID)
		says = s.Left.String()
		for _, q := range s.Questions {
			says += " " + string(q.Topic)
		}
		return err
	})
	if err != nil {
		r.t.Fatal(err, r.outcome())
	}
	return says
}

func TestSquaresSumAndItsRefundsAreOne(t *testing.T) {
	payment := func(id string, cents, back int) string {
		return fmt.Sprintf(`{"type": "payment.updated", "data": {"object": {"payment": {"id": %q, "order_id": "1", "status": "COMPLETED", "created_at": "NOW",
			"total_money": {"amount": %d, "currency": "MXN"}, "refunded_money": {"amount": %d}, "refund_ids": ["R of %[1]s"]}}}}`, id, cents, back)
	}
	refund := func(id, of string, cents int) string {
		return fmt.Sprintf(`{"type": "refund.updated", "data": {"object": {"refund": {"id": %q, "payment_id": %q, "status": "COMPLETED", "created_at": "2026-01-01T00:00:00Z",
			"amount_money": {"amount": %d, "currency": "MXN"}}}}}`, id, of, cents)
	}
	const one = `{"order": {"id": "1", "total_money": {"amount": 10000}, "tenders": [{}]}}`
	tell(t, "square", vendorSays{payment("P1", 10000, 0), one, "100.00"},
		vendorSays{payment("P1", 10000, 3000), one, "70.00"}, vendorSays{refund("R1", "P1", 3000), "", "70.00"},
		vendorSays{refund("R2", "P1", 2000), "", "50.00"}, vendorSays{payment("P1", 10000, 5000), one, "50.00"})
	two := strings.Replace(one, "{}", "{}, {}", 1)
	tell(t, "square", vendorSays{payment("P2", 6000, 0), two, "100.00"},
		vendorSays{payment("P2", 6000, 1000), two, "90.00"}, vendorSays{refund("R of P2", "P2", 1000), "", "90.00"},
		vendorSays{refund("R of P1", "P1", 4000), "", "90.00"}, vendorSays{payment("P1", 4000, 4000), two, "50.00"})
}

func TestATillsPartRefund(t *testing.T) {
	const sale = `{"receipt_type": "SALE", "receipt_number": "1", "total_money": 100, "receipt_date": "NOW", "line_items": []}`
	const refund = `{"receipt_type": "REFUND", "receipt_number": "2", "refund_for": "1", "total_money": 20, "line_items": []`
	tell(t, "loyverse", vendorSays{sale, "", "100.00"}, vendorSays{refund + `}`, "", "80.00"}, vendorSays{refund + `}`, "", "80.00"},
		vendorSays{refund + `, "cancelled_at": "NOW"}`, "", "100.00 failed"})

	purchase := func(fields string) string {
		return fmt.Sprintf(`{"eventName": "PurchaseCreated", "payload": %q}`, `{"currency": "MXN", "created": "NOW", "products": [], `+fields+`}`)
	}
	tell(t, "zettle", vendorSays{purchase(`"purchaseUuid": "1", "amount": 10000, "payments": [{"uuid": "P", "type": "IZETTLE_CARD"}]`), "", "100.00"},
		vendorSays{purchase(`"purchaseUuid": "2", "amount": -2000, "payments": [{"type": "IZETTLE_CARD", "references": {"refundsPayment": "P"}}]`), "", "80.00"},
		vendorSays{purchase(`"purchaseUuid": "3", "amount": -2000, "refundsPurchaseUuid": "1", "payments": [{"type": "IZETTLE_CASH"}]`), "", "60.00"})
}

func TestAStripeDisputeThatIsWon(t *testing.T) {
	dispute := func(status string) string {
		return `{"type": "charge.dispute.updated", "data": {"object": {"object": "dispute", "id": "du_1", "payment_intent": "pi_1", "amount": 4000, "currency": "mxn", "status": "` + status + `"}}}`
	}
	tell(t, "stripe", vendorSays{`{"type": "checkout.session.completed", "created": NOW_UNIX, "data": {"object": {"id": "1", "payment_status": "paid",
		"payment_intent": "pi_1", "amount_total": 10000, "currency": "mxn"}}}`, `{"data": []}`, "100.00"},
		vendorSays{dispute("warning_needs_response"), "", "100.00"}, vendorSays{dispute("needs_response"), "", "60.00 dispute"},
		vendorSays{dispute("won"), "", "100.00"}, vendorSays{dispute("under_review"), "", "100.00"})
}

func TestWooCommercesRecordAndItsGatewayID(t *testing.T) {
	woo := func(refunds, modified string) string {
		return `{"id": 1, "status": "processing", "total": "100.00", "currency": "MXN", "date_paid_gmt": "NOW_GMT", "date_created_gmt": "NOW_GMT",
			"date_modified_gmt": "2026-01-01T00:0` + modified + `:00", "transaction_id": "ch_1", "line_items": [], "refunds": [` + refunds + `]}`
	}
	const record = `{"id": 51, "total": "-30.00"}`
	tell(t, "woocommerce", vendorSays{woo("", "1"), "", "100.00"}, vendorSays{woo(record, "2"), `{"code": "no list"}`, "70.00"},
		vendorSays{woo(record, "3"), `[{"id": 51, "refunded_payment": true, "meta_data": [{"key": "_stripe_refund_id", "value": "re_1"}]}]`, "70.00"},
		vendorSays{woo(record+`, {"id": 52, "total": "n/a"}`, "4"), `[]`, "70.00 flawed"})
}

func TestRefundsOfOtherGateways(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	const mp = `{"id": 7, "external_reference": "1", "transaction_amount": 100, "currency_id": "MXN", "date_approved": "NOW", "status": "approved"`
	const notice = `{"type": "payment", "data": {"id": "7"}}`
	tell(t, "mercadopago", vendorSays{notice, mp + `}`, "100.00"}, vendorSays{notice, mp + `, "transaction_amount_refunded": 30}`, "70.00"},
		vendorSays{notice, mp + `, "transaction_amount_refunded": 30, "refunds": [{"id": 8, "amount": 30, "status": "approved", "date_created": "2026-01-01T00:00:00Z"}]}`, "70.00"})

	adyen := func(code, psp string, cents int) string {
		return fmt.Sprintf(`{"notificationItems": [{"NotificationRequestItem": {"eventCode": %q, "pspReference": %q, "originalReference": "P", "merchantReference": "1",
			"success": "true", "eventDate": "NOW", "amount": {"value": %d, "currency": "MXN"}}}]}`, code, psp, cents)
	}
	tell(t, "adyen", vendorSays{adyen("AUTHORISATION", "P", 10000), "", "100.00"}, vendorSays{adyen("REFUND", "R1", 2000), "", "80.00"},
		vendorSays{adyen("REFUND", "R2", 2000), "", "60.00"}, vendorSays{adyen("REFUND_FAILED", "R1", 2000), "", "80.00 failed"})

	adjustment := func(status string) string {
		return `{"event_type": "adjustment.updated", "data": {"id": "adj_1", "action": "refund", "transaction_id": "1", "currency_code": "MXN", "totals": {"total": "2500"}, "status": "` + status + `"}}`
	}
	tell(t, "paddle", vendorSays{`{"event_type": "transaction.completed", "occurred_at": "NOW", "data": {"id": "1", "status": "completed", "currency_code": "MXN",
		"details": {"totals": {"grand_total": "10000"}}, "items": []}}`, "", "100.00"},
		vendorSays{adjustment("pending_approval"), "", "75.00"}, vendorSays{adjustment("approved"), "", "75.00"})
}

// Shopify's lines are what is left of them. Three of five are refunded before the order is first seen, and one after it.
func TestShopifysRefundedArticlesCountOnce(t *testing.T) {
	shopify := func(refunded ...int) string {
		left, refunds := 5, []string{}
		for i, n := range refunded {
			left, refunds = left-n, append(refunds, fmt.Sprintf(`{"id": %d, "refund_line_items": [{"quantity": %d, "line_item": {"sku": "TEA"}}],
				"transactions": [{"kind": "refund", "status": "success", "amount": "%d"}]}`, i+1, n, 20*n))
		}
		return fmt.Sprintf(`{"id": 1, "financial_status": "partially_refunded", "total_price_set": {"presentment_money": {"amount": "100", "currency_code": "MXN"}},
			"line_items": [{"sku": "TEA", "quantity": 5, "current_quantity": %d}], "refunds": [%s]}`, left, strings.Join(refunds, ","))
	}
	r := tell(t, "shopify", vendorSays{shopify(3), "", "40.00"})
	if _, err := (triage.Choice{Orders: []string{"shop/1"}, Do: "accept", Who: "test"}).Carry(t.Context(), r.db); err != nil {
		t.Fatal(err)
	}
	for _, c := range [][2]string{{shopify(3) + " ", "2"}, {shopify(3, 1), "1"}} {
		r.deliver(c[0])
		r.update(func(tx *outbox.Tx) error {
			s, err := shop.In(tx).Statement("shop/1")
			if len(s.Articles) != 1 || s.Articles[0].Left.String() != c[1] {
				t.Errorf("articles %+v, want %s left", s.Articles, c[1])
			}
			return err
		})
	}
}
