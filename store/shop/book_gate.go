package shop

import (
	"encoding/json"
	"errors"
	"slices"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
)

// verdict is the gate's answer for a ticket. The zero value lets it go.
type verdict struct {
	why    outbox.Reason
	beyond bool          // no confirmation lets it go
	asked  book.Question // the zero value unless a refund has a question
	book   *OrderBook
}

func (v verdict) refuses() bool { return v.why.Cause.Code != "" }

// AskGate is called in the transaction that begins a send, of money or of goods. It says why the ticket needs a person
// first, or returns the zero value.
func (tx *Tx) AskGate(t outbox.Ticket) (outbox.Reason, error) {
	v, err := tx.gate(t)
	if err != nil {
		return outbox.Reason{}, err
	}
	if v.refuses() {
		return tx.wordRefusal(t, v.why)
	}
	// The book has nothing against it. But a restored file may have forgotten that this money has gone back already.
	if outbox.IsRefund(t.EffectType) {
		return tx.gateOfGap(t)
	}
	return outbox.Reason{}, nil
}

// wordRefusal adds to the gate's reason that nothing was sent, if that is certain. StopFor then leaves a refund in
// review and makes goods dead, so each has its own words.
func (tx *Tx) wordRefusal(t outbox.Ticket, why outbox.Reason) (outbox.Reason, error) {
	mayHaveGoneOut, err := tx.HasUnknown(t.ID)
	if err != nil {
		return why, err
	}
	switch {
	case mayHaveGoneOut:
		return why, nil
	case outbox.IsRefund(t.EffectType):
		return asParked(why), nil
	}
	return asStopped(why), nil
}

// sqlHasBook is all that the gate costs a plain order's line.
const sqlHasBook = `SELECT 1 FROM remarks WHERE order_id = $1 UNION ALL SELECT 1 FROM returns WHERE order_id = $1
	UNION ALL SELECT 1 FROM movements WHERE order_id = $1 AND kind <> 'payment' LIMIT 1`

// meetsGate reports whether its order's book may have something against a ticket of money or stock.
func (tx *Tx) meetsGate(t outbox.Ticket) (bool, error) {
	switch {
	case outbox.IsRefund(t.EffectType), t.EffectType == outbox.Record:
		return true, nil
	case t.EffectType == outbox.TicketInventorySync, t.EffectType == outbox.TicketInventoryRelease:
		return tx.sql.Find(sqlHasBook, []any{t.AggregateID}, new(int64))
	}
	return false, nil
}

func (tx *Tx) gate(t outbox.Ticket) (verdict, error) {
	meets, err := tx.meetsGate(t)
	if err != nil {
		return verdict{}, err
	}
	ofRule, handsOn, err := tx.handoverOf(t)
	if err != nil {
		return verdict{}, err
	}
	if !meets && !handsOn {
		return verdict{}, nil
	}
	refund := outbox.IsRefund(t.EffectType)
	b, err := ReadBook(tx, t.AggregateID)
	if errors.Is(err, ErrUnreadable) {
		return verdict{why: outbox.NewReason(err.Error(), outbox.CauseUnreadable, "error", err.Error()), beyond: refund}, nil
	}
	if errors.Is(err, outbox.ErrNotFound) {
		return withoutOrder(t), nil
	}
	if err != nil {
		return verdict{}, err
	}
	switch {
	case b.Rows.Order.Standing == book.Undecided:
		return withoutOrder(t), nil
	case refund:
		return tx.gateRefund(b, t)
	case t.EffectType == outbox.Record:
		return gateRecord(b, t), nil
	case handsOn:
		stop, err := tx.gateHandover(b, ofRule, t.Key)
		return verdict{why: whyStopped(stop), book: b}, err
	}
	t, err = tx.Ticket(t.ID) // a claim does not read when it was made
	if err != nil {
		return verdict{}, err
	}
	stop, err := tx.stopOfGoods(b, t)
	return verdict{why: whyStopped(stop), book: b}, err
}

// stopOfGoods is gateGoods for the present warehouse. A line that only moves comanda's own level sends nothing, so nobody
// has to choose what is sent of it. Its pieces that came back without restocking stay out, as if the line had gone first.
func (tx *Tx) stopOfGoods(b *OrderBook, t outbox.Ticket) (book.Stop, error) {
	stop := b.gateGoods(t)
	if stop.Ground != book.ForArticleBack {
		return stop, nil
	}
	ownStock, err := tx.keepsOwnStock()
	if err != nil {
		return stop, err
	}
	if ownStock {
		return book.Stop{}, nil
	}
	return stop, nil
}

// withoutOrder lets another program's ticket go, but for a part, which has nothing to be a part of.
func withoutOrder(t outbox.Ticket) verdict {
	if t.EffectType == outbox.TicketPartRefund || t.EffectType == outbox.Record {
		return verdict{why: outbox.NewReason("it is a part of no known order", outbox.CauseNoOrder), beyond: true}
	}
	return verdict{}
}

func (tx *Tx) gateRefund(b *OrderBook, t outbox.Ticket) (verdict, error) {
	if b.AtTill {
		return verdict{why: outbox.NewReason(ErrAtTill.Error(), outbox.CauseAtTill), beyond: true}, nil
	}
	r, isReturn := b.Return(t.Key)
	if !isReturn {
		why := outbox.NewReason("its amount is not a number above 0 in the currency of its order, "+b.Currency, outbox.CauseBadAmount, "currency", b.Currency)
		return verdict{why: why, beyond: true, book: b}, nil
	}
	if r.Cause == book.ForTicket {
		other, err := tx.otherOwner(t)
		if err != nil {
			return verdict{}, err
		}
		if other != "" {
			return verdict{why: outbox.NewReason("its payment is that of the order "+other, outbox.CauseOtherPayment, "order", other), beyond: true}, nil
		}
	}
	spent, err := tx.WhyKeyIsSpent(t)
	if err != nil {
		return verdict{}, err
	}
	if spent.Cause.Code != "" { // the gateway would answer a send with that other refund
		return verdict{why: spent, beyond: true}, nil
	}
	q := b.Gate(t.Key)
	if q == nil || !db.WithGate {
		return verdict{book: b}, nil
	}
	return verdict{why: b.whyAsked(r, *q), beyond: !b.Covers(t.Key), asked: *q, book: b}, nil
}

// otherOwner is the order whose payment another program's ticket names in place of its own order's, or "".
func (tx *Tx) otherOwner(t outbox.Ticket) (string, error) {
	all, owner, err := tx.ordersPaidBy(outbox.Outgoing{Work: outbox.Work{Payload: t.Payload}}.Refs()["payment"])
	if slices.Contains(all, t.AggregateID) {
		owner = ""
	}
	return owner, err
}

func (b *OrderBook) gateGoods(t outbox.Ticket) book.Stop {
	var line struct{ SKU string }
	_ = json.Unmarshal([]byte(t.Payload), &line) // no return names a line that can't be read
	kind := book.OtherTicket
	switch t.EffectType {
	case outbox.TicketInventorySync:
		kind = book.LineOut
	case outbox.TicketInventoryRelease:
		kind = book.LineBack
	}
	return b.StopOfGoods(kind, t.Key, line.SKU, t.Seq)
}

// StopFor ends the claim of a ticket that AskGate has refused; false means that the claim was lost. A refund goes to review,
// and comes back by itself if its question lapses. Goods become dead. A ticket that may have gone out stays with a person.
func (tx *Tx) StopFor(token string, t outbox.Ticket, why outbox.Reason) (bool, error) {
	unknown, err := tx.HasUnknown(t.ID)
	if err != nil {
		return false, err
	}
	forGap := why.Cause.Code == outbox.CauseAwaitsCatchUp || why.Cause.Code == outbox.CauseClosedBefore
	if forGap && !unknown {
		return tx.stopForGap(token, t)
	}
	v, err := tx.gate(t)
	if err != nil {
		return false, err
	}
	if unknown || !v.refuses() || v.book == nil {
		return tx.ParkFor(token, t.ID, why)
	}
	_, isReturn := v.book.Return(t.Key)
	if outbox.IsRefund(t.EffectType) && !isReturn {
		return tx.ParkFor(token, t.ID, why)
	}
	// Following the book stops it like any pending ticket, and knows when to let it go again.
	released, err := tx.Release(token, []int64{t.ID})
	if err != nil {
		return false, err
	}
	if released == 0 {
		return false, nil
	}
	if outbox.IsStepKey(t.Key) { // following the book leaves steps to this gate
		if _, err := tx.stopTicket(t, asStopped(v.why)); err != nil {
			return false, err
		}
	}
	tx.touch(t.AggregateID)
	return true, tx.followTouched()
}

// HoldSamePayment has a decided order wait for a person, since its payment has turned out to be that of another.
func (tx *Tx) HoldSamePayment(orderID, other string) error {
	b, err := ReadBook(tx, orderID)
	if NoBook(err) {
		return nil
	}
	if err != nil {
		return err
	}
	known := slices.ContainsFunc(b.Rows.Remarks, func(r book.Remark) bool { return r.Says == book.Shared || r.Word == string(book.SamePayment) })
	if known || b.Rows.Order.Standing == book.Undecided {
		return nil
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
	if t.EffectType == outbox.Record { // following the book ends it, and no person's word sends it
		return false
	}
	if outbox.IsRefund(t.EffectType) {
		_, isReturn := s.Return(t.Key)
		return isReturn && s.Gate(t.Key) != nil
	}
	b := OrderBook{Statement: s}
	return (t.EffectType == outbox.TicketInventorySync || t.Failures == 0) && b.gateGoods(t).Ground != ""
}
