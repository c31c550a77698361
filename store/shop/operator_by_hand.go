package shop

import (
	"comanda/schema/book"
	"comanda/store/operator"
	"comanda/store/outbox"
)

// bookAsPaid books a person's word that a refund was paid.
func (tx *Tx) bookAsPaid(t outbox.Ticket, a operator.TicketAction) error {
	b, err := tx.bookOfRefund(t)
	if err != nil {
		return err
	}
	if b == nil {
		return nil
	}
	return tx.noteByHand(b, t, a)
}

// noteByHand books a refund that a person vouches for. If a send of ours is in doubt, it may be that very one.
func (tx *Tx) noteByHand(b *OrderBook, t outbox.Ticket, a operator.TicketAction) error {
	r, is := b.Return(t.Key)
	if !is || !r.Money().Above(b.Settled(t.Key)) {
		return nil
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	note := b.noteOf(MoneyAction{ID: "ticket " + Digits(seq), Way: a.Way, Reference: a.Reference}, r.Money())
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

func (tx *Tx) bookAsUnpaid(t outbox.Ticket) error {
	if err := tx.strikePayers(t, book.Comanda); err != nil {
		return err
	}
	return tx.sql.Do(sqlHeldNoMore, t.ID)
}
