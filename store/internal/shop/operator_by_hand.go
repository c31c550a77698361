package shop

import (
	"cmp"

	"comanda/schema/book"
	"comanda/store/internal/outbox"
)

const sqlReviewByOperator = `UPDATE outbox SET status = 'review', processed_at = NULL WHERE id = $1 AND status = 'dead'`

// itHappened ends a ticket whose effect a person has brought about or seen. For a refund it books that person's word.
func (tx *Tx) itHappened(t outbox.Ticket, a TicketAct) error {
	b, err := tx.bookOfRefund(t)
	if err == nil && b != nil {
		err = tx.noteByHand(b, t, a)
	}
	if err != nil {
		return err
	}
	return tx.doneByHand(t, a.LedgerType)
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
	return cmp.Or(tx.insertMovements(note), tx.touchPaidBy(b.payment))
}

// doneByHand writes the ledger by hand and makes the ticket done.
func (tx *Tx) doneByHand(t outbox.Ticket, ledgerType string) error {
	if err := tx.CloseUnknown(t.ID); err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlReviewByOperator, t.ID); err != nil {
		return err
	}
	_, err := tx.Remember(t.ID, ledgerType, "by hand")
	return err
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
	if err := tx.endByOperator(t, "dead", "it did not happen: "+a.Reason); err != nil {
		return err
	}
	return tx.rulesOnFailed(t.ID)
}
