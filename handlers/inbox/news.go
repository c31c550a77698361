package inbox

import (
	"slices"
	"strings"

	"comanda/handlers/mapping"
	"comanda/handlers/strictjson"
	"comanda/handlers/triage"
	"comanda/store"
)

// tellNews stores the shop's news of a refund, and applies it: to its ticket if comanda made it, or else to the
// sales with its order id or its payment.
func (r reading) tellNews(tx *store.Tx) error {
	d, news := r.delivery, r.result.News
	rows, err := tx.SalesPaidBy(news.Payment)
	if err != nil {
		return err
	}
	own, known, err := tx.Sale(news.OrderID)
	if err != nil {
		return err
	}
	if known && !slices.ContainsFunc(rows, func(row store.Sale) bool { return row.OrderID == own.OrderID }) {
		rows = append(rows, own)
	}
	d.State, d.Reason, d.OrderID, d.PaymentID, d.News = store.DeliveryNews, news.State, news.OrderID, news.Payment, strictjson.Text(news)
	if d.OrderID == "" && len(rows) > 0 {
		d.OrderID = rows[0].OrderID
	}
	first, err := tx.SettleDelivery(d)
	if err != nil || !first {
		return err
	}
	ours, err := tx.Hear(store.News{Key: news.Key, Receipt: news.Refund, Payment: news.Payment, Outcome: store.Evidence(news.Outcome()),
		Says: strings.TrimSuffix(news.State+": "+news.Says, ": ")})
	for _, row := range rows {
		parted := false // the sum at the vendor must hold our parts, or a refund by the shop of the same amount would pass for one
		if err == nil && ours {
			parted, err = hasOnlyParts(tx, row.OrderID)
		}
		if err == nil && (!ours || parted) {
			err = r.applyNews(tx, row)
		}
	}
	return err
}

// applyNews takes the shop's refund off a sale. If nothing is left, the sale is cancelled. Otherwise a held one waits with
// the rest, and a decided one has its refund stopped: both refunds together would be too much.
func (r reading) applyNews(tx *store.Tx, row store.Sale) error {
	read, unreadable := mapping.Read(row.Sale)
	if ours := r.result.News.Key == store.Key(store.LedgerRefund, row.OrderID); ours || unreadable != nil {
		return nil // a sale that was cancelled before it was read has no content
	}
	s, before := triage.Sale{Sale: read}, read.GivenBack
	unclear, err := s.CountShopRefunds(tx)
	if err != nil || !unclear && s.GivenBack.Cmp(before) == 0 { // a repeat, or a refund that failed
		return err
	}
	row.Sale = s.JSON()
	if s.Left().Amount.IsZero() {
		if err := tx.PutSale(row); err != nil {
			return err
		}
		r.result.OrderID, r.result.Why = row.OrderID, "refunded"
		return r.cancelOne(tx, row, true)
	}
	standing, _, err := tx.Order(row.OrderID)
	if err != nil {
		return err
	}
	if err := tx.LowerDebt(standing, s.Left().Amount.String()); err != nil {
		return err
	}
	if err := stopRefund(tx, &row, standing, "a part was given back at the shop"); err != nil {
		return err
	}
	return putReported(tx, row)
}

// hasOnlyParts reports whether comanda's refunds of an order are parts of it.
func hasOnlyParts(tx *store.Tx, orderID string) (bool, error) {
	if takenBack, err := tx.Compensating(orderID); err != nil || takenBack {
		return false, err
	}
	return tx.HasParts(orderID)
}

// putReported stores a sale whose refunds may have grown, and weighs them against the order's parts and its rest.
func putReported(tx *store.Tx, row store.Sale) error {
	if err := tx.PutSale(row); err != nil {
		return err
	}
	if _, err := tx.WeighShopRefunds(row.OrderID); err != nil {
		return err
	}
	if late, err := tx.StopRest(row.OrderID); err != nil || !late {
		return err
	}
	row.Notice = "a part was given back at the shop after the order was taken back: with its refund that is more than was paid, so check the sum at the gateway"
	return tx.PutSale(row)
}
