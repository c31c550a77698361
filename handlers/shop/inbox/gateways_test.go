package inbox

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/store/lab/testrun"
)

// adyenSays is an event about the payment P, whose order is 1.
func adyenSays(code, psp, reference string, cents int, more string) string {
	return fmt.Sprintf(`{"notificationItems": [{"NotificationRequestItem": {"eventCode": %q, "pspReference": %q, "originalReference": "P", "merchantReference": %q,
		"success": "true", "eventDate": %q, "amount": {"value": %d, "currency": "MXN"}, "additionalData": {%s}}}]}`,
		code, psp, reference, time.Now().Add(time.Minute).Format(time.RFC3339), cents, more)
}

func TestAdyensCapturesAreWhatWasPaid(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	paid, capture := adyenSays("AUTHORISATION", "P", "1", 10000, ""), adyenSays("CAPTURE", "C1", "1", 8000, "")
	tell(t, "adyen", vendorSays{paid, "", "100.00"}, vendorSays{capture, "", "80.00"}, vendorSays{capture, "", "80.00"},
		vendorSays{adyenSays("CAPTURE", "C2", "1", 3500, ""), "", "115.00"}, vendorSays{adyenSays("REFUND", "R", "1", 11500, ""), "", "0.00"})
	tell(t, "adyen", vendorSays{paid, "", "100.00"}, vendorSays{capture, "", "80.00"}, vendorSays{adyenSays("CANCELLATION", "X", "rest", 2000, ""), "", "80.00 stopped"})

	r := tell(t, "adyen")
	r.deliver(paid, capture) // news is settled first
	if got := r.moneyOf("shop/1"); got != "80.00" || r.count(`SELECT count(*) FROM orders`) != 1 {
		t.Errorf("a capture before its order leaves %s: %s", got, r.outcome())
	}
}

func TestACancellationFindsItsOrderByThePayment(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	paid, cancelled := adyenSays("AUTHORISATION", "P", "1", 10000, ""), adyenSays("CANCELLATION", "C", "void-77", 10000, "")
	tell(t, "adyen", vendorSays{paid, "", "100.00"}, vendorSays{cancelled, "", "0.00 stopped"})

	r := tell(t, "adyen")
	r.deliver(paid, cancelled) // as after an outage: the cancellation is settled first
	_, err := triage.Choice{Orders: []string{"shop/1"}, Do: "accept", Who: "test"}.Carry(t.Context(), r.db)
	if r.count(`SELECT count(*) FROM orders`) != 0 {
		t.Errorf("an order whose payment was cancelled is decided (%v): %s", err, r.outcome())
	}
}

const mpNotice = `{"type": "payment", "data": {"id": "7"}}`

func mpPayment(fields string) string {
	return `{"id": 7, "external_reference": "1", "transaction_amount": 100, "currency_id": "MXN", "date_approved": "NOW", ` + fields + `}`
}

func squarePayment(fields string) string {
	return `{"type": "payment.updated", "data": {"object": {"payment": {"id": "P", "order_id": "1", "status": "COMPLETED", "created_at": "NOW",
		"total_money": {"amount": 10000, "currency": "MXN"}` + fields + `}}}}`
}

const squareOrder = `{"order": {"id": "1", "total_money": {"amount": 10000}}}`

func TestDisputesHaveTheirOwnAmountAndEnd(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	adyen := func(code, want string) vendorSays {
		return vendorSays{adyenSays(code, "D", "1", 4000, `"disputeStatus": "Undefended"`), "", want}
	}
	tell(t, "adyen", vendorSays{adyenSays("AUTHORISATION", "P", "1", 10000, ""), "", "100.00"}, adyen("REQUEST_FOR_INFORMATION", "100.00"),
		adyen("NOTIFICATION_OF_CHARGEBACK", "60.00 dispute"), adyen("CHARGEBACK", "60.00 dispute"), adyen("CHARGEBACK_REVERSED", "100.00"),
		adyen("CHARGEBACK", "100.00"), adyen("SECOND_CHARGEBACK", "60.00 dispute"))

	square := func(id, payment, state, want string) vendorSays {
		return vendorSays{fmt.Sprintf(`{"type": "dispute.state.updated", "data": {"object": {"dispute": {"id": %q, "state": %q, "disputed_payment": {"payment_id": %q},
			"amount_money": {"amount": 4000, "currency": "MXN"}}}}}`, id, state, payment), "", want}
	}
	tell(t, "square", vendorSays{squarePayment(""), squareOrder, "100.00"}, square("D", "P", "INQUIRY_PROCESSING", "100.00"),
		square("D", "P", "EVIDENCE_REQUIRED", "60.00 dispute"), square("D", "P", "WON", "100.00"), square("E", "P", "ACCEPTED", "60.00 dispute"))
	split := `{"order": {"id": "1", "total_money": {"amount": 10000}, "tenders": [{"payment_id": "FIRST"}, {"payment_id": "P"}]}}`
	tell(t, "square", vendorSays{squarePayment(""), split, "100.00"}, square("D", "FIRST", "LOST", "60.00 dispute"))

	mp := func(detail, want string) vendorSays {
		return vendorSays{mpNotice, mpPayment(`"status": "charged_back", "status_detail": "` + detail + `"`), want}
	}
	paid := vendorSays{mpNotice, mpPayment(`"status": "approved"`), "100.00"}
	tell(t, "mercadopago", paid, mp("in_process", "0.00 dispute"), mp("reimbursed", "100.00"))
	tell(t, "mercadopago", paid, mp("in_process", "0.00 dispute"),
		vendorSays{`{"type": "topic_chargebacks_wh", "data": {"id": "23"}}`, `{"id": "23", "payments": [7], "amount": 40, "currency": "MXN"}`, "60.00 dispute"},
		mp("settled", "60.00 dispute"))
}

// An order was decided by a preset that read less of it. The first delivery of each story leaves out what that preset did not read.
func TestAnOrderOfAnOlderReadingRaisesNoAlarm(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	const shipped = `"status": "approved", "shipping_amount": 75`
	old := vendorSays{mpNotice, mpPayment(`"status": "approved"`), "100.00"}
	for name, r := range map[string]*rig{
		"mercadopago": tell(t, "mercadopago", old, vendorSays{mpNotice, mpPayment(shipped), "175.00"}, vendorSays{mpNotice, mpPayment(shipped), "175.00"},
			vendorSays{mpNotice, mpPayment(`"status": "refunded", "refunds": [{"id": 8, "amount": 175, "status": "approved"}]`), "0.00"}),
		"square":               tell(t, "square", vendorSays{squarePayment(""), squareOrder, "100.00"}, vendorSays{squarePayment(`, "customer_id": "C"`), squareOrder, "100.00"}),
		"square, out of order": tell(t, "square", vendorSays{squarePayment(`, "customer_id": "C"`), squareOrder, "100.00"}, vendorSays{squarePayment(""), squareOrder, "100.00"}),
		"adyen": tell(t, "adyen", vendorSays{adyenSays("AUTHORISATION", "P", "1", 10000, ""), "", "100.00"},
			vendorSays{adyenSays("AUTHORISATION", "P", "1", 10000, `"recurring.shopperReference": "C"`), "", "100.00"}),
	} {
		if r.count(`SELECT count(*) FROM deliveries WHERE reason LIKE 'says otherwise%'`) != 0 {
			t.Errorf("%s: %s", name, r.outcome())
		}
	}
	r := tell(t, "mercadopago", old, vendorSays{mpNotice, strings.Replace(mpPayment(shipped), "100", "90", 1), "100.00 dearer"})
	if r.count(`SELECT count(*) FROM deliveries WHERE reason LIKE 'says otherwise%'`) != 1 {
		t.Errorf("an amount that has really changed: %s", r.outcome())
	}
}

// Zettle's documented webhook of a refund has neither a flag nor its purchase.
func TestZettlesCashRefundFindsItsSaleByThePayment(t *testing.T) {
	purchase := func(fields string) string {
		return fmt.Sprintf(`{"eventName": "PurchaseCreated", "payload": %q}`, `{"currency": "MXN", "created": "NOW", "products": [], `+fields+`}`)
	}
	tell(t, "zettle", vendorSays{purchase(`"purchaseUuid": "1", "amount": 10000, "payments": [{"uuid": "P", "type": "IZETTLE_CASH"}]`), "", "100.00"},
		vendorSays{purchase(`"purchaseUuid": "2", "amount": -2000, "payments": [{"type": "IZETTLE_CASH", "references": {"refundsPayment": "P"}}]`), "", "80.00"},
		vendorSays{purchase(`"purchaseUUID1": "2", "amount": -2000, "refundsPurchaseUUID1": "1", "payments": [{"type": "IZETTLE_CASH"}]`), "", "80.00"})
}

func TestATillsRefundLowersADebtByItsOwnAmount(t *testing.T) {
	config, _ := source.Config{Name: "shop", Preset: "loyverse", Signature: "none", Unknown: UnknownAccept, With: map[string]string{"currency": "MXN", "unpaid": "Fiado"}}.Merged()
	s, err := OpenSource(config, nil)
	if err != nil {
		t.Fatal(err)
	}
	r := newRig(t, s)
	r.deliver(`{"receipt_type": "SALE", "receipt_number": "1", "customer_id": "C", "total_money": 900, "line_items": [{"sku": "A", "quantity": 1}], "payments": [{"name": "Fiado"}]}`)
	r.deliver(`{"receipt_type": "REFUND", "receipt_number": "2", "refund_for": "1", "total_money": 50, "payments": [{"name": "Cash"}]}`)
	if got := r.moneyOf("shop/1"); got != "850.00" || r.count(`SELECT count(*) FROM outbox WHERE status = 'pending'`) != 1 {
		t.Errorf("%s are left: %s", got, r.outcome())
	}
}

// Of two pages, the list finds the sale that a webhook has brought and one that it has not. It leaves out what is no sale.
func TestASaleByListAndByWebhookIsOne(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	const search, sold = "/v1/payments/search?", `"status": "approved", "collector_id": 5, "external_reference": "x"`
	purchase := func(id string) string {
		return `{` + id + `, "amount": 100, "currency": "MXN", "created": "NOW", "products": [], "payments": []}`
	}
	for preset, c := range map[string]struct {
		key, webhook string
		answers      map[string]string // by path and cursor
	}{
		"mercadopago": {"token", `{"type": "order", "data": {"id": "ORD1"}}`, map[string]string{
			search + "0": `{"paging": {"total": 7, "offset": 0}, "results": [{"id": 6, ` + sold + `, "point_of_interaction": {"references": [{"id": "ORD1", "type": "ORDER_MP"}]}},
				{"id": 1, ` + sold + `, "operation_type": "money_transfer"}, {"id": 2, ` + sold + `, "order": {"type": "mercadolibre"}},
				{"id": 3, "status": "approved", "payer_id": 5, "external_reference": "x"}, {"id": 4, "status": "approved"}, {"id": 5, "status": "rejected", "external_reference": "x"}]}`,
			search + "6":      `{"paging": {"total": 7, "offset": 6}, "results": [{"id": 7, ` + sold + `}]}`,
			"/v1/payments/7?": mpPayment(`"status": "approved"`),
			"/v1/orders/ORD1?": `{"id": "ORD1", "external_reference": "2", "status": "processed", "total_amount": "5", "currency": "MXN", "created_date": "NOW",
				"transactions": {"payments": [{"id": "PAY1", "status": "processed"}]}}`}},
		"zettle": {"client\napi.key", fmt.Sprintf(`{"eventName": "PurchaseCreated", "messageId": "m", "payload": %q}`, purchase(`"purchaseUuid": "2"`)), map[string]string{
			"/token?urn:ietf:params:oauth:grant-type:jwt-bearerclientapi.key": `{"access_token": "token", "expires_in": 7200}`,
			"/purchases/v2?":  `{"purchases": [` + purchase(`"purchaseUUID": "short", "purchaseUUID1": "2"`) + `], "lastPurchaseHash": "a"}`,
			"/purchases/v2?a": `{"purchases": [` + purchase(`"purchaseUUID1": "1"`) + `], "lastPurchaseHash": "b"}`,
			"/purchases/v2?b": `{"purchases": []}`}},
	} {
		now := strings.NewReplacer("NOW", time.Now().Add(time.Minute).Format(time.RFC3339))
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			asked := r.URL.Path + "?"
			for _, name := range []string{"offset", "lastPurchaseHash", "grant_type", "client_id", "assertion"} {
				asked += r.FormValue(name)
			}
			if c.answers[asked] == "" || (r.Method == http.MethodGet && r.Header.Get("Authorization") != "Bearer token") {
				t.Errorf("%s was asked for %s", preset, asked)
			}
			fmt.Fprint(w, now.Replace(c.answers[asked]))
		}))
		defer api.Close()
		file := filepath.Join(t.TempDir(), "key")
		if err := os.WriteFile(file, []byte(c.key), 0o600); err != nil {
			t.Fatal(err)
		}
		config := source.Config{Name: "shop", Preset: preset, Signature: "none", Credit: new(false), URL: api.URL, TokenFile: file,
			Pull: &source.Pull{Every: source.Duration{Duration: time.Hour, Given: true}}}
		if preset == "zettle" {
			config.TokenFile, config.ClientFile, config.TokenURL = "", file, "/token"
		}
		config, _ = config.Merged()
		s, err := OpenSource(config, http.DefaultTransport)
		if err != nil {
			t.Fatal(err)
		}
		r := newRig(t, s)
		r.deliver(now.Replace(c.webhook))
		if _, err := r.inbox.pull(t.Context(), s); err != nil {
			t.Fatal(err)
		}
		r.settle()
		if r.count(`SELECT count(*) FROM orders`) != 2 || r.count(`SELECT count(*) FROM deliveries WHERE state NOT IN ('decided', 'known') OR reason <> ''`) != 0 {
			t.Errorf("%s: %s", preset, r.outcome())
		}
	}
}
