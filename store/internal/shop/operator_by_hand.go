package shop

import (
	"comanda/schema/book"
	"comanda/store/internal/outbox"
)

// itHappened ends a ticket whose effect a person has brought about or seen. For a refund it books that person's word.
func (tx *Tx) itHappened(t outbox.Ticket, a TicketAct) error {
	b, err := tx.bookOfRefund(t)
	if err != nil {
		return err
	}
	if b != nil {
		if err := tx.noteByHand(b, t, a); err != nil {
			return err
		}
	}
	return outbox.DoneByHand(tx.outboxTx, t.ID, a.LedgerType)
}

// noteByHand books a refund that a person vouches for. If a send of ours is in doubt, it may be that very one.
func (tx *Tx) noteByHand(b *OrderBook, t outbox.Ticket, a TicketAct) error {
	r, is := b.Return(t.Key)
	if !is || !r.Money().Above(b.Settled(t.Key)) {
		return nil
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	note := b.noteOf(MoneyAct{ID: "ticket " + Digits(seq), Way: a.Way, Reference: a.Reference}, r.Money())
	note.Pays = t.Key
	if b.inDoubt(t.Key) && t.WireKey != nil && a.Way != book.ByCash && a.Way != book.ByTransfer {
		note.Key = *t.WireKey
	}
	return tx.addNotes(b, note)
}

// addNotes books a person's notes of refunds. They count in every order that shares the payment.
func (tx *Tx) addNotes(b *OrderBook, notes ...book.Movement) error {
	if err := tx.nameForShop(b.OrderID, notes); err != nil {
		return err
	}
	if err := tx.insertMovements(notes...); err != nil {
		return err
	}
	return tx.touchPaidBy(b.payment)
}

func (tx *Tx) itDidNot(t outbox.Ticket, a TicketAct) error {
	if err := tx.strikePayers(t, book.Comanda); err != nil {
		return err
	}
	if err := tx.CloseUnknown(t.ID); err != nil {
		return err
	}
	if err := tx.sql.Do(sqlHeldNoMore, t.ID); err != nil {
		return err
	}
	if err := outbox.DidNotHappen(tx.outboxTx, t, a.Reason); err != nil {
		return err
	}
	if err := tx.lineEnded(t.AggregateID); err != nil {
		return err
	}
	return tx.rulesOnFailed(t.ID)
}
