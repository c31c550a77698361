package shop

import (
	"encoding/json"
	"errors"
	"slices"

	"comanda/schema/book"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

const (
	nothingSent   = "nothing was sent: "
	stoppedAdvice = "; nothing was sent: discard it, or send it after all"
)

// verdict is the gate's answer for a ticket.
type verdict struct {
	why    string        // "" lets it go
	beyond bool          // no confirmation lets it go
	asked  book.Question // the zero value unless a refund has a question
	book   *OrderBook
}

// Gate is asked in the transaction that begins a send, of money or of goods. It says why the ticket needs a person first,
// or returns "".
func (tx *Tx) Gate(t outbox.Ticket) (why string, err error) {
	v, err := tx.gate(t)
	if err == nil && v.why != "" {
		if unknown, err := tx.HasUnknown(t.ID); err != nil || unknown { // something may have been sent
			return v.why, err
		}
	}
	switch {
	case err != nil:
		return "", err
	case v.why != "" && outbox.IsRefund(t.EffectType):
		return nothingSent + v.why, nil
	case v.why != "":
		return v.why + stoppedAdvice, nil
	case !outbox.IsRefund(t.EffectType):
		return "", nil
	}
	return tx.gateOfGap(t)
}

// sqlHasBook is all that the gate costs a plain order's line.
const sqlHasBook = `SELECT 1 FROM remarks WHERE order_id = $1 UNION ALL SELECT 1 FROM returns WHERE order_id = $1
	UNION ALL SELECT 1 FROM movements WHERE order_id = $1 AND kind <> 'payment' LIMIT 1`

func (tx *Tx) gate(t outbox.Ticket) (v verdict, err error) {
	refund, handsOn := outbox.IsRefund(t.EffectType), momentOf(t) != ""
	if !refund && !handsOn {
		if t.EffectType != outbox.TicketInventorySync && t.EffectType != outbox.TicketInventoryRelease {
			return v, nil
		}
		if some, err := tx.sql.Find(sqlHasBook, []any{t.AggregateID}, new(int64)); err != nil || !some {
			return v, err
		}
	}
	v.book, err = ReadBook(tx, t.AggregateID)
	switch {
	case errors.Is(err, ErrUnreadable):
		return verdict{why: err.Error(), beyond: refund}, nil
	case errors.Is(err, outbox.ErrNotFound) || (err == nil && v.book.Rows.Order.Standing == book.Undecided):
		if t.EffectType == outbox.TicketPartRefund {
			return verdict{why: "it is a part of no known order", beyond: true}, nil
		}
		return verdict{}, nil
	case err != nil:
		return v, err
	case handsOn && !refund:
		v.why, err = tx.gateHandover(v.book, t)
		return v, err
	case !refund:
		if t, err = tx.Ticket(t.ID); err != nil { // a claim does not read when it was made
			return v, err
		}
		v.why = v.book.gateGoods(t)
		return v, nil
	case v.book.AtTill:
		return verdict{why: ErrAtTill.Error(), beyond: true}, nil
	}
	r, is := v.book.Return(t.Key)
	var other string
	if r.Cause == book.ForTicket {
		if other, err = tx.otherOwner(t); err != nil {
			return v, err
		}
	}
	if !is {
		v.why, v.beyond = "its amount is not a number above 0 in the currency of its order, "+v.book.Currency, true
	} else if other != "" {
		v.why, v.beyond, v.book = "its payment is that of the order "+other, true, nil
	} else if q := v.book.Gate(t.Key); q != nil && engine.WithGate {
		v.why, v.beyond, v.asked = q.Text, !v.book.Covers(t.Key), *q
	}
	return v, nil
}

// otherOwner is the order whose payment another program's ticket names in place of its own order's, or "".
func (tx *Tx) otherOwner(t outbox.Ticket) (string, error) {
	all, owner, err := tx.ordersPaidBy(outbox.Outgoing{Work: outbox.Work{Payload: t.Payload}}.Refs()["payment"])
	if slices.Contains(all, t.AggregateID) {
		owner = ""
	}
	return owner, err
}

func (b *OrderBook) gateGoods(t outbox.Ticket) string {
	var line struct{ SKU string }
	_ = json.Unmarshal([]byte(t.Payload), &line) // no return names a line that can't be read
	kind := book.OtherTicket
	switch t.EffectType {
	case outbox.TicketInventorySync:
		kind = book.LineOut
	case outbox.TicketInventoryRelease:
		kind = book.LineBack
	}
	return b.GateGoods(kind, t.Key, line.SKU, t.Seq)
}

// Stop ends the claim of a ticket that Gate has refused; false means that the claim was lost. A refund goes to review, and
// comes back by itself if its question lapses. Goods become dead. A ticket that may have gone out stays with a person.
func (tx *Tx) Stop(token string, t outbox.Ticket, why string) (bool, error) {
	unknown, err := tx.HasUnknown(t.ID)
	if err != nil {
		return false, err
	}
	if !unknown && (why == AwaitsCatchUp || why == closedBeforeDetail) {
		return tx.stopForGap(token, t)
	}
	v, err := tx.gate(t)
	if err != nil {
		return false, err
	}
	if unknown || v.why == "" || v.book == nil {
		return tx.Park(token, t.ID, why)
	}
	if _, is := v.book.Return(t.Key); outbox.IsRefund(t.EffectType) && !is {
		return tx.Park(token, t.ID, why)
	}
	n, err := tx.Release(token, []int64{t.ID})
	if err != nil || n == 0 {
		return false, err
	}
	tx.touch(t.AggregateID)
	return true, tx.followTouched()
}

// HoldSamePayment has a decided order wait for a person, since its payment has turned out to be that of another.
func (tx *Tx) HoldSamePayment(orderID, other string) error {
	b, err := ReadBook(tx, orderID)
	if NoBook(err) || (err == nil && b.Rows.Order.Standing == book.Undecided) {
		return nil
	}
	if err != nil || slices.ContainsFunc(b.Rows.Remarks, func(r book.Remark) bool { return r.Says == book.Shared || r.Word == string(book.SamePayment) }) {
		return err
	}
	return tx.Remark(orderID, book.Remark{Says: book.Held, Word: string(book.SamePayment), Names: []string{other}})
}

// By outbox_order_id and the primary key of pruned_tickets.
const sqlOtherRefundsReceipt = `SELECT 1 FROM outbox AS t WHERE t.aggregate_id = $1 AND t.idempotency_key <> $2 AND ` + outbox.IsRefundType + `
	AND EXISTS (SELECT 1 FROM attempts AS a WHERE a.ticket_id = t.id AND a.receipt = $3)
	UNION ALL SELECT 1 FROM pruned_tickets WHERE order_id = $1 AND effect_key <> $2 AND length(refund) > 0 AND receipt || '' = $3`

// OfAnotherRefund reports whether a gateway has given a receipt for another refund of a ticket's order.
func (tx *Tx) OfAnotherRefund(t outbox.Ticket, receipt string) (bool, error) {
	if receipt == "" || !outbox.IsRefund(t.EffectType) {
		return false, nil
	}
	return tx.sql.Find(sqlOtherRefundsReceipt, []any{t.AggregateID, t.Key, receipt}, new(int64))
}

// StoppedBy reports whether its order's statement keeps a ticket from leaving.
func StoppedBy(t outbox.Ticket, s book.Statement) bool {
	if outbox.IsRefund(t.EffectType) {
		_, isReturn := s.Return(t.Key)
		return isReturn && s.Gate(t.Key) != nil
	}
	b := OrderBook{Statement: s}
	return (t.EffectType == outbox.TicketInventorySync || t.Failures == 0) && b.gateGoods(t) != ""
}
