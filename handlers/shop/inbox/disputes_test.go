package inbox

import (
	"strings"
	"testing"
	"time"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// wantsBack compares the kinds and states of all that has taken money of the order back, each as it stands last.
func (w *wooShop) wantsBack(want string) {
	w.t.Helper()
	var all []string
	for _, r := range w.statement().Refunds {
		all = append(all, string(r.Kind)+" "+string(r.State))
	}
	if got := strings.Join(all, ", "); got != want {
		w.t.Errorf("got  %s\nwant %s\n%s", got, want, w.outcome())
	}
}

func disputedAtWooPayments(t *testing.T) *wooShop {
	w := newWooShop(t, "woocommerce")
	w.change(`"line_items": [], "payment_method": "woocommerce_payments"`)
	w.answer = disputeNote
	w.change(`"status": "on-hold"`)
	w.answer = ""
	return w
}

func refundedFor(reason string) string {
	return `"status": "refunded", "refunds": [{"id": 5, "total": "-100.00", "reason": "` + reason + `"}]`
}

func TestWooPaymentsLosesADisputeInAnyLanguage(t *testing.T) {
	for _, reason := range []string{"Dispute lost.", "Disputa perdida.", "Anfechtung verloren."} {
		w := disputedAtWooPayments(t)
		w.change(refundedFor(reason))
		w.wantsBack("chargeback failed, chargeback done")
		w.change(`"status": "on-hold"`) // later messages neither count it again, nor open another dispute
		w.change(`"status": "cancelled"`)
		w.wantsBack("chargeback failed, chargeback done")
	}
}

func TestOtherRecordsAreNoLostDispute(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(`"line_items": [], "payment_method": "woocommerce_payments"`)
	w.change(refundedFor("Dispute lost."))
	w.wantsBack("refund reported")

	w = disputedAtWooPayments(t)
	w.answer = `[{"id": 5, "refunded_payment": true}]`
	w.change(refundedFor("the customer has asked"))
	w.wantsBack("chargeback failed, refund done")

	w = disputedAtWooPayments(t) // cash goes back, and then the dispute is won
	w.change(`"refunds": [{"id": 5, "total": "-20.00", "reason": "cash"}]`)
	w.wantsBack("chargeback pending, refund reported")
	w.change(`"status": "completed"`)
	w.wantsBack("chargeback failed, refund reported")
}

// No later message would end a dispute that an outdated version has opened.
func TestHoldThatComesAfterItsEndOpensNoDispute(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(`"line_items": [], "payment_method": "woocommerce_payments"`)
	w.at = w.at.Add(time.Hour)
	w.change(`"status": "completed"`)
	w.at = w.at.Add(-30 * time.Minute)
	w.answer = disputeNote
	w.change(`"status": "on-hold"`)
	w.wantsBack("")
}

// A released mapping booked such a record as a chargeback by its English reason.
func TestALossThatIsBookedStaysOne(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(`"line_items": [], "payment_method": "woocommerce_payments"`)
	w.update(func(tx *outbox.Tx) error {
		lost := book.Movement{Kind: book.Chargeback, Teller: book.Shop, Way: book.ByGateway, State: book.Done, OwnID: "5", Amount: "40.00", Currency: "MXN"}
		return shop.In(tx).Book("shop/1", "shop", book.Report{Movements: []book.Movement{lost}})
	})
	w.change(`"status": "on-hold", "refunds": [{"id": 5, "total": "-40.00", "reason": "Dispute lost."}]`)
	w.wantsBack("chargeback done")
}

func TestWordsOfANoteMakeNoDispute(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(`"line_items": [], "payment_method": "woocommerce_payments"`)
	note := func(text string) string { return `{"note": "` + text + `", "date_created_gmt": "` + w.now() + `"}` }
	paid := note("<a href='?page=wc-admin&#038;id=pi_1'>pagado</a>")
	w.answer = "[" + note("the customer disputes the colour") + "," + paid + "]"
	w.change(`"status": "on-hold"`)
	w.wantsBack("")
	w.answer = "[" + note("<a href='?page=wc-admin&#038;id=ch_1'>angefochten</a>") + "," + paid + "]"
	w.change(``)
	w.wantsBack("chargeback pending")
}

func TestShopifyPreventsADisputeByPayingBack(t *testing.T) {
	w := newWooShop(t, "shopify")
	w.deliver(`{"id": 1, "financial_status": "paid", "processed_at": "` + w.now() + `Z", "line_items": [],
		"total_price_set": {"presentment_money": {"amount": "100.00", "currency_code": "MXN"}}}`)
	w.deliver(`{"id": 9, "order_id": 1, "type": "chargeback", "status": "prevented", "amount": "40.00", "currency": "MXN"}`)
	w.wantsBack("chargeback done")
	w.stands("paid 100.00, left 60.00 dispute")
}
