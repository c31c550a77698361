package app_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/store/lab/testrun"
)

const wooSource = `[[source]]
name = "woo"
preset = "woocommerce"
signature = "none"
credit = false
own-sales = true
`

// tellWoo sends a version of WooCommerce's order 7, with so many mugs at 100. at counts the order's changes.
func (s *handingShop) tellWoo(at int, status string, mugs int, street string) {
	s.Helper()
	date := func(minutes int) string {
		return today.Add(time.Hour + time.Duration(minutes)*time.Minute).UTC().Format("2006-01-02T15:04:05")
	}
	s.ask("POST", here+"/webhooks/woo/orders", fmt.Sprintf(`{"id":7,"status":%q,"currency":"MXN","customer_id":0,"transaction_id":"ch_7","total":"%d00.00",
		"date_created_gmt":%q,"date_paid_gmt":%[3]q,"date_modified_gmt":%q,"customer_note":"Ring twice &amp; wait.\r\nThe dog bites.",
		"shipping":{"address_1":%q,"country":"MX"},"shipping_lines":[{"method_id":"flat_rate","method_title":"Post"}],"refunds":[],
		"line_items":[{"id":1,"sku":"MUG","name":"Clay mug","quantity":%[2]d,"subtotal":"%[2]d00.00","subtotal_tax":"0","total":"%[2]d00.00","total_tax":"0"}]}`,
		status, mugs, date(0), date(at), street))
	time.Sleep(time.Second)
}

func (s *handingShop) wantsIn(what, text string, wants ...string) {
	s.Helper()
	for _, want := range wants {
		if !strings.Contains(text, want) {
			s.Errorf("%s lacks %s:\n%s", what, want, text)
		}
	}
}

func TestCourierAndPagesFollowTheShop(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	inHandingShop(t, wooSource+rulesFor(courier), func(s *handingShop) {
		page := func(path string) string { return s.ask("GET", here+path, "") }
		s.tellWoo(0, "processing", 3, "Calle 1")
		s.got("courier woo/7 accepted")
		s.wantsIn("the first request", s.taken[0].body, `"note":"Ring twice`, `wait.\nThe dog bites."`)
		s.wantsIn("the page", page("/orders/woo%2F7"), `id="headline">Accepted<`)
		s.wantsIn("the list", page("/orders"), `order-delivered">accepted<`)

		s.tellWoo(1, "on-hold", 3, "Calle 1")
		s.wantsIn("the page", page("/orders/woo%2F7"), "On hold at the web shop")
		s.tellWoo(3, "processing", 2, "Calle 1")
		s.tellWoo(2, "on-hold", 1, "Calle 1")
		s.wantsIn("the page", page("/orders/woo%2F7"), "2 × <bdi>Clay mug", "taken out by the web shop: 1", "more than it costs now")
		s.wantsIn("the receipt", page("/orders/woo%2F7/slip"), "2 × <bdi>Clay mug", "Taken off the order later")
		s.wantsIn("the story", s.command("order", "show", "woo/7"), "2 × MUG", "the shop put the order on hold")

		s.tellWoo(4, "trash", 2, "Calle 1")
		s.tellWoo(5, "processing", 2, "Calle 1")
		s.got("courier woo/7 accepted; courier woo/7 changed on_hold; courier woo/7 changed on_hold line_items amount; " +
			"courier woo/7 cancelled; courier woo/7 changed cancelled")
		s.wantsIn("the hold", s.taken[1].body, `"on_hold":true`)
		if last := s.taken[4]; last.Cancelled || last.Lines[0].Quantity != 2 || strings.Contains(last.body, `"on_hold":`) {
			s.Errorf("the last word is %s", last.body)
		}
	})
}

func TestAnOrderOnHoldIsNotHandedOnUnannounced(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	inHandingShop(t, wooSource+rulesFor("courier accepted"), func(s *handingShop) {
		s.command("targets", "pause", "courier")
		s.tellWoo(0, "processing", 3, "Calle 1")
		s.tellWoo(1, "on-hold", 3, "Calle 1")
		s.command("targets", "resume", "courier")
		s.got("")
		s.wantsIn("Attention", s.ask("GET", here+"/attention", ""), "on hold at the web shop")
		s.tellWoo(2, "processing", 3, "Calle 1")
		s.command("tickets", "retry", s.ticket("courier:order.accepted:woo/7"))
		s.got("courier woo/7 accepted")
	})
}

func TestAPersonPassesOnAHoldThatNoRuleTells(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	for moments, wantsAsk := range map[string]bool{"courier accepted": true, "courier accepted changed": false} {
		inHandingShop(t, wooSource+rulesFor(moments), func(s *handingShop) {
			questions := func() int {
				return strings.Count(s.ask("GET", here+"/attention", ""), "on hold after it was handed on")
			}
			s.tellWoo(0, "processing", 3, "Calle 1")
			s.got("courier woo/7 accepted")
			for at := 1; at < 5; at += 2 {
				s.tellWoo(at, "on-hold", 3, "Calle 1")
				if n := questions(); n > 1 || (n == 1) != wantsAsk {
					s.Errorf("%s: %d questions during a hold", moments, n)
				}
				s.tellWoo(at+1, "processing", 3, "Calle 1")
				if n := questions(); n != 0 {
					s.Errorf("%s: %d questions after the hold", moments, n)
				}
			}
		})
	}
}

func TestAnOrderWithoutAStreetWaits(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	inHandingShop(t, wooSource+rulesFor("courier accepted"), func(s *handingShop) {
		s.tellWoo(0, "processing", 3, "")
		s.got("")
		s.wantsIn("Attention", s.ask("GET", here+"/attention", ""), "the web shop gave no street")
		s.tellWoo(1, "processing", 3, "Calle 1")
		s.command("tickets", "retry", s.ticket("courier:order.accepted:woo/7"))
		s.got("courier woo/7 accepted")
		if sent := s.taken[0]; sent.Address.Line1 != "Calle 1" || strings.Contains(sent.body, "no_street") {
			s.Errorf("the courier got %s", sent.body)
		}
	})
	inHandingShop(t, wooSource+"with = { street = \"optional\" }\n"+rulesFor("invoices accepted"), func(s *handingShop) {
		s.tellWoo(0, "processing", 3, "")
		s.got("invoices woo/7 accepted")
	})
}
