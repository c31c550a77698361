package app_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/schema/book"
	"comanda/store/lab/testrun"
)

const (
	recordsByDefault = "[refund]\npreset = 'woocommerce'\n" + atShop
	mugReleased      = "0 manual -1 -0"
)

func (s *stockShop) setPaymentMethod(method string) {
	s.shop.call("PUT", "orders/7", fmt.Sprintf(`{"payment_method":%q}`, method))
}

func TestARecordThatMayPayIsLeftToAPerson(t *testing.T) {
	for method, refunds := range map[string][]string{
		"openpay_cards": nil, "wc_openpay_gateway": nil, "conektacard": nil, "unheard_of": {mugReleased}, "": {mugReleased},
	} {
		t.Run(method, func(t *testing.T) {
			testrun.Slow(t, "runs a shop")
			inStockShop(t, recordsByDefault+shopKeepsStock, func(s *stockShop) {
				s.setPaymentMethod(method)
				s.sell(s.shop, "shop", 7)
				s.ask("POST", here+"/api/till/returns", mugAtTill)
				s.settle()
				s.hasStock(s.shop, 96)
				s.says("add a private note to the order in WooCommerce", "order", "money", "shop/7")
				if method != "" {
					s.says(fmt.Sprintf("payment method is %q", method), "order", "money", "shop/7")
					s.pageShows("/attention", "payment method is “"+method)
				}
				question := s.stands("116.00", 1, "record").Questions[0]
				s.ask("POST", here+"/api/orders/shop%2F7/acts", fmt.Sprintf(`{"id":"A1","do":"seen","question":%q}`, question.ID))
				s.stands("116.00", 1)

				s.shop.call("PUT", "orders/7", `{"status":"cancelled"}`)
				s.tell(s.shop, "shop", 7)
				s.hasStock(s.shop, 100)
				s.hasRefunds(refunds...)
			})
		})
	}
}

func (s *stockShop) pageShows(path, want string) {
	s.Helper()
	page := s.ask("GET", here+path, "")
	if !strings.Contains(page, want) {
		s.Fatalf("%s lacks %q:\n%s", path, want, page)
	}
}

func TestCashThatStaffRecordAtOpenpayRaisesAWarning(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	inStockShop(t, recordsByDefault+shopKeepsStock, func(s *stockShop) {
		s.setPaymentMethod("openpay_cards")
		s.sell(s.shop, "shop", 7)
		s.ask("POST", here+"/api/till/returns", mugAtTill)
		s.settle()
		s.says("do not record it there", "order", "money", "shop/7")
		s.pageShows("/attention", "Do not record it in WooCommerce")
		see := func(id string, q book.Question) {
			s.ask("POST", here+"/api/orders/shop%2F7/acts", fmt.Sprintf(`{"id":%q,"do":"seen","question":%q}`, id, q.ID))
		}
		see("A1", s.stands("116.00", 1, "record").Questions[0])

		s.shop.call("POST", "orders/7/refunds", amountByHand)
		warning := s.stands("116.00", 1, "twice").Questions[0]
		s.pageShows("/attention", "were then recorded in WooCommerce")
		s.says("pays out the record", "receipt", "shop/7")

		s.ask("POST", here+"/api/orders/shop%2F7/acts", `{"id":"A2","do":"note","amount":116,"way":"gateway"}`)
		see("A3", warning)
		s.stands("232.00", 2)
	})
}

func TestOpenpayRecordBeforeTheNoteRaisesAWarning(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	inStockShop(t, recordsByDefault+shopKeepsStock, func(s *stockShop) {
		s.setPaymentMethod("openpay_cards")
		s.sell(s.shop, "shop", 7)
		s.shop.call("POST", "orders/7/refunds", amountByHand)
		s.stands("116.00", 1)
		s.ask("POST", here+"/api/orders/shop%2F7/acts", `{"id":"A1","do":"note","amount":116,"way":"cash"}`)
		s.stands("116.00", 1, "twice")
	})
}

// The record was frozen while its method was allowed, as every method was in an earlier release.
func TestAFrozenRecordIsCheckedAgain(t *testing.T) {
	inSoldShop(t, refundAndRecord+shopKeepsStock, func(s *stockShop) {
		s.giveBack(7, "R0", "cash", true) // a finished one, with which a lookup is tested
		time.Sleep(10 * time.Minute)
		s.shop.failNext("record drop")
		s.giveBack(7, "R1", "cash", true)
		s.stop()
		s.serve(recordsByDefault + shopKeepsStock)
		time.Sleep(10 * time.Minute)
		s.hasRefunds(mugRecorded, mugReleased)
		s.stands("232.00", 2, "record")
		s.hasStock(s.shop, 97)

		s.shop.call("POST", "orders/7/refunds", amountByHand)
		s.stands("232.00", 2)
	})
}

func TestAFrozenRefundOfZeroIsCheckedAgain(t *testing.T) {
	inSoldShop(t, refundByLine+shopKeepsStock, func(s *stockShop) {
		s.shop.failNext("record drop")
		s.giveBack(7, "R1", "cash", true)
		time.Sleep(10 * time.Minute)
		s.setPaymentMethod("conektacard")
		id, _ := s.ticket("release:shop/7:MUG:R1")
		s.do("tickets", "retry", id, "--confirm", "send again", "--yes")
		time.Sleep(10 * time.Minute)
		s.hasRefunds()
		s.says("may pay out on a refund of 0", "tickets", "show", id)
	})
}
