package shop

import (
	"encoding/json"

	"comanda/schema/book"
	"comanda/schema/money"
)

// An order's row keeps its decision. Its sale is the shop's newest version of it.

const sqlDateSale = `UPDATE sales SET as_of = $2 WHERE order_id = $1 AND as_of < $2`

// DateSale notes that a sale was still as it is stored at a time of its shop.
func (tx *Tx) DateSale(orderID string, at int64) error { return tx.sql.Do(sqlDateSale, orderID, at) }

// By deliveries_order.
const (
	isSkippedVersion = `order_id = $1 AND order_id <> '' AND state || '' = 'skipped' AND has_body = 1`
	sqlHasSkipped    = `SELECT 1 FROM deliveries WHERE ` + isSkippedVersion + ` LIMIT 1`
	sqlRetrySkipped  = `UPDATE deliveries SET state = 'waiting', settled_at = NULL, reason = '', tries = 0, due_at = 0 WHERE ` + isSkippedVersion
)

// RetrySkipped has the versions of an order read again that were skipped since it was not decided. The message of a hold may
// have overtaken that of the payment.
func (tx *Tx) RetrySkipped(orderID string) error {
	// Few orders have such a version, and on SQLite an UPDATE that finds no row costs several times as much as this read.
	found, err := tx.sql.Find(sqlHasSkipped, []any{orderID}, new(int64))
	if err != nil {
		return err
	}
	if !found {
		return nil
	}
	return tx.sql.Do(sqlRetrySkipped, orderID)
}

// By deliveries_order.
const sqlLastDelivery = `SELECT coalesce(max(+id), 0) FROM deliveries WHERE order_id = $1 AND order_id <> ''`

// LastDelivery is the id of the last message that is known to be about an order, or 0.
func (tx *Tx) LastDelivery(orderID string) (id int64, err error) {
	_, err = tx.sql.Find(sqlLastDelivery, []any{orderID}, &id)
	return id, err
}

// By deliveries_once and deliveries_order.
const sqlWebhookAfter = `SELECT (SELECT coalesce(max(+later.id), 0) FROM deliveries AS later
	WHERE later.order_id = d.order_id AND later.order_id <> '' AND +later.id > d.id AND later.came_by = 'webhook')
	FROM deliveries AS d WHERE d.source = $1 AND d.digest = $2`

// WebhookAfter finds the delivery with a digest, and returns the id of the last webhook about its order that came after it, or 0.
func (tx *Tx) WebhookAfter(source string, digest []byte) (webhook int64, found bool, err error) {
	found, err = tx.sql.Find(sqlWebhookAfter, []any{source, digest}, &webhook)
	return webhook, found, err
}

const sqlFollowedDifference = `UPDATE events SET settled_seq = seq WHERE event_id = $1 AND ` + IsDiffering

// FollowedDifference settles a differing event that the book has followed, so that it needs no person.
func (tx *Tx) FollowedDifference(eventID string) error {
	return tx.sql.Do(sqlFollowedDifference, eventID)
}

// soldLines are an order's articles with their names and prices, by the shop's newest version.
func (tx *Tx) soldLines(b *OrderBook) ([]SoldLine, error) {
	decided := Order{LineItems: JSON(b.lineItems)}.SoldLines()
	if b.Edition() == 0 {
		return decided, nil
	}
	sale, _, err := tx.Sale(b.OrderID)
	if err != nil {
		return nil, err
	}
	var newest struct {
		Lines []SoldLine `json:"line_items"`
	}
	_ = json.Unmarshal(sale.Sale, &newest) // without them the decided prices count
	told := map[string][]SoldLine{}
	for _, l := range append(newest.Lines, decided...) {
		told[l.SKU] = append(told[l.SKU], l)
	}
	lines := make([]SoldLine, len(b.Articles))
	for i, a := range b.Articles {
		lines[i] = soldAs(a, told[a.SKU], b.Amount.Places())
	}
	return lines, nil
}

// soldAs prices an article by the versions of its line, the newest first. The newest may lack the pieces that came back.
func soldAs(a book.Article, versions []SoldLine, places int) SoldLine {
	article := Article{SKU: a.SKU, Quantity: quantityOf(a.Quantity)}
	if len(versions) == 0 {
		return SoldLine{Article: article}
	}
	for _, l := range versions {
		if l.Same(article) {
			return l
		}
	}
	line := versions[0]
	sold, _ := money.Parse(string(line.Quantity)) // it was read as a quantity
	share := func(sum string) string {
		all, err := money.Parse(sum)
		if err != nil {
			return ""
		}
		if sold.IsZero() {
			return ""
		}
		return all.Of(a.Quantity, sold, places).String()
	}
	line.Article, line.Total, line.Tax = article, share(line.Total), share(line.Tax)
	return line
}
