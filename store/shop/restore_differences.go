package shop

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
)

// While an order has an open difference from the file that a restore has replaced, each of its real refunds waits for a
// person. If it is decided otherwise than there, the hold book.OtherDecision stops its goods too. A difference closes when
// this file comes to know the same, and that of a decision also when a person answers the hold.

const (
	// Conditions on a difference d. A customer's id may equal an order's, and an entry of an account holds nothing.
	isOfOrder = `d.kind || '' IN ('` + string(outbox.OfDecision) + `', '` + string(outbox.OfMovement) + `') AND d.item NOT LIKE '` + EntryItem + `%'`
	// Only a retry of the ticket that was stopped for the difference releases it: another has not shown the knowledge.
	isUnreleased = `NOT EXISTS (SELECT 1 FROM operator_log AS l WHERE l.subject = 'ticket ' || CAST(outbox.id AS TEXT) AND l.seq > d.id
		AND l.act = '` + string(outbox.LogRetried) + `' AND l.was_cause = '` + string(outbox.CauseDiffers) + `')`

	// IsHeldByDifference selects the refunds that wait for a difference. It reads by comanda_differences_subject and operator_log_subject.
	IsHeldByDifference = `(` + refundsAreReal + ` AND EXISTS (SELECT 1 FROM comanda_differences AS d WHERE d.subject = outbox.aggregate_id
		AND ` + isOfOrder + ` AND ` + isUnreleased + `))`

	sqlHeldByDifference = `SELECT 1 FROM outbox WHERE id = $1 AND ` + IsHeldByDifference
	sqlOrderDifferences = `SELECT ` + outbox.DifferenceColumns + ` FROM comanda_differences AS d WHERE d.subject = $1 AND ` + isOfOrder
)

func (tx *Tx) orderDifferences(orderID string) ([]outbox.Difference, error) {
	return db.Collect(tx.sql, sqlOrderDifferences, []any{orderID}, outbox.ScanDifference)
}

// KnownOf reads what the replaced file knew.
func KnownOf[T any](d outbox.Difference) (known T, err error) {
	if err := json.Unmarshal(d.Known, &known); err != nil {
		return known, unreadable(err, "the difference", Digits(d.ID))
	}
	return known, nil
}

// gateOfDifferences says why a refund is among those of IsHeldByDifference, or returns the zero value.
func (tx *Tx) gateOfDifferences(t outbox.Ticket) (outbox.Reason, error) {
	isHeld, err := tx.sql.Find(sqlHeldByDifference, []any{t.ID}, new(int64))
	if err != nil {
		return outbox.Reason{}, err
	}
	if !isHeld {
		return outbox.Reason{}, nil
	}
	open, err := tx.orderDifferences(t.AggregateID)
	return whyDiffers(open), err
}

// whyDiffers names the money that the replaced file knew of, or else its decision. Unreadable knowledge holds all the same.
func whyDiffers(open []outbox.Difference) outbox.Reason {
	var decision KnownDecision
	var movements []KnownMovement
	var told []string
	for _, d := range open {
		if d.Kind == outbox.OfDecision {
			decision, _ = KnownOf[KnownDecision](d)
			continue
		}
		m, _ := KnownOf[KnownMovement](d)
		movements, told = append(movements, m), append(told, m.text())
	}
	if len(movements) == 0 {
		return outbox.NewReason(book.OutcomeText(decision.Outcome()), outbox.CauseDiffers, "kind", "decision", "outcome", decision.Outcome())
	}
	var more string
	if len(movements) > 1 {
		more = fmt.Sprint(len(movements) - 1)
	}
	detail := "the file that a restore has replaced knew of " + strings.Join(told, " and ") + " for this order: enter that again, or send this only if it is still owed"
	return outbox.NewReason(detail, outbox.CauseDiffers, "kind", "movement", "amount", movements[0].Amount, "currency", movements[0].Currency, "more", more)
}

func (m KnownMovement) text() string {
	text := "a refund"
	switch {
	case m.InDoubt:
		text = "a possible refund"
	case m.Promised != nil:
		text = "a promised refund"
	case m.Kind == book.Sum:
		text = "a total of refunds"
	case m.Kind == book.Chargeback:
		text = "a chargeback"
	}
	if m.Amount != "" {
		text += " of " + m.Amount + " " + m.Currency
	}
	if m.Way.ByHand() {
		text += " by " + string(m.Way)
	}
	if m.State == book.Failed {
		text += " that has failed"
	}
	if m.Struck {
		text += " that was struck"
	}
	return text
}

// RefuseIfMoneyIsLost returns a *PartRefusal while an order's figures lack money that the replaced file knew of. It guards
// what is paid by hand, which no gate can stop.
func RefuseIfMoneyIsLost(tx *Tx, orderID string) error {
	open, err := tx.orderDifferences(orderID)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(open, func(d outbox.Difference) bool { return d.Kind == outbox.OfMovement })
	if i < 0 {
		return nil
	}
	known, _ := KnownOf[KnownMovement](open[i]) // unreadable knowledge holds all the same
	why := fmt.Sprintf("the file that a restore has replaced knew of %s for this order: enter or dismiss difference %d first", known.text(), open[i].ID)
	return &PartRefusal{Code: "lost_money", Why: why}
}

const sqlAnyDifference = `SELECT 1 FROM comanda_differences LIMIT 1`

// mayHaveDifferences is true of a file in which that can't be read, too.
func (db *DB) mayHaveDifferences(ctx context.Context) (found bool) {
	err := db.View(ctx, func(tx *Tx) (err error) {
		found, err = tx.sql.Find(sqlAnyDifference, nil, new(int64))
		return err
	})
	return found || err != nil
}

const (
	sqlCloseEqualLimits = `DELETE FROM comanda_differences WHERE kind = '` + string(outbox.OfLimit) + `' AND EXISTS (SELECT 1 FROM credit_limits
		WHERE customer_id = subject AND currency = item AND limit_amount = json_extract(known, '$.limit'))`
	sqlCloseEqualEntries = `DELETE FROM comanda_differences WHERE item LIKE '` + EntryItem + `%' AND EXISTS (SELECT 1 FROM credit_entries
		WHERE entry_key = substr(item, length('` + EntryItem + `') + 1) AND customer_id = subject)`
	sqlCloseEqualSales = `DELETE FROM comanda_differences WHERE kind = '` + string(outbox.OfSale) + `' AND EXISTS (SELECT 1 FROM orders WHERE order_id = subject)`
	// The orders that this file can compare by now.
	sqlOrdersToMeet = `SELECT DISTINCT d.subject FROM comanda_differences AS d WHERE ` + isOfOrder + `
		AND (EXISTS (SELECT 1 FROM orders WHERE order_id = d.subject) OR EXISTS (SELECT 1 FROM sales WHERE order_id = d.subject))`
)

// MeetDifferences follows a comparison. It holds the orders that the restored file has decided otherwise, and closes the
// differences of an earlier restore that this backup knows.
func MeetDifferences(tx *Tx) error {
	tx.db.mayDiffer.Store(true)
	if err := tx.sql.ExecAll([]string{sqlCloseEqualLimits, sqlCloseEqualEntries, sqlCloseEqualSales}); err != nil {
		return err
	}
	orders, err := db.Collect(tx.sql, sqlOrdersToMeet, nil, db.ScanText)
	if err != nil {
		return err
	}
	for _, id := range orders {
		if err := tx.meetDifferencesOf(id); err != nil {
			return err
		}
		if err := tx.followTouched(); err != nil {
			return err
		}
	}
	return nil
}

// meetDifferencesOf compares an order's book with its open differences, after each change of that book.
func (tx *Tx) meetDifferencesOf(orderID string) error {
	if !tx.db.mayDiffer.Load() {
		return nil
	}
	open, err := tx.orderDifferences(orderID)
	if err != nil {
		return err
	}
	if len(open) == 0 {
		return nil
	}
	b, err := readBookBy(tx, todaysBook, orderID)
	if NoBook(err) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, d := range open {
		isOver, err := tx.meetDifference(b, d)
		if err != nil {
			return err
		}
		if !isOver {
			continue
		}
		if err := tx.closeDifference(d); err != nil {
			return err
		}
	}
	return nil
}

// meetDifference reports whether a difference is over. One that can't be read stays open.
func (tx *Tx) meetDifference(b *OrderBook, d outbox.Difference) (isOver bool, err error) {
	if d.Kind == outbox.OfMovement {
		known, _ := KnownOf[KnownMovement](d)
		if known.Promised != nil {
			return tx.meetPromise(b, known)
		}
		return b.knows(known) || b.isVouchedForSince(d, known), nil
	}
	known, _ := KnownOf[KnownDecision](d)
	if b.Rows.Order.Standing == book.Undecided {
		isAlike := !known.Closed || b.saleState != SaleHeld
		return known.Standing == book.Undecided && isAlike, nil
	}
	if b.Rows.HasOutcome(known.Outcome()) {
		return true, nil
	}
	hold := slices.IndexFunc(b.Rows.Remarks, func(r book.Remark) bool {
		return r.Says == book.Held && r.Word == string(book.OtherDecision) && r.Seq > d.ID
	})
	if hold >= 0 {
		return b.isAnswered(b.Rows.Remarks[hold]), nil
	}
	if err := tx.Compared(b.OrderID, false); err != nil { // a lookup of the other decision's keys would only ask again
		return false, err
	}
	return false, tx.Remark(b.OrderID, book.Remark{Says: book.Held, Word: string(book.OtherDecision), Names: []string{known.Outcome()}})
}

// knows reports whether the book has a lost movement again, or has struck it too.
func (b *OrderBook) knows(known KnownMovement) bool {
	if !known.Struck {
		return known.IsAmong(b.Rows.Movements)
	}
	r, found := b.refundOf(known)
	return found && r.Struck
}

// isVouchedForSince reports whether a person has confirmed a lost refund of ours, for a gateway that can't be asked. Such a
// note has none of its names. A note with another key is of the send under that key, unless that send had failed before.
func (b *OrderBook) isVouchedForSince(d outbox.Difference, known KnownMovement) bool {
	isOursAndStands := known.Teller == book.Comanda && known.State != book.Failed && !known.Struck
	return isOursAndStands && slices.ContainsFunc(b.Rows.Movements, func(note book.Movement) bool {
		isNewNote := note.Teller == book.Person && note.Seq > d.ID && !note.Way.ByHand()
		paysTheSame := note.Pays == known.Pays && sameNumber(note.Amount, known.Amount)
		keyHadFailed := slices.ContainsFunc(b.Rows.Movements, func(m book.Movement) bool {
			return m.Key == note.Key && m.State == book.Failed && m.Seq < note.Seq
		})
		return isNewNote && paysTheSame && (note.Key == "" || keyHadFailed)
	})
}

func (b *OrderBook) refundOf(known KnownMovement) (book.Refund, bool) {
	i := slices.IndexFunc(b.Refunds, func(r book.Refund) bool { return known.IsAmong(r.Movements) })
	if i < 0 {
		return book.Refund{}, false
	}
	return b.Refunds[i], true
}

// isAnswered reports whether a person has let a held order go on, or has given up its goods or its own refund.
func (b *OrderBook) isAnswered(hold book.Remark) bool {
	answers := func(r book.Remark) bool {
		goesOn := r.Says == book.NotInstead && (r.Word == "" || r.Word == string(book.AskHeld))
		isGivenUp := r.Says == book.Seen && strings.HasPrefix(r.Word, string(book.AskHeld)+":")
		return r.Seq > hold.Seq && (goesOn || isGivenUp)
	}
	refundIsGivenUp := func(r book.Promised) bool { return r.Cause == book.ForRefusal && r.Promise != book.Stands }
	return slices.ContainsFunc(b.Rows.Remarks, answers) || slices.ContainsFunc(b.Returns, refundIsGivenUp)
}

// By outbox_order_id.
const sqlStoppedByDifference = `SELECT id FROM outbox WHERE aggregate_id = $1 AND status || '' = 'review' AND cause = '` + string(outbox.CauseDiffers) + `'`

// closeDifference ends an order's difference. The refunds that it has stopped meet the gate again.
func (tx *Tx) closeDifference(d outbox.Difference) error {
	if _, err := outbox.CloseDifference(tx.outboxTx, d.ID); err != nil {
		return err
	}
	stopped, err := db.Collect(tx.sql, sqlStoppedByDifference, []any{d.Subject}, db.ScanID)
	if err != nil {
		return err
	}
	for _, id := range stopped {
		if err := outbox.UnparkFromGap(tx.outboxTx, id); err != nil {
			return err
		}
		tx.touch(d.Subject)
	}
	return nil
}

const sqlCloseDifferenceOf = `DELETE FROM comanda_differences WHERE subject = $1 AND kind = $2 AND item = $3`

// closeDifferenceOf ends a customer's difference, if it is open.
func (tx *Tx) closeDifferenceOf(customerID string, kind outbox.DifferenceKind, item string) error {
	if !tx.db.mayDiffer.Load() {
		return nil
	}
	return tx.sql.Do(sqlCloseDifferenceOf, customerID, string(kind), item)
}
