package upgrade

import (
	"fmt"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/shop"
	"comanda/store/upgrade/oldbook"
)

// The first release with a book joined reports by other rules. This pass keeps the sums that it has shown, and puts what
// still waits before today's gate. It walks the rows of the book and not the orders, so a plain order is never read.

const (
	// By movements_order and remarks_order.
	sqlEndOfBookSlice = `SELECT coalesce(min(last), '') FROM (
	SELECT max(order_id) AS last FROM (SELECT order_id FROM movements WHERE order_id > $1 ORDER BY order_id LIMIT $2) AS m
	UNION ALL SELECT max(order_id) FROM (SELECT order_id FROM remarks WHERE order_id > $1 ORDER BY order_id LIMIT $2) AS r) AS ends`
	// Refunds of ours that have not failed, with nothing beside them, are read as before.
	sqlReadOtherwise = `SELECT order_id FROM remarks WHERE order_id > $1 AND order_id <= $2
	UNION SELECT order_id FROM movements WHERE order_id > $1 AND order_id <= $2 AND (` + shop.IsOutside + ` OR state = 'failed') ORDER BY 1`
)

// readOtherwiseAfter lists the next orders in which the two readings may differ. upTo is "" after the last row of the book.
func (tx *transaction) readOtherwiseAfter(after string) (ids []string, upTo string, err error) {
	_, err = tx.sql.Find(sqlEndOfBookSlice, []any{after, fillSlice}, &upTo)
	if err != nil {
		return nil, "", err
	}
	if upTo == "" {
		return nil, "", nil
	}
	ids, err = db.Collect(tx.sql, sqlReadOtherwise, []any{after, upTo}, db.ScanText)
	return ids, upTo, err
}

func (tx *transaction) carryReadings(after string) (string, error) {
	ids, upTo, err := tx.readOtherwiseAfter(after)
	if err != nil {
		return "", err
	}
	for _, id := range ids {
		err := tx.carryReading(id)
		if shop.NoBook(err) {
			continue
		}
		if err != nil {
			return "", fmt.Errorf("order %q: %w", id, err)
		}
	}
	return upTo, nil
}

func (tx *transaction) carryReading(orderID string) error {
	b, err := tx.readKeepingSums(orderID)
	if err != nil {
		return err
	}
	waits, err := tx.somethingWaits(orderID)
	if err != nil {
		return err
	}
	switch {
	case !waits:
		b, err = tx.closeNewQuestions(b)
	case b.Rows.Order.Standing != book.Undecided:
		b, err = shop.GateWaiting(tx.shop, orderID)
	}
	if err != nil {
		return err
	}
	return shop.IndexBook(tx.shop, b)
}

// readKeepingSums is ReadBook, after it has stored the old joins that the order needs to keep its sums.
func (tx *transaction) readKeepingSums(orderID string) (*shop.OrderBook, error) {
	b, err := shop.ReadBook(tx.shop, orderID)
	if err != nil {
		return nil, err
	}
	if len(oldbook.Keep(b.Rows)) == 0 {
		return b, nil
	}
	b, err = shop.OpenBook(tx.shop, orderID) // a remark can name only a stored row
	if err != nil {
		return nil, err
	}
	return tx.addCarried(b, oldbook.Keep(b.Rows))
}

// addCarried stores remarks at their sequence numbers or the next free ones, and reads the book anew.
func (tx *transaction) addCarried(b *shop.OrderBook, remarks []book.Remark) (*shop.OrderBook, error) {
	if len(remarks) == 0 {
		return b, nil
	}
	seqs := make([]*int64, len(remarks))
	for i := range remarks {
		seqs[i] = &remarks[i].Seq
	}
	if err := tx.makeUnique(sqlTakenRemarks, seqs); err != nil {
		return nil, err
	}
	for _, r := range remarks {
		r.Carried = true
		if err := shop.StoreRemark(tx.shop, b.OrderID, r); err != nil {
			return nil, err
		}
	}
	return shop.ReadBook(tx.shop, b.OrderID)
}

// closeNewQuestions holds the rule that an upgrade asks nothing new about a finished order, unless it is certain that too
// much has gone back. Nobody can tell any more what a record of last year was for.
func (tx *transaction) closeNewQuestions(b *shop.OrderBook) (*shop.OrderBook, error) {
	var seen []book.Remark
	for _, q := range b.Questions {
		tooMuch := q.Topic == book.AskOverpaid || (q.Topic == book.AskTwice && !q.Maybe)
		if q.MayBeSeen() && !tooMuch && !shop.WasAsked(b, q.Topic) {
			seen = append(seen, book.Remark{Says: book.Seen, Word: q.ID})
		}
	}
	return tx.addCarried(b, seen)
}

// By outbox_order_id.
const sqlSomethingWaits = `SELECT 1 FROM outbox WHERE aggregate_id = $1 AND +status IN ('pending', 'processing', 'review') LIMIT 1`

func (tx *transaction) somethingWaits(orderID string) (bool, error) {
	return tx.sql.Find(sqlSomethingWaits, []any{orderID}, new(int64))
}
