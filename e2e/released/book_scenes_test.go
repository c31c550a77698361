//go:build integration

package released

import (
	"fmt"
	"net/http"
	"net/url"
	"time"
)

// kioskSettings add a shop whose records have dates, or which tells only the sum of an order's refunds.
const kioskSettings = `
[[source]]
name = 'kiosk'
signature = 'woocommerce'
secret-file = 'secret'
credit = false
payment-ids = true
map = '''
{ order_id: .id, customer_id: null, amount: .total, currency, paid_at: (.date_paid_gmt + "Z"), updated_at,
  refs: { payment: ("pi_" + .id), gateway: "stripe" }, line_items: [ .line_items[] | { sku, quantity } ] }
+ (if .sum then { given_back: .sum } else { refunds } end)'''
`

// keepBooks is the life of the shop of the first release with a book. An order's id says what became of it.
func (s *oldShop) keepBooks() {
	s.open(oldGateway)
	for _, customer := range []string{"RICH", "ANA"} {
		s.run("credit", "set", customer, "50000", "MXN")
	}
	s.run("credit", "mode", "account", "ANA")
	for _, scenes := range []func(){s.sellAtTill, s.copies, s.correctedCopies, s.datedRecords, s.sums, s.openQuestions, s.waitBesideRecords} {
		scenes()
	}
}

// sold has a web shop sell, and sends the refunds and so on.
func (s *oldShop) sold(order string, parts ...int) {
	s.t.Helper()
	s.web(order, nil)
	for i, pesos := range parts {
		s.part(order, fmt.Sprint("R-", i+1), pesos)
	}
}

func (s *oldShop) statement(order string) fields {
	s.t.Helper()
	return s.get("/api/orders/" + url.PathEscape(order) + "/statement")
}

// onMoney is a person's act on an order's money.
func (s *oldShop) onMoney(order string, act fields) {
	s.t.Helper()
	act["id"] = fmt.Sprint("A-", time.Now().UnixNano())
	s.post("/api/orders/"+url.PathEscape(order)+"/acts", act)
}

// listed is an item of one of a statement's lists.
func (s *oldShop) listed(order, list string, i int) fields {
	s.t.Helper()
	all := s.statement(order)[list].([]any)
	if i >= len(all) {
		s.t.Fatalf("%s has only these %s: %v", order, list, all)
	}
	return all[i].(fields)
}

func (s *oldShop) answer(order, with string) {
	s.t.Helper()
	s.onMoney(order, fields{"do": with, "question": s.listed(order, "questions", 0)["id"]})
}

func (s *oldShop) cashPart(order, id string, pesos int) {
	s.t.Helper()
	s.post("/api/orders/"+url.PathEscape(order)+"/refunds", fields{"id": id, "amount": fmt.Sprint(pesos, ".00"), "way": "cash"})
}

// dated has the kiosk tell of an order's only record, whose date is so far from now.
func (s *oldShop) dated(order string, pesos int, from time.Duration) {
	s.t.Helper()
	s.web(order, fields{"refunds": []fields{{"id": order + "-1", "amount": fmt.Sprint(pesos, ".00"), "at": time.Now().Add(from).UTC().Format(time.RFC3339)}}})
}

// summed has the kiosk tell these sums of an order's refunds, one after the other.
func (s *oldShop) summed(order string, sums ...int) {
	s.t.Helper()
	for _, pesos := range sums {
		s.web(order, fields{"sum": fmt.Sprint(pesos, ".00")})
	}
}

func (s *oldShop) sellAtTill() {
	s.send(http.MethodPut, "/api/articles/TEA", fields{"name": "Tea", "unit": "piece", "price": "50.00", "currency": "MXN"})
	s.post("/api/till/drawer", fields{"id": "float-1", "kind": "float", "amount": "500.00"})
	tea := []fields{{"sku": "TEA", "quantity": "2"}}
	for _, way := range []string{"cash", "card", "account"} {
		s.post("/api/till/sales", fields{"id": way, "customer_id": "ANA", "line_items": tea, "payments": []fields{{"way": way, "amount": "100.00"}}})
	}
	first := s.ask(`SELECT substr(min(order_id), 6) FROM till_journal WHERE kind = 'sale'`)
	s.post("/api/till/returns", fields{"id": "return-1", "sale": first, "line_items": []fields{{"line": 1, "quantity": "1"}}, "restock": true})
	s.post("/api/till/payments", fields{"id": "payment-1", "customer_id": "ANA", "amount": "30.00"})
	s.sold("woo/cash-at-till")
	s.post("/api/till/returns", fields{"id": "return-2", "sale": "woo/cash-at-till", "line_items": []fields{{"sku": "MUG", "quantity": "1"}}, "total": "200.00"})
	s.wooRefunds("woo/cash-at-till", 200)
	s.post("/api/till/drawer", fields{"id": "closing-1", "kind": "closing", "amount": "380.00"})
	s.till("plain", "RICH")
	s.till("refused", "POOR")
	s.till("debt-part", "ANA", onCredit)
	s.part("debt-part", "R-1", 300)
}

func (s *oldShop) copies() {
	s.sold("woo/copy", 300)
	s.wooRefunds("woo/copy", 300)
	s.sold("woo/one-copy-of-two", 300, 300)
	s.wooRefunds("woo/one-copy-of-two", 300)
	s.sold("woo/copy-and-alone", 300)
	s.wooRefunds("woo/copy-and-alone", 300, 120)
	s.sold("woo/alone-then-part")
	s.wooRefunds("woo/alone-then-part", 300)
	s.part("woo/alone-then-part", "R-1", 300)
	s.sold("woo/whole-record", 300, 700)
	s.wooRefunds("woo/whole-record", 1000)
	s.sold("woo/record-of-the-rest", 300)
	s.wooRefunds("woo/record-of-the-rest", 700)
	s.sold("woo/copy-of-outside")
	s.refundOutside("woo/copy-of-outside", 120)
	s.wooRefunds("woo/copy-of-outside", 120)
	s.sold("woo/copy-of-note")
	s.onMoney("woo/copy-of-note", fields{"do": "note", "amount": "200.00", "way": "cash"})
	s.wooRefunds("woo/copy-of-note", 200)
	s.sold("woo/told-thrice")
	s.wooRefunds("woo/told-thrice", 200)
	s.onMoney("woo/told-thrice", fields{"do": "note", "amount": "200.00", "way": "gateway"})
	s.refundOutside("woo/told-thrice", 200)
	s.sold("woo/copy-of-cash")
	s.cashPart("woo/copy-of-cash", "R-1", 300)
	s.wooRefunds("woo/copy-of-cash", 300)
}

func (s *oldShop) correctedCopies() {
	s.sold("woo/parted", 300)
	s.wooRefunds("woo/parted", 300)
	s.onMoney("woo/parted", fields{"do": "part", "refund": s.listed("woo/parted", "refunds", 0)["joined"].([]any)[0]})
	s.sold("woo/struck")
	s.wooRefunds("woo/struck", 120)
	s.onMoney("woo/struck", fields{"do": "strike", "refund": s.listed("woo/struck", "refunds", 0)["id"]})
	s.sold("woo/joined-by-hand")
	s.wooRefunds("woo/joined-by-hand", 300)
	s.part("woo/joined-by-hand", "R-1", 300)
	s.onMoney("woo/joined-by-hand", fields{"do": "join", "refund": s.listed("woo/joined-by-hand", "refunds", 0)["id"], "with": s.listed("woo/joined-by-hand", "refunds", 1)["id"]})
}

// datedRecords are those whose fate depended on a clock.
func (s *oldShop) datedRecords() {
	s.sold("kiosk/dated-before-the-send", 300)
	s.dated("kiosk/dated-before-the-send", 300, -3*time.Hour)
	s.sold("kiosk/dated-ahead", 300)
	s.dated("kiosk/dated-ahead", 300, 3*time.Hour)
	s.sold("kiosk/older-than-the-cash")
	s.cashPart("kiosk/older-than-the-cash", "R-1", 300)
	s.dated("kiosk/older-than-the-cash", 300, -24*time.Hour)
	s.sold("kiosk/yesterday")
	s.dated("kiosk/yesterday", 120, -24*time.Hour)
	s.sold("kiosk/yesterday-and-outside")
	s.dated("kiosk/yesterday-and-outside", 120, -24*time.Hour)
	s.refundOutside("kiosk/yesterday-and-outside", 120)
	s.sold("kiosk/copy-then-equal-part", 300)
	s.paused("refund", func() {
		s.part("kiosk/copy-then-equal-part", "R-2", 300)
		s.dated("kiosk/copy-then-equal-part", 300, 0)
		time.Sleep(2 * time.Second) // so that its date is clearly before the second send
	})
	s.sold("kiosk/after-the-failure", 300)
	s.vendors.failLast("pi_after-the-failure")
	s.news("kiosk/after-the-failure")
	s.act("kiosk/after-the-failure", "resolve", "--not-happened")
	s.act("kiosk/after-the-failure", "discard")
	s.dated("kiosk/after-the-failure", 300, time.Minute)
}

func (s *oldShop) sums() {
	for _, scene := range []struct {
		order       string
		parts, sums []int
	}{
		{"kiosk/sum-alone", nil, []int{120, 170}},
		{"kiosk/sum-copy", []int{300}, []int{300}},
		{"kiosk/sum-of-two", []int{300, 200}, []int{500}},
		{"kiosk/sum-above-ours", []int{300}, []int{420}},
		{"kiosk/sum-below-ours", []int{300}, []int{120}},
		{"kiosk/sum-fell", []int{300}, []int{300, 100, 300}},
		{"kiosk/sum-parted", []int{300}, []int{300}},
		{"kiosk/sum-struck", nil, []int{120}},
	} {
		s.sold(scene.order, scene.parts...)
		s.summed(scene.order, scene.sums...)
	}
	s.onMoney("kiosk/sum-parted", fields{"do": "part", "refund": s.listed("kiosk/sum-parted", "refunds", 0)["joined"].([]any)[0]})
	s.onMoney("kiosk/sum-struck", fields{"do": "strike", "refund": s.listed("kiosk/sum-struck", "refunds", 0)["id"]})
	s.sold("kiosk/sum-of-outside")
	s.summed("kiosk/sum-of-outside", 200)
	s.refundOutside("kiosk/sum-of-outside", 120)
	s.sold("kiosk/sum-of-note")
	s.onMoney("kiosk/sum-of-note", fields{"do": "note", "amount": "200.00", "way": "cash"})
	s.summed("kiosk/sum-of-note", 200)
	s.sold("kiosk/sum-above-note")
	s.onMoney("kiosk/sum-above-note", fields{"do": "note", "amount": "200.00", "way": "cash"})
	s.summed("kiosk/sum-above-note", 250)
}

func (s *oldShop) openQuestions() {
	s.sold("woo/copy-of-failed", 300)
	s.wooRefunds("woo/copy-of-failed", 300)
	s.vendors.failLast("pi_copy-of-failed")
	s.news("woo/copy-of-failed")
	s.sold("woo/outside-failed")
	s.refundOutside("woo/outside-failed", 120)
	s.vendors.failLast("pi_outside-failed")
	s.news("woo/outside-failed")
	s.sold("woo/cancelled")
	s.web("woo/cancelled", fields{"status": "cancelled"})
	s.sold("woo/overpaid", 600)
	s.refundOutside("woo/overpaid", 500)
	s.sold("kiosk/missing")
	s.dated("kiosk/missing", 120, 0)
	s.web("kiosk/missing", fields{"refunds": []fields{}, "updated_at": time.Now().Add(time.Minute).UTC().Format(time.RFC3339)})
	s.checkout("stripe/disputed")
	s.stripeEvent("evt_dispute", "charge.dispute.created", fields{"id": "dp_1", "object": "dispute", "amount": 40000, "currency": "mxn", "status": "needs_response",
		"payment_intent": "pi_disputed", "charge": "ch_disputed", "created": time.Now().Unix()})
}

// waitBesideRecords pauses the gateway and the warehouse for good, and leaves tickets that wait for them.
func (s *oldShop) waitBesideRecords() {
	for _, order := range []string{"woo/copy-then-waiting", "woo/waiting-then-copy", "kiosk/waiting-then-sum", "kiosk/waiting-then-late-copy"} {
		s.sold(order, 300)
	}
	s.post("/api/targets/inventory/pause", fields{})
	s.sold("woo/line-waits")
	s.post("/api/orders/woo%2Fline-waits/refunds", fields{"id": "R-1", "amount": "500.00"})
	s.wooRefunds("woo/line-waits", 500)

	s.post("/api/targets/refund/pause", fields{})
	s.till("refused-waiting", "POOR")
	s.wooRefunds("woo/copy-then-waiting", 300)
	for _, order := range []string{"woo/copy-then-waiting", "woo/waiting-then-copy", "kiosk/waiting-then-sum", "kiosk/waiting-then-late-copy"} {
		s.part(order, "R-2", 300)
	}
	s.wooRefunds("woo/waiting-then-copy", 300)
	s.summed("kiosk/waiting-then-sum", 300)
	s.dated("kiosk/waiting-then-late-copy", 300, 3*time.Hour)
	for _, order := range []string{"woo/asked", "woo/answered-no", "woo/answered-yes"} {
		s.sold(order)
		s.post("/api/orders/"+url.PathEscape(order)+"/refunds", fields{"id": "R-1", "amount": "300.00"})
		s.wooRefunds(order, 120)
	}
	s.answer("woo/answered-no", "no")
	s.answer("woo/answered-yes", "yes")
}
