package triage

import (
	"cmp"
	"encoding/json"
	"fmt"

	"comanda/handlers/mapping"
	"comanda/handlers/order"
	"comanda/store"
)

// CountShopRefunds raises s.GivenBack to all that any source has reported as refunded of this order or its payment. The sum
// never shrinks: vendors deliver out of order, and a sum that is too small makes a refund of the rest too large. unclear
// reports a refund without an amount in the order's currency.
func (s Sale) CountShopRefunds(tx *store.Tx) (unclear bool, err error) {
	if err := s.countStoredSales(tx); err != nil {
		return false, err
	}
	deliveries, err := tx.TakenBack(s.Order.OrderID, s.Refs["payment"])
	refunds := map[string]mapping.NewsItem{} // by the vendor's id: one refund is reported in each of its states
	for _, d := range deliveries {
		if d.State == store.DeliveryGone {
			if d.MoneyIsBack() {
				s.raise(s.Order.Amount)
			}
			continue
		}
		var news mapping.NewsItem
		_ = json.Unmarshal([]byte(d.News), &news) // unreadable news has no amount
		if id := cmp.Or(news.Refund, fmt.Sprint("delivery ", d.ID)); refunds[id].Outcome() != "failed" {
			refunds[id] = news
		}
	}
	var sum order.Amount
	for _, news := range refunds {
		switch amount, err := order.ParseAmount(news.Amount, s.Order.Currency); {
		case news.Outcome() == "failed":
		case err != nil || news.Currency != s.Order.Currency:
			unclear = true
		default:
			sum = sum.Add(amount)
		}
	}
	s.raise(sum)
	return unclear, err
}

// countStoredSales counts the sums in the stored sale of this order, and in others with its payment.
func (s Sale) countStoredSales(tx *store.Tx) error {
	own, _, err := tx.Sale(s.Order.OrderID)
	if err != nil {
		return err
	}
	others, err := tx.SalesPaidBy(s.Refs["payment"])
	for _, row := range append(others, own) {
		if stored, err := mapping.Read(row.Sale); err == nil && stored.Order.Currency == s.Order.Currency {
			s.raise(stored.GivenBack)
		}
	}
	return err
}

func (s Sale) raise(givenBack order.Amount) {
	if givenBack.Cmp(s.GivenBack) > 0 {
		s.GivenBack = givenBack
	}
}
