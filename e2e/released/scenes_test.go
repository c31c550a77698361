//go:build integration

package released

import "comanda/e2e/internal/harness"

var (
	noRefs   = fields{"refs": nil}
	onCredit = fields{"refs": nil, "unpaid": true}
	soldOut  = fields{"line_items": []harness.Line{{SKU: "MUG", Quantity: 5}, {SKU: "GONE", Quantity: 1}}}
)

// trade is the life of the released shop. An order's id says what became of it.
func (s *oldShop) trade() {
	s.open("")
	for _, customer := range []string{"RICH", "ANA", "woo/7", "shopify/7"} {
		s.run("credit", "set", customer, "50000", "MXN")
		if customer != "RICH" {
			s.run("credit", "mode", "account", customer)
		}
	}
	s.simulate("pruned-")
	s.close()

	s.open(oldGateway)
	s.tradeToPrune("pruned-")
	s.run("prune", "--yes", "--hurry", "--bodies-days", "0", "--tickets-days", "0")
	s.tradeToPrune("thinned-")
	s.run("prune", "--yes", "--hurry", "--bodies-days", "0")
	s.close()

	s.run("targets", "local", "refund", "--i-know")
	s.open("")
	s.simulate("")
	s.close()

	s.open(oldGateway)
	for _, scenes := range []func(){s.wholeOrders, s.parts, s.stripeRefunds, s.wooSums, s.cancellations, s.debts, s.leaveWaiting} {
		scenes()
	}
}

func (s *oldShop) simulate(prefix string) {
	s.till(prefix+"simulated", "POOR", noRefs)
	s.till(prefix+"simulated-part", "RICH")
	s.part(prefix+"simulated-part", "R-1", 300)
	s.till(prefix+"simulated-taken-back", "RICH", soldOut)
}

func (s *oldShop) tradeToPrune(prefix string) {
	s.till(prefix+"plain", "RICH")
	s.till(prefix+"refused", "POOR")
	s.news(prefix + "refused")
	s.till(prefix+"taken-back", "RICH", soldOut)
	s.till(prefix+"part", "RICH")
	s.part(prefix+"part", "R-1", 300)
	s.rejectedPart(prefix + "part-by-hand")
	s.act(prefix+"part-by-hand", "settle")
	s.web("woo/"+prefix+"sum", nil)
	s.wooRefunds("woo/"+prefix+"sum", 120)
	s.checkout("stripe/" + prefix + "outside")
	s.refundOutside("stripe/"+prefix+"outside", 200)
	s.till(prefix+"debt", "ANA", onCredit)
	s.part(prefix+"debt", "R-1", 300)
	s.till(prefix+"last", "POOR") // pruning leaves the newest success whole
}

func (s *oldShop) rejectedPart(order string) {
	s.till(order, "RICH")
	s.vendors.plan(paymentOf(order), "rejected")
	s.part(order, "R-1", 300)
}

func (s *oldShop) refundOutside(order string, pesos int) {
	s.vendors.refundByHand(paymentOf(order), pesos)
	s.news(order)
}

// seenTo closes the notice of an order.
func (s *oldShop) seenTo(order string) { s.run("order", "decide", order, "nothing") }

func (s *oldShop) wholeOrders() {
	s.till("plain", "RICH", noRefs)
	s.till("paid", "RICH")
	for _, order := range []string{"cash-1", "cash-2"} {
		s.till(order, "RICH", fields{"refs": fields{"payment": "cash"}})
	}
	for _, order := range []string{"shared-1", "shared-2"} {
		s.till(order, "RICH", fields{"refs": fields{"payment": "pi_shared", "gateway": "stripe"}})
	}
	s.till("paid-then-outside", "RICH")
	s.refundOutside("paid-then-outside", 200)
	s.till("refused", "POOR")
	s.news("refused")
	for _, order := range []string{"refused-rejected", "refused-by-hand", "refused-discarded", "refused-at-dashboard"} {
		s.vendors.plan(paymentOf(order), "rejected")
		s.till(order, "POOR")
	}
	s.act("refused-by-hand", "settle", "--reference", "voucher 7")
	s.act("refused-discarded", "discard")
	s.refundOutside("refused-at-dashboard", 1000)
	s.act("refused-at-dashboard", "settle")
	s.till("taken-back", "RICH", soldOut)
	s.paused("inventory", func() {
		s.till("part-then-taken-back", "RICH", soldOut)
		s.part("part-then-taken-back", "R-1", 300)
		s.till("part-given-up", "RICH", soldOut)
		s.vendors.plan("pi_part-given-up", "rejected")
		s.part("part-given-up", "R-1", 300)
	})
	s.run("tickets", "discard", "--reason", "seen to", s.ask(`SELECT id FROM outbox WHERE idempotency_key = 'part_refund:part-given-up:R-1'`))
	if err := s.ExecOutside(s.t.Context(), `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES
		('no-order', 'issue_refund', '{"amount":50,"currency":"MXN","refs":{"payment":"pi_no-order","gateway":"stripe"}}', 'refund:no-order')`, 1); err != nil {
		s.t.Fatal(err)
	}
	s.calm()
}

func (s *oldShop) parts() {
	s.till("equal-parts", "RICH")
	s.part("equal-parts", "R-1", 300)
	s.part("equal-parts", "R-2", 300)
	s.news("equal-parts")
	s.till("part-undone", "RICH")
	s.paused("refund", func() {
		s.post("/api/orders/part-undone/refunds", fields{"id": "R-1", "amount": "300.00"})
		s.post("/api/orders/part-undone/refunds/undo", fields{"id": "R-1"})
	})
	s.rejectedPart("part-rejected")
	s.rejectedPart("part-discarded")
	s.act("part-discarded", "discard")
	s.rejectedPart("part-by-hand")
	s.act("part-by-hand", "settle", "--reference", "transfer 12")
	s.rejectedPart("part-retried")
	s.act("part-retried", "retry")
	for _, order := range []string{"part-failed", "part-failed-sent-again", "part-failed-by-hand", "part-failed-given-up"} {
		s.till(order, "RICH")
		s.part(order, "R-1", 300)
		s.news(order)
		s.vendors.failLast(paymentOf(order))
		s.news(order)
	}
	s.act("part-failed-sent-again", "retry", "--confirm", "send again")
	s.act("part-failed-by-hand", "settle")
	s.act("part-failed-given-up", "resolve", "--not-happened")
	s.act("part-failed-given-up", "discard")
	for _, order := range []string{"part-pending", "part-resolved"} {
		s.till(order, "RICH")
		s.vendors.plan(paymentOf(order), "pending")
		s.part(order, "R-1", 300)
	}
	s.act("part-resolved", "resolve", "--happened")
}

func (s *oldShop) stripeRefunds() {
	s.refundOutside("stripe/outside-before", 200)
	for _, order := range []string{"plain", "outside", "outside-before", "outside-failed", "all-outside", "part-and-outside", "part-at-dashboard", "part-in-place"} {
		s.checkout("stripe/" + order)
	}
	s.run("order", "decide", "stripe/outside-before", "accept")
	s.refundOutside("stripe/outside", 200)
	s.refundOutside("stripe/outside-failed", 200)
	s.vendors.failLast("pi_outside-failed")
	s.news("stripe/outside-failed")
	s.refundOutside("stripe/all-outside", 1000)
	s.seenTo("stripe/all-outside")
	s.part("stripe/part-and-outside", "R-1", 300)
	s.refundOutside("stripe/part-and-outside", 200)
	s.vendors.plan("pi_part-at-dashboard", "rejected")
	s.part("stripe/part-at-dashboard", "R-1", 300)
	s.refundOutside("stripe/part-at-dashboard", 300)
	s.act("stripe/part-at-dashboard", "settle")
	s.paused("refund", func() {
		s.post("/api/orders/stripe%2Fpart-in-place/refunds", fields{"id": "R-1", "amount": "300.00"})
		s.refundOutside("stripe/part-in-place", 300)
		s.act("stripe/part-in-place", "discard")
	})
}

func (s *oldShop) wooSums() {
	for _, order := range []string{"plain", "sum", "two-sums", "echo", "echo-and-more", "sum-then-equal-part", "by-hand-echo", "both-tell", "lowered"} {
		s.web("woo/"+order, nil)
	}
	s.wooRefunds("woo/sum", 120)
	s.wooRefunds("woo/two-sums", 120)
	s.wooRefunds("woo/two-sums", 120, 50)
	s.wooRefunds("woo/sum-before", 120)
	s.wooRefunds("woo/sum-before-and-after", 120)
	s.run("order", "decide", "woo/sum-before", "woo/sum-before-and-after", "accept", "--yes")
	s.wooRefunds("woo/sum-before-and-after", 120, 50)
	s.part("woo/echo", "R-1", 300)
	s.wooRefunds("woo/echo", 300)
	s.part("woo/echo-and-more", "R-1", 300)
	s.wooRefunds("woo/echo-and-more", 300, 120)
	s.wooRefunds("woo/sum-then-equal-part", 300)
	s.part("woo/sum-then-equal-part", "R-1", 300)
	s.vendors.plan("pi_by-hand-echo", "rejected")
	s.part("woo/by-hand-echo", "R-1", 300)
	s.act("woo/by-hand-echo", "settle")
	s.wooRefunds("woo/by-hand-echo", 300)
	s.refundOutside("woo/both-tell", 120)
	s.wooRefunds("woo/both-tell", 120)
	s.web("woo/lowered", fields{"total": "400.00"})
	s.wooRefunds("strict/held", 120)
	s.wooRefunds("strict/rest-refunded", 120)
	s.run("order", "decide", "strict/rest-refunded", "refund")
	s.calm()
	s.wooRefunds("strict/rest-refunded", 120, 880)
	s.web("strict/rest-refunded", fields{"status": "refunded"})
	s.web("shopify/sum", nil)
	s.shopifyRefund("shopify/sum", "partially_refunded", 120)
}

func (s *oldShop) cancellations() {
	for _, order := range []string{"woo/cancelled", "woo/cancelled-seen", "woo/refunded", "shopify/refunded", "shopify/voided"} {
		s.web(order, nil)
	}
	s.web("woo/cancelled", fields{"status": "cancelled"})
	s.web("woo/cancelled-seen", fields{"status": "cancelled"})
	s.seenTo("woo/cancelled-seen")
	s.web("woo/refunded", fields{"status": "refunded", "refunds": []fields{{"id": "refunded-1", "total": "-1000.00"}}})
	s.seenTo("woo/refunded")
	s.shopifyRefund("shopify/refunded", "refunded", 1000)
	s.seenTo("shopify/refunded")
	s.web("shopify/voided", fields{"financial_status": "voided"})
	s.seenTo("shopify/voided")
	s.web("woo/never-decided", fields{"status": "cancelled"})
}

func (s *oldShop) debts() {
	for _, order := range []string{"debt", "debt-part", "debt-paid", "debt-part-paid-part"} {
		s.till(order, "ANA", onCredit)
	}
	s.part("debt-part", "R-1", 300)
	s.till("debt-paid", "ANA", noRefs, fields{"event_id": "E-paid-1"})
	s.part("debt-part-paid-part", "R-1", 300)
	s.till("debt-part-paid-part", "ANA", noRefs, fields{"event_id": "E-paid-2"})
	s.post("/api/orders/debt-part-paid-part/refunds", fields{"id": "R-2", "amount": "100.00"})
	s.act("debt-part-paid-part", "settle")
	s.till("debt-taken-back", "ANA", onCredit, soldOut)
	s.till("declined", "POOR", onCredit)
	s.run("credit", "pay", "ANA", "400", "MXN", "--id", "P-1")
	s.run("credit", "charge", "ANA", "50", "MXN", "--id", "C-1")
	for _, order := range []string{"unbooked", "unbooked-part", "unbooked-paid"} {
		s.till(order, "RICH", onCredit)
	}
	s.part("unbooked-part", "R-1", 300)
	s.till("unbooked-paid", "RICH", noRefs, fields{"event_id": "E-paid-3"})

	for _, order := range []string{"shopify/debt-lowered", "shopify/debt-paid", "shopify/debt-lowered-paid"} {
		s.web(order, fields{"financial_status": "pending"})
	}
	s.web("shopify/debt-lowered", fields{"current_total_price_set": priceSet(600)})
	s.web("shopify/debt-paid", fields{"financial_status": "paid"})
	s.web("shopify/debt-lowered-paid", fields{"current_total_price_set": priceSet(600)})
	s.web("shopify/debt-lowered-paid", fields{"financial_status": "paid"})
	for _, order := range []string{"woo/debt-cancelled", "woo/debt-sum"} {
		s.web(order, fields{"payment_method": "cod", "transaction_id": ""})
	}
	s.web("woo/debt-cancelled", fields{"status": "cancelled"})
	s.seenTo("woo/debt-cancelled")
	s.wooRefunds("woo/debt-sum", 120)
}

// leaveWaiting pauses the gateway for good, and leaves refunds that wait for it.
func (s *oldShop) leaveWaiting() {
	s.post("/api/targets/refund/pause", fields{})
	s.till("refused-waiting", "POOR")
	s.till("part-waiting", "RICH")
	s.part("part-waiting", "R-1", 300)
	s.web("woo/sum-then-waiting", nil)
	s.wooRefunds("woo/sum-then-waiting", 120)
	s.part("woo/sum-then-waiting", "R-1", 300)
	for _, order := range []string{"stripe/part-stopped", "stripe/part-after-all"} {
		s.checkout(order)
		s.part(order, "R-1", 300)
		s.refundOutside(order, 200)
	}
	s.act("stripe/part-after-all", "retry")
}
