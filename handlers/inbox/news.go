package inbox

import (
	"fmt"
	"slices"
	"strings"

	"comanda/handlers/strictjson"
	"comanda/schema/book"
	"comanda/store"
)

// tellNews stores a vendor's news of a refund or a dispute, and books it.
func (r reading) tellNews(tx *store.Tx) error {
	d, news := r.delivery, r.result.News
	orderID, paidBy, err := r.orderOfNews(tx)
	if err != nil {
		return err
	}
	d.State, d.Reason, d.OrderID, d.PaymentID, d.News = store.DeliveryNews, news.State, news.OrderID, news.Payment, strictjson.Text(news)
	if d.OrderID == "" && len(paidBy) > 0 {
		d.OrderID = paidBy[0]
	}
	if first, err := tx.SettleDelivery(d); err != nil || !first {
		return err
	}
	return tx.Book(orderID, d.Source, r.newsReport())
}

// newsReport names news without an id by its delivery, and adds the vendor's words for the story of our ticket.
func (r reading) newsReport() book.Report {
	report, news := *r.result.Report, r.result.News
	report.Movements = slices.Clone(report.Movements)
	for i := range report.Movements {
		m := &report.Movements[i]
		m.Says = strings.TrimSuffix(news.State+": "+news.Says, ": ")
		if m.Key+m.GatewayID+m.OwnID == "" {
			m.OwnID = fmt.Sprint("delivery ", r.delivery.ID)
		}
	}
	return report
}

// orderOfNews is the order that news names, or "" if its payment decides. paidBy are the orders of that payment.
func (r reading) orderOfNews(tx *store.Tx) (orderID string, paidBy []string, err error) {
	news := r.result.News
	for _, name := range r.result.Report.Payments {
		if paidBy, err = tx.OrdersPaidBy(name); err != nil || len(paidBy) > 0 {
			if slices.Contains(paidBy, news.OrderID) {
				orderID = news.OrderID
			}
			return orderID, paidBy, err
		}
	}
	row, _, err := tx.Sale(news.OrderID)
	if row.PaymentID != nil && news.Payment != "" && r.result.Report.Movements[0].Teller == book.Gateway { // of another payment of that order
		return "", nil, err
	}
	return news.OrderID, nil, err
}
