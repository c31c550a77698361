package source_test

import (
	"cmp"
	"context"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/itchyny/gojq"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/source"
)

// A body of testdata/tills, {"body": …, "asked": the answer to the look-up}, as an edit in jq changes it, and what becomes of
// it. The body as it is comes first and tells the whole order; the others tell what differs from that one.
type edited struct{ is, edit, want string }

func TestSquare(t *testing.T) {
	const payment = ".body.data.object.payment"
	testEdited(t, "square", []edited{
		{"paid, by weight, with a tip", ".", "s/ORDtest0001; s/CUSTOMER01; 12.00 USD; 1.250 VARIATIONBEANS, 2 VARIATIONCUP; by square PAYtest0001 at LOCtest01; paid 2026-11-03T15:04:06Z"},
		{"a guest", `del(.asked.order.customer_id, ` + payment + `.customer_id)`, "a guest"},
		{"the payment's customer", `del(.asked.order.customer_id)`, "s/PROFILE-OF-THE-CARD"},
		{"authorised, not captured", payment + `.status = "APPROVED"`, "skip: payment APPROVED"},
		{"voided", payment + `.status = "CANCELED"`, "skip: payment CANCELED"},
		{"without an order", `del(` + payment + `.order_id)`, "error: ask refused it: payment PAYtest0001 has no order: decide this sale by hand"},
		{"cancelled", `.asked.order.state = "CANCELED"`, "gone s/ORDtest0001: cancelled"},
		{"refunded", payment + `.refunded_money.amount = 1200`, "gone s/ORDtest0001 PAYtest0001: refunded"},
		{"partly refunded", payment + `.refunded_money.amount = 250`, "12.00 USD less 2.50"},
		{"first of several payments", `.asked.order |= (.total_money.amount = 1700 | .net_amount_due_money.amount = 500)`, "skip: not paid in full yet"},
		{"an order that lags behind its payment", `.asked.order |= (.net_amount_due_money.amount = 1200 | del(.tenders))`, ""},
		{"several payments", `.asked.order |= (.total_money.amount = 3000 | .tenders += [{id: "PAYtest0002"}])`, "30.00 USD; by square at LOCtest01"},
		{"one of several payments refunded", `.asked.order |= (.total_money.amount = 3000 | .tenders += [{id: "PAYtest0002"}]) | ` + payment + `.refunded_money.amount = 1200`,
			"30.00 USD less 12.00; by square at LOCtest01"},
		{"a gift card", payment + `.card_details.card.card_brand = "SQUARE_GIFT_CARD"`, "by square at LOCtest01"},
		{"cash", payment + ` |= (.source_type = "CASH" | del(.card_details))`, "by cash at LOCtest01; paid 2026-11-03T15:04:05Z"},
		{"paid elsewhere", payment + ` |= (.source_type = "EXTERNAL" | .external_details.source = "Food Delivery")`, "by Food Delivery at LOCtest01"},
		{"two lines of one SKU", `.asked.order.line_items |= [.[1], .[1]]`, "4 VARIATIONCUP"},
		{"an amount typed in, a gift card sold", `.asked.order.line_items |= [{quantity: "1", item_type: "CUSTOM_AMOUNT"}, (.[1] | .item_type = "GIFT_CARD")]`, "nothing"},
		{"an item without a catalogue, none of another", `.asked.order.line_items |= [{quantity: "1", item_type: "ITEM"}, (.[1] | .quantity = "0")]`, "nothing"},
		{"dinars", payment + `.total_money.currency = "KWD"`, "1.200 KWD"},
		{"a large number for an id", `(.asked.order.id, ` + payment + `.order_id) = "90071992547409931234"`, "s/90071992547409931234"},
		{"yen", payment + `.total_money.currency = "JPY"`, "1200 JPY"},
		{"a test", `.body = {type: "webhooks.test_notification", event_id: "e", data: {type: "webhooks", id: "x"}}`, "skip: event webhooks.test_notification"},
	})
	testEdited(t, "square-refund", []edited{
		{"a refund", ".", "news PAYtest0001 PAYtest0001_REF01 KEY-1: COMPLETED, 12.00 USD, comanda KEY-1"},
		{"a refund that failed", `.body.data.object.refund.status = "FAILED"`, "news PAYtest0001 PAYtest0001_REF01 KEY-1: FAILED, 12.00 USD, comanda KEY-1"},
	})
}

func TestAdyen(t *testing.T) {
	const item = ".body.notificationItems[0].NotificationRequestItem"
	testEdited(t, "adyen", []edited{
		{"paid", ".", "s/WEB-1001; s/C-77; 49.95 EUR; nothing; by adyen TESTPSP000000001; paid 2026-11-03T15:04:05Z"},
		{"a guest, a large number for an id", item + ` |= (del(.additionalData) | .merchantReference = "90071992547409931234")`, "s/90071992547409931234; a guest"},
		{"pesos, which Adyen sends in hundredths", item + `.amount = {currency: "CLP", value: 500000}`, "5000 CLP"},
		{"yen", item + `.amount = {currency: "JPY", value: 1234}`, "1234 JPY"},
		{"dinars", item + `.amount = {currency: "KWD", value: 1234}`, "1.234 KWD"},
		{"refused", item + ` |= (.success = "false" | .reason = "Refused")`, "skip: AUTHORISATION failed: Refused"},
		{"a card checked", item + `.amount.value = 0`, "skip: a card was checked, nothing was paid"},
		{"a stored card's shopper", item + `.additionalData = {"tokenization.shopperReference": "C-78"}`, "s/C-78"},
		{"the same in an older version", item + `.additionalData = {"recurring.shopperReference": "C-79"}`, "s/C-79"},
		{"a capture refused", item + ` |= (.eventCode = "CAPTURE" | .success = "false" | .reason = "expired")`,
			"error: map refused it: the money of order WEB-1001 was not captured (expired): see to it at Adyen"},
		{"not captured", item + `.eventCode = "CAPTURE_FAILED"`, "gone s/WEB-1001: the money could not be captured"},
		{"cancelled", item + `.eventCode = "CANCELLATION"`, "gone s/WEB-1001: cancelled"},
		{"cancelled by a reference of its own", item + ` |= (.eventCode = "CANCEL_OR_REFUND" | .merchantReference = "undo-1" | .additionalData.originalMerchantReference = "WEB-1001")`,
			"gone s/WEB-1001: cancelled or refunded"},
		{"not cancelled", item + ` |= (.eventCode = "CANCELLATION" | .success = "false" | .reason = "captured")`, "skip: CANCELLATION failed: captured"},
		{"only some of several payments", item + ` |= (.eventCode = "ORDER_CLOSED" | .success = "false")`, "gone s/WEB-1001: not paid in full in time"},
		{"a refund", item + ` |= (.eventCode = "REFUND" | .originalReference = "PAID1" | .merchantReference = "refund:1" | .reason = "")`, "news PAID1 TESTPSP000000001 refund:1: REFUND true, 49.95 EUR"},
		{"a refund refused", item + ` |= (.eventCode = "REFUND" | .originalReference = "PAID1" | .merchantReference = "refund:1" | .success = "false" | .reason = "not captured")`,
			"news PAID1 TESTPSP000000001 refund:1: REFUND false, 49.95 EUR, not captured"},
		{"a refund that came back", item + ` |= (.eventCode = "REFUNDED_REVERSED" | .originalReference = "PAID1" | .merchantReference = "refund:1" | .reason = "")`, "news PAID1 TESTPSP000000001 refund:1: REFUNDED_REVERSED true, 49.95 EUR"},
		{"a test", item + `.pspReference = "test_AUTHORISATION_1"`, "skip: a test from the Customer Area"},
		{"a test account", `.body.live = "false"`, "skip: a test order"},
		{"a batch", `.body.notificationItems |= [(.[0] | .NotificationRequestItem.eventCode = "REPORT_AVAILABLE"), (.[0] | .NotificationRequestItem.merchantReference = "WEB-1002")]`,
			"skip: event REPORT_AVAILABLE | s/WEB-1002"},
	})
}

func TestZettle(t *testing.T) {
	const purchase = ".body.payload"
	testEdited(t, "zettle", []edited{
		{"paid, by weight", ".", "s/b3a7-1; a guest; 129.00 SEK; 1.250 COFFEE-1KG; by card pay-1; paid 2026-11-03T15:04:05Z"},
		{"yen", purchase + `.currency = "JPY"`, "12900 JPY"},
		{"dinars", purchase + `.currency = "KWD"`, "12.900 KWD"},
		{"a large number for an id", purchase + `.purchaseUuid = "90071992547409931234"`, "s/90071992547409931234"},
		{"half an hour's zone", purchase + `.created = "2026-11-03T20:34:06.000+0530"`, "paid 2026-11-03T15:04:06Z"},
		{"cash", purchase + `.payments[0].type = "IZETTLE_CASH"`, "by cash"},
		{"a gift card", purchase + `.payments[0].type = "GIFTCARD"`, "by giftcard"},
		{"several payments", purchase + `.payments |= [.[0], (.[0] | .type = "SWISH")]`, "by card, swish"},
		{"no SKU, two lines of one variant", purchase + `.products |= [(.[0] | .sku = "" | .quantity = "1"), (.[0] | del(.sku) | .quantity = "2")]`, "3 v-coffee"},
		{"refunded", purchase + ` |= (.refund = true | .amount = -12900 | .purchaseUuid = "b3a7-2" | .refundsPurchaseUuid = "b3a7-1")`, "news s/b3a7-1 b3a7-2: refunded, 129.00 SEK, receipt 412"},
		{"money given back for nothing", purchase + `.amount = -100`, "skip: money given back without a purchase"},
		{"another event", `.body.eventName = "ProductCreated"`, "skip: event ProductCreated"},
		{"a test", `.body = {eventName: "TestMessage", messageId: "m", payload: {data: "payload"}}`, "skip: event TestMessage"},
	})
}

func TestPaddle(t *testing.T) {
	const transaction = ".body.data"
	testEdited(t, "paddle", []edited{
		{"paid at the second try", ".", "s/txn_01test; s/ctm_01test; 30.00 USD; 3 pri_01seat; by paddle txn_01test; paid 2026-11-03T15:04:07Z"},
		{"yen, two lines of one price", transaction + ` |= (.currency_code = "JPY" | .items |= [.[0], .[0]])`, "3000 JPY; 6 pri_01seat"},
		{"dinars, a guest", transaction + ` |= (.currency_code = "KWD" | .customer_id = null)`, "a guest; 3.000 KWD"},
		{"paid by credit", transaction + ` |= (.payments = [] | .details.totals.grand_total = "0")`, "0.00 USD; paid 2026-11-03T15:04:09Z"},
		{"not paid", `.body.event_type = "transaction.past_due"`, "skip: event transaction.past_due"},
		{"not completed", transaction + `.status = "billed"`, "skip: not paid: billed"},
		{"cancelled", `.body.event_type = "transaction.canceled"`, "gone s/txn_01test: cancelled"},
		{"a card changed", transaction + `.origin = "subscription_payment_method_change"`, "skip: a card was changed, nothing was sold"},
	})
	testEdited(t, "paddle-adjustment", []edited{
		{"a refund", ".", "news s/txn_01test txn_01test adj_01test: approved, 10.00 USD, one seat too many"},
		{"a refund not approved", `.body.data |= (.type = "full" | .status = "rejected")`, "news s/txn_01test txn_01test adj_01test: rejected, 10.00 USD, one seat too many"},
		{"our own refund", `.body.data |= (.type = "full" | .reason = "refund:1")`, "news s/txn_01test txn_01test adj_01test refund:1: approved, 10.00 USD, refund:1"},
		{"a credit", `.body.data.action = "credit"`, "skip: adjustment credit"},
	})
}

func TestLoyverse(t *testing.T) {
	const receipt = ".body.receipts[0]"
	testEdited(t, "loyverse", []edited{
		{"paid, by weight", ".", "s/2-1011; s/cust-1; 24.90 MXN; 0.385 10007; by Card at store-1; paid 2026-11-03T15:04:05Z"},
		{"a guest, no SKU", receipt + ` |= (.customer_id = null | .line_items[0].sku = null)`, "a guest; 0.385 var-cheese"},
		{"cancelled", receipt + `.cancelled_at = "2026-11-03T16:00:00Z"`, "gone s/2-1011: cancelled"},
		{"refunded", receipt + ` |= (.receipt_type = "REFUND" | .receipt_number = "2-1012" | .refund_for = "2-1011")`, "news s/2-1011 2-1012: refunded, 24.90 MXN"},
		{"a refund taken back", receipt + ` |= (.receipt_type = "REFUND" | .receipt_number = "2-1012" | .refund_for = "2-1011" | .cancelled_at = "2026-11-03T16:00:00Z")`,
			"news s/2-1011 2-1012: cancelled, 24.90 MXN"},
		{"money given back for nothing", receipt + `.receipt_type = "REFUND"`, "skip: money given back without a sale"},
		{"a gift card and cash", receipt + `.payments |= [(.[0] | .name = "Cash"), (.[0] | .name = "Gift card")]`, "by Cash, Gift card at store-1"},
		{"a large number for an id", receipt + `.receipt_number = "90071992547409931234"`, "s/90071992547409931234"},
		{"a line of nothing", receipt + `.line_items[0].quantity = 0`, "nothing"},
		{"a batch", `.body.receipts |= [(.[0] | .total_money = 10), (.[0] | .receipt_number = "2-1012" | .line_items |= [.[0], .[0]])]`, "10.00 MXN | s/2-1012; 0.770 10007"},
		{"another event", `.body = {type: "items.update", items: []}`, "skip: event items.update"},
	})
	for _, c := range [][2]string{{"2490", "JPY"}, {"2.495", "KWD"}} { // the currency is a setting
		got := mapEdited(t, "loyverse", receipt+".total_money = "+c[0], c[1])
		if want := c[0] + " " + c[1]; !slices.Contains(got[0], want) {
			t.Errorf("got %q, want %s", got, want)
		}
	}
}

// comanda's own format has no map: its bodies are read as /webhooks/orders reads them.
func TestComandaPreset(t *testing.T) {
	preset, err := source.Preset("comanda")
	if err != nil || preset.Map != "" || preset.Signature != "token" {
		t.Errorf("%+v %v", preset, err)
	}
	if faults := (source.Config{Name: "n8n", Preset: "comanda", SecretFile: "token"}).Check(); faults != nil {
		t.Error(faults)
	}
	body, err := os.ReadFile("testdata/tills/comanda.json")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := order.Decode(body); err != nil || got.OrderID != "A-1001" {
		t.Errorf("%+v %v", got, err)
	}
}

// testEdited maps one body in all its forms.
func testEdited(t *testing.T, file string, forms []edited) {
	t.Helper()
	var plain []string
	for i, form := range forms {
		t.Run(file+"/"+form.is, func(t *testing.T) {
			var got []string
			for _, facts := range mapEdited(t, file, form.edit, "MXN") {
				if i == 0 {
					plain = facts
				}
				got = append(got, strings.Join(differing(facts, plain, i == 0), "; "))
			}
			if all := strings.Join(got, " | "); all != form.want {
				t.Errorf("\n got %s\nwant %s", all, form.want)
			}
		})
	}
}

// differing leaves out of an order's facts what the plain body's order has too.
func differing(facts, plain []string, all bool) []string {
	if all || len(facts) != len(plain) {
		return facts
	}
	var differ []string
	for i, fact := range facts {
		if fact != plain[i] {
			differ = append(differ, fact)
		}
	}
	return differ
}

// mapEdited returns the facts of each part of a body: those of an order, or one fact for whatever else it became.
func mapEdited(t *testing.T, file, edit, currency string) (all [][]string) {
	for _, r := range resultsOf(t, file, edit, currency) {
		all = append(all, factsOf(r.Result, r.err))
	}
	return all
}

type outcome struct {
	mapping.Result
	err error
}

// resultsOf maps each part of a body of testdata/tills.
func resultsOf(t *testing.T, file, edit, currency string) (all []outcome) {
	vendor, _, _ := strings.Cut(file, "-")
	preset, err := source.Preset(vendor)
	if err != nil {
		t.Fatal(err)
	}
	rules, err := mapping.Compile(mapping.Rules{Each: preset.Each, Ask: preset.Ask, Map: preset.Map, MinorUnits: preset.MinorUnits,
		With: map[string]string{"currency": currency}})
	if err != nil {
		t.Fatal(err)
	}
	body, asked := editedBody(t, file, edit)
	parts, err := rules.Split(context.Background(), body)
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range parts {
		d := mapping.Delivery{Body: part, Event: body}
		result, err := asAnswered(rules, d, asked)
		all = append(all, outcome{result, err})
	}
	return all
}

// asAnswered maps a delivery, with the look-up's answer if it asks for one.
func asAnswered(rules *mapping.Mapping, d mapping.Delivery, answer []byte) (mapping.Result, error) {
	address, skip, err := rules.Question(context.Background(), d)
	if err != nil || skip != nil {
		return *cmp.Or(skip, &mapping.Result{}), err
	}
	if address != "" {
		d.Asked = answer
	}
	return rules.Map(context.Background(), d, order.Sender{Prefix: "s/"})
}

// editedBody reads a file of testdata/tills and changes it. Zettle's payload is written out there, and sent as a text.
func editedBody(t *testing.T, file, edit string) (body, asked []byte) {
	t.Helper()
	text, err := os.ReadFile("testdata/tills/" + file + ".json")
	if err != nil {
		t.Fatal(err)
	}
	query, err := gojq.Parse(edit + ` | if .body.eventName == "PurchaseCreated" then .body.payload |= tojson else . end | .body, .asked`)
	if err != nil {
		t.Fatal(err)
	}
	results := query.Run(read(t, string(text)))
	for _, part := range []*[]byte{&body, &asked} {
		value, _ := results.Next()
		if *part, err = gojq.Marshal(value); err != nil {
			t.Fatal(err, value)
		}
	}
	return body, asked
}

// parted are the marks between an order's facts, as describe writes them.
var parted = regexp.MustCompile(" of |: | for |; ")

func factsOf(r mapping.Result, err error) []string {
	switch {
	case err != nil:
		return []string{"error: " + err.Error()}
	case r.Kind == mapping.Order:
		return parted.Split(describe(r), -1)
	}
	return []string{describe(r)}
}
