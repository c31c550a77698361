package app_test

import (
	"regexp"
	"strings"
	"testing"

	"comanda/handlers/manual"
	"comanda/store/lab/testrun"
)

var queryOfRecords = regexp.MustCompile("```sh needs=vendor\ncomanda sql \"([^\"]+)\"\n```")

// The reference of upgrades has a query for the orders whose record at WooCommerce may have refunded the card too.
func TestUpgradingQueryListsOrdersWithARecord(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	inStockShop(t, refundAndRecord+shopKeepsStock, func(s *stockShop) {
		s.setPaymentMethod("openpay_cards") // of order 7
		for _, order := range []int{7, 8, 9, 10} {
			s.sell(s.shop, "shop", order)
		}
		s.giveBack(7, "R1", "cash", false) // a person is asked about the record
		s.giveBack(8, "R2", "cash", false) // comanda sends the record
		s.giveBack(9, "R3", "", false)     // an ordinary refund, which needs none

		const want = "order_id paid_by shop/7 openpay_cards shop/8 woocommerce_payments"
		page, _ := manual.Find("reference-upgrades", "en")
		match := queryOfRecords.FindStringSubmatch(page.Text)
		if match == nil {
			s.Fatalf("the page has no query")
		}
		got := strings.Join(strings.Fields(s.command("sql", match[1])), " ")
		if got != want {
			s.Errorf("the query lists %q, want %q", got, want)
		}
	})
}
