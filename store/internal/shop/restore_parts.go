package shop

import (
	"comanda/schema/book"
	"comanda/schema/money"
)

// The first restore that the order of a ticket is older than. It is 0 if there is none.
const sqlRestoreAfterOrder = `SELECT coalesce(min(e.seq), 0) FROM outbox, epochs AS e WHERE outbox.aggregate_id = $1 AND ` + refundsAreReal + ` AND ` + inGap

// mayBeForgottenPart reports whether a new part may repeat one that a restore has lost, and that the order has room for.
//
// Of 1,000, a part of 600 went out after the backup. The restored file hears of those 600 from the gateway, and takes them
// for an outside refund, so only 400 seem left when the staff enter the part again. Money that became known after the
// restore is therefore not held against it. The part can't pay twice: its ticket is looked up and found, or else waits
// for a person, and the gate sends no more than the payment covers.
func (tx *Tx) mayBeForgottenPart(b *OrderBook, n NewPart, amount money.Amount) (bool, error) {
	paidAlready := n.Way != "" || n.Reference != ""
	if paidAlready || !amount.Above(b.Left) {
		return false, nil
	}
	var restoredSeq int64
	_, err := tx.sql.Find(sqlRestoreAfterOrder, []any{b.OrderID}, &restoredSeq)
	if err != nil {
		return false, err
	}
	if restoredSeq == 0 {
		return false, nil
	}
	gone := b.GivenBack.Add(b.UnderWay)
	for _, r := range b.Refunds {
		mayBeOurs := r.Kind == book.Refunded && !r.Way.ByHand() && r.ID > restoredSeq
		if r.Counts && mayBeOurs {
			gone = gone.Less(r.Free)
		}
	}
	left := b.Paid.Add(b.Owes).Less(gone).Less(b.Owed).Less(b.Waived)
	return !amount.Above(left), nil
}
