package reconcile

import (
	"fmt"
	"strings"
	"testing"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// told books a vendor's report of a refund or a chargeback of the order shop/N, whose payment is also called ch_N.
func (s *refundingShop) told(n string, m book.Movement) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		return shop.In(tx).Book("shop/"+n, "vendor", book.Report{Movements: []book.Movement{m}, Payments: []string{"pi_" + n, "ch_" + n}})
	})
}

func rowsOf(rows string) string {
	return head + strings.Join(strings.Fields(rows), ",2026-03-14\n") + ",2026-03-14"
}

func TestRefundsMadeElsewhere(t *testing.T) {
	s := newRefundingShop(t)
	for _, n := range []string{"1", "2", "3", "4"} {
		s.order(n, "500.00", "inventory", "")
	}
	s.told("1", book.Movement{Kind: book.Refunded, Teller: book.Gateway, State: book.Done, Amount: "10", GatewayID: "re_1"})
	s.told("1", book.Movement{Kind: book.Refunded, Teller: book.Shop, State: book.Reported, Amount: "10", OwnID: "901"})
	s.told("2", book.Movement{Kind: book.Refunded, Teller: book.Shop, State: book.Reported, Amount: "20", OwnID: "902"})
	s.told("3", book.Movement{Kind: book.Refunded, Teller: book.Gateway, State: book.Pending, Amount: "30", GatewayID: "re_3"})
	s.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "shop/4", ID: "n", Do: book.ActNote, Amount: "40", Way: book.ByCash, Who: "test"})
		return err
	})
	const both = "refund,re_1,,-10 refund,,ch_2,-20 "
	for rows, want := range map[string]string{
		both:                                "2",
		"refund,901,,-10 refund,,pi_2,-20":  "2",
		"refund,,ch_1,-10 refund,902,,-20":  "2",
		"charge,,,5":                        "0 missing:1 missing_reported:2",
		"refund,re_1,,-11 refund,,ch_2,-20": "1 different:1",
		both + "refund,re_3,,-30":           "3",
		both + "refund,re_9,ch_1,-10":       "2 twice:1",
		both + "refund,re_4,pi_4,-40":       "2 twice:4", // it was paid in cash
	} {
		s.wants(rowsOf(rows), Options{}, want)
	}
	if r := s.wants(rowsOf(both+"refund,re_3,,-30"), Options{}, "3"); fmt.Sprint(r.Totals) != "[{MXN 60.00 60.00}]" {
		t.Error(r.Totals)
	}
}

func TestChargebacks(t *testing.T) {
	s := newRefundingShop(t)
	s.order("1", "500.00", "inventory", "")
	s.order("2", "500.00", "inventory", "")
	s.told("1", book.Movement{Kind: book.Chargeback, Teller: book.Gateway, State: book.Done, Amount: "500", GatewayID: "dp_1"})
	for rows, want := range map[string]string{
		"charge,,,5":                 "0",
		"adjustment,dp_1,,-500":      "1",
		"Contracargo,,ch_1,-500":     "1",
		"dispute,dp_1,,-400":         "0 different:1",
		"refund,re_1,ch_1,-500":      "0 extra:1",
		"dispute,dp_9,pi_9,-500":     "0",
		"dispute_fee,dp_1,ch_1,-150": "0",
		"adjustment,adj_1,ch_1,-3":   "0",
	} {
		s.wants(rowsOf(rows), Options{}, want)
	}
	s.wants("type,id,order,amount,date\nchargeback,dp_2,shop/2,-500,2026-03-14", Options{}, "0 chargeback:2")
	s.wants("type,id,order,amount,date\ndispute,dp_2,shop/2,-500,2026-03-14\ndispute_reversal,dp_2,shop/2,500,2026-03-14", Options{}, "0")
}
