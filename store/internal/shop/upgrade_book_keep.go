package shop

import (
	"fmt"
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/store/internal/engine"
	"comanda/store/internal/oldbook"
	"comanda/store/internal/outbox"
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
	UNION SELECT order_id FROM movements WHERE order_id > $1 AND order_id <= $2 AND (` + IsOutside + ` OR state = 'failed') ORDER BY 1`
)

// readOtherwiseAfter lists the next orders in which the two readings may differ. upTo is "" after the last row of the book.
func (tx *Tx) readOtherwiseAfter(after string) (ids []string, upTo string, err error) {
	_, err = tx.sql.Find(sqlEndOfBookSlice, []any{after, fillSlice}, &upTo)
	if err != nil {
		return nil, "", err
	}
	if upTo == "" {
		return nil, "", nil
	}
	ids, err = engine.Collect(tx.sql, sqlReadOtherwise, []any{after, upTo}, engine.ScanText)
	return ids, upTo, err
}

func (tx *Tx) carryReadings(after string) (string, error) {
	ids, upTo, err := tx.readOtherwiseAfter(after)
	if err != nil {
		return "", err
	}
	for _, id := range ids {
		err := tx.carryReading(id)
		if NoBook(err) {
			continue
		}
		if err != nil {
			return "", fmt.Errorf("order %q: %w", id, err)
		}
	}
	return upTo, nil
}

func (tx *Tx) carryReading(orderID string) error {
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
		b, err = tx.gateWaiting(orderID)
	}
	if err != nil {
		return err
	}
	if err := tx.indexQuestions(b); err != nil {
		return err
	}
	return tx.orderChanged(orderID)
}

// readKeepingSums is ReadBook, after it has stored the old joins that the order needs to keep its sums.
func (tx *Tx) readKeepingSums(orderID string) (*OrderBook, error) {
	b, err := ReadBook(tx, orderID)
	if err != nil {
		return nil, err
	}
	if len(oldbook.Keep(b.Rows)) == 0 {
		return b, nil
	}
	b, err = OpenBook(tx, orderID) // a remark can name only a stored row
	if err != nil {
		return nil, err
	}
	return tx.addCarried(b, oldbook.Keep(b.Rows))
}

// addCarried stores remarks at their sequence numbers or the next free ones, and reads the book anew.
func (tx *Tx) addCarried(b *OrderBook, remarks []book.Remark) (*OrderBook, error) {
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
		if err := tx.storeRemark(b.OrderID, r); err != nil {
			return nil, err
		}
	}
	return ReadBook(tx, b.OrderID)
}

// wasAsked reports whether the index has an open question of a topic for the order.
func (b *OrderBook) wasAsked(t book.Topic) bool {
	return slices.ContainsFunc(strings.Fields(b.askedIDs), func(id string) bool { return strings.HasPrefix(id, string(t)+":") })
}

// closeNewQuestions holds the rule that an upgrade asks nothing new about a finished order, unless it is certain that too
// much has gone back. Nobody can tell any more what a record of last year was for.
func (tx *Tx) closeNewQuestions(b *OrderBook) (*OrderBook, error) {
	var seen []book.Remark
	for _, q := range b.Questions {
		tooMuch := q.Topic == book.AskOverpaid || (q.Topic == book.AskTwice && !q.Maybe)
		if q.MayBeSeen() && !tooMuch && !b.wasAsked(q.Topic) {
			seen = append(seen, book.Remark{Says: book.Seen, Word: q.ID})
		}
	}
	return tx.addCarried(b, seen)
}

// By outbox_order_id.
const sqlSomethingWaits = `SELECT 1 FROM outbox WHERE aggregate_id = $1 AND +status IN ('pending', 'processing', 'review') LIMIT 1`

func (tx *Tx) somethingWaits(orderID string) (bool, error) {
	return tx.sql.Find(sqlSomethingWaits, []any{orderID}, new(int64))
}

// gateWaiting is the part of follow that parks and stops tickets. The rest of it would write to a customer's history.
func (tx *Tx) gateWaiting(orderID string) (*OrderBook, error) {
	b, err := OpenBook(tx, orderID)
	if err != nil {
		return nil, err
	}
	parks := slices.ContainsFunc(b.Returns, func(r book.Promised) bool { return r.Status == outbox.StatusPending && b.Gate(r.Key) != nil })
	if parks {
		if err := outbox.MindGapOf(tx.outboxTx, orderID); err != nil { // before any ticket is taken for unsent
			return nil, err
		}
		b, err = ReadBook(tx, orderID)
		if err != nil {
			return nil, err
		}
	}
	if err := tx.parkRefunds(b); err != nil {
		return nil, err
	}
	if err := tx.stopGoods(b); err != nil {
		return nil, err
	}
	return ReadBook(tx, orderID)
}
