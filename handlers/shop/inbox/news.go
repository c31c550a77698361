package inbox

import (
	"fmt"
	"slices"
	"strings"

	"comanda/handlers/text/strictjson"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// tellNews stores a vendor's news of a refund or a dispute, and books it.
func (r reading) tellNews(tx *outbox.Tx) error {
	orderID, paidBy, err := r.orderOfNews(tx)
	if err != nil {
		return err
	}
	news := r.result.News
	d := r.delivery
	d.State = shop.DeliveryNews
	d.Reason = news.State
	d.News = strictjson.Text(news)
	d.PaymentID = news.Payment
	d.OrderID = news.OrderID
	if d.OrderID == "" && len(paidBy) > 0 {
		d.OrderID = paidBy[0]
	}
	first, err := shop.In(tx).SettleDelivery(d)
	if err != nil {
		return err
	}
	if !first {
		return nil
	}
	return shop.In(tx).Book(orderID, d.Source, r.newsReport())
}

// newsReport names news without an id by its delivery, and adds the vendor's words for the story of our ticket.
func (r reading) newsReport() book.Report {
	report, news := *r.result.Report, r.result.News
	report.Movements = slices.Clone(report.Movements)
	for i := range report.Movements {
		m := &report.Movements[i]
		m.Says = strings.TrimSuffix(news.State+": "+news.Says, ": ")
		hasID := m.Key != "" || m.GatewayID != "" || m.OwnID != ""
		if !hasID {
			m.OwnID = fmt.Sprint("delivery ", r.delivery.ID)
		}
	}
	return report
}

// orderOfNews is the order that news names, or "" if its payment decides. paidBy are the orders of that payment.
func (r reading) orderOfNews(tx *outbox.Tx) (orderID string, paidBy []string, err error) {
	news := r.result.News
	for _, name := range r.result.Report.Payments {
		paidBy, err := shop.In(tx).OrdersPaidBy(name)
		if err != nil {
			return "", nil, err
		}
		if slices.Contains(paidBy, news.OrderID) {
			return news.OrderID, paidBy, nil
		}
		if len(paidBy) > 0 {
			return "", paidBy, nil
		}
	}
	row, _, err := shop.In(tx).Sale(news.OrderID)
	if err != nil {
		return "", nil, err
	}
	// No order has the payment of the news. If the named order has one, the gateway speaks of another payment of that order.
	paymentsDiffer := row.PaymentID != nil && news.Payment != ""
	if paymentsDiffer && r.result.Report.Movements[0].Teller == book.Gateway {
		return "", nil, nil
	}
	return news.OrderID, nil, nil
}
