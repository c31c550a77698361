package shop

import "comanda/schema/book"

// dropNeverPaid discards the refunds that have waited for the money of an order which is now cancelled unpaid. It returns
// the book as it stands afterwards. The returns stand, so a person is asked if that money comes in after all.
func (tx *Tx) dropNeverPaid(b *OrderBook) (*OrderBook, error) {
	if !b.NeverPaid() {
		return b, nil
	}
	dropped := false
	for _, r := range b.Returns {
		// Another program's ticket may be for money of which the book does not know, so its question stays.
		if !IsOpen(r) || r.InDoubt() || r.Cause == book.ForTicket {
			continue
		}
		t, err := tx.unclaimed(r.TicketID)
		if err != nil {
			return nil, err
		}
		if err := tx.discard(t, whyCancelled); err != nil {
			return nil, err
		}
		dropped = true
	}
	if !dropped {
		return b, nil
	}
	return ReadBook(tx, b.OrderID)
}
