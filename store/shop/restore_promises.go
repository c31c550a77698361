package shop

import (
	"fmt"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
)

// A return that a restore has lost is entered again under its own key, so that a lookup finds what was sent for it. Its
// refund then waits for a person's answer.

// meetPromise reports whether the book has a lost return again.
func (tx *Tx) meetPromise(b *OrderBook, known KnownMovement) (bool, error) {
	r, found := b.Return(known.Promised.Key)
	isSame := found && r.Amount.Equal(known.Promised.Amount)
	if !known.InDoubt {
		isCancelledAgain := known.Promised.Cause == book.ForCancellation && b.Rows.HasOutcome(string(book.Withdrawn))
		return isSame || isCancelledAgain, nil
	}
	if isSame && IsOpen(r) && !b.inDoubt(r.Key) { // after the catch-up it would pass for new
		return true, tx.lookUpFirst(r.Key)
	}
	return isSame, nil
}

// promiseAgain makes a lost return owed again.
func (tx *Tx) promiseAgain(b *OrderBook, d outbox.Difference, known KnownMovement) error {
	r := *known.Promised
	equals := 0
	for _, other := range b.Returns {
		if other.Seq > d.ID && other.Promise == book.Stands && other.Amount.Equal(r.Amount) {
			equals++
		}
	}
	if equals >= max(known.Equals, 1) {
		return errEqualSince
	}
	if b.usesID(r.ID) && known.InDoubt {
		return fmt.Errorf("%w: another refund has its id now. Ask the gateway whether it was made, note it if so, and dismiss the difference", ErrCannotEnter)
	}
	if b.usesID(r.ID) {
		r.ID = "restored " + Digits(d.ID)
		r.Key = outbox.Key(outbox.LedgerPartRefund, b.OrderID, r.ID)
	}
	room, err := tx.roomForLost(b, r)
	if err != nil {
		return err
	}
	if r.Amount.Above(room) || r.ToAccount.Above(b.OnCredit()) {
		return fmt.Errorf("%w: the order does not have %s %s left to give back in that way. Look at the order, and dismiss the difference if nothing more is owed",
			ErrCannotEnter, r.Amount, b.Currency)
	}
	if err := tx.promise(b, &r, 0); err != nil {
		return err
	}
	if r.Money().IsZero() {
		return nil
	}
	if err := tx.Remark(b.OrderID, book.Remark{Says: book.Held, Return: r.Key, Word: string(book.LostPromise)}); err != nil {
		return err
	}
	return tx.lookUpFirst(r.Key)
}

// lookUpFirst gives a refund's ticket a presumed send, since the replaced file may have used its key.
func (tx *Tx) lookUpFirst(key string) error {
	gateway, err := tx.Target(outbox.LedgerRefund)
	if err != nil {
		return err
	}
	if !gateway.Real() {
		return nil
	}
	t, _, err := outbox.TicketByKey(tx.outboxTx, key)
	if err != nil {
		return err
	}
	return outbox.PresumeSend(tx.outboxTx, t.ID)
}

// roomForLost is the most that a lost return may be.
func (tx *Tx) roomForLost(b *OrderBook, r book.Return) (money.Amount, error) {
	completed, completes := b.Return(r.Completes)
	switch {
	case r.Completes != "" && (!completes || IsOpen(completed)):
		return money.Amount{}, nil
	case r.Cause == book.ForReal && completed.Simulated:
		return completed.Money(), nil
	case completes:
		return completed.Lacks, nil
	case b.Rows.Order.Standing == book.Undecided:
		return money.Amount{}, nil
	}
	room, err := tx.leftForPart(b, NewPart{})
	for _, refund := range b.Refunds { // what had paid it may have been entered first
		if refund.Counts && slices.Contains(refund.Pays, r.Key) {
			room = room.Add(refund.Free)
		}
	}
	return room, err
}
