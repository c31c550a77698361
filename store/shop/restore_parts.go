package shop

import (
	"comanda/schema/book"
	"comanda/schema/money"
)

// The first restore that the order of a ticket is older than. It is 0 if there is none.
const sqlRestoreAfterOrder = `SELECT coalesce(min(e.seq), 0) FROM outbox, epochs AS e WHERE outbox.aggregate_id = $1 AND ` + refundsAreReal + ` AND ` + inGap

// leftForPart is how much a new part may be. After a restore that can be more than the order's page has left.
//
// Of 1,000, a part of 600 went out after the backup. The restored file hears of those 600 from the gateway, and takes them
// for an outside refund, so only 400 seem left when the staff enter the part again. Money that became known after the
// restore is therefore not held against it. The part can't pay twice: its ticket is looked up and found, or else waits
// for a person, and the gate sends no more than the payment covers.
func (tx *Tx) leftForPart(b *OrderBook, n NewPart) (money.Amount, error) {
	paidAlready := n.Way != "" || n.Reference != ""
	if paidAlready || b.Outside.IsZero() {
		return b.Left, nil
	}
	var restoredSeq int64
	_, err := tx.sql.Find(sqlRestoreAfterOrder, []any{b.OrderID}, &restoredSeq)
	if err != nil {
		return b.Left, err
	}
	if restoredSeq == 0 {
		return b.Left, nil
	}
	gone := b.GivenBack.Add(b.UnderWay)
	for _, r := range b.Refunds {
		mayBeOurs := r.Kind == book.Refunded && !r.Way.ByHand() && r.ID > restoredSeq
		if r.Counts && mayBeOurs {
			gone = gone.Less(r.Free)
		}
	}
	return money.Max(b.Left, b.Paid.Add(b.Owes).Less(gone).Less(b.Owed).Less(b.Waived)), nil
}
