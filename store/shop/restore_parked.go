package shop

import (
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
)

// The refunds that wait in review after a restore. Package restore lists them for a person.

const (
	// A later attempt is news from the gateway, after which the ticket is in review for that.
	isParkedForGap = `status = 'review' AND gap_parked_seq > 0
		AND NOT EXISTS (SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND seq > outbox.gap_parked_seq)`
	// GapColumns are those that ScanGapRefund reads. A condition follows them.
	GapColumns = `id, aggregate_id, idempotency_key, coalesce(payload, ''), status = 'review' FROM outbox WHERE `
	// SQLParkedRefunds lists those that wait for no other reason, by outbox_review.
	SQLParkedRefunds = `SELECT ` + GapColumns + isParkedForGap
)

// ScanGapRefund reads a row of GapColumns.
func ScanGapRefund(scan func(...any) error, r *backup.GapRefund) error {
	var payload string
	err := scan(&r.TicketID, &r.OrderID, &r.Key, &payload, &r.NotMade)
	r.Amount, r.Currency = RefundMoney(payload)
	return err
}

// Unpark makes those of the refunds pending that are in review. Each still has to pass the gate.
func Unpark(tx *Tx, refunds backup.GapRefunds) error {
	for _, r := range refunds {
		if !r.NotMade {
			continue
		}
		if err := outbox.UnparkFromGap(tx.outboxTx, r.TicketID); err != nil {
			return err
		}
		tx.touch(r.OrderID)
	}
	return nil
}

// By outbox_review and the key of returns.
const sqlParkedByQuestion = `SELECT ` + GapColumns + `status = 'review'
	AND EXISTS (SELECT 1 FROM returns WHERE order_id = outbox.aggregate_id AND effect_key = outbox.idempotency_key AND parked = 1)`

// lookUpAnew has the refunds looked up that an earlier epoch or a question holds, since the original file may have sent
// them. They stay held, and a question comes back once the gateway has said that it does not know the refund.
func (tx *Tx) lookUpAnew() error {
	parked, err := db.Collect(tx.sql, SQLParkedRefunds, nil, ScanGapRefund)
	if err != nil {
		return err
	}
	asked, err := db.Collect(tx.sql, sqlParkedByQuestion, nil, ScanGapRefund)
	if err != nil {
		return err
	}
	for _, r := range asked {
		b, err := ReadBook(tx, r.OrderID)
		if NoBook(err) {
			continue
		}
		if err != nil {
			return err
		}
		if b.ToCollect.IsZero() { // else it has no payment yet under which to look
			parked = append(parked, r)
		}
	}
	return Unpark(tx, parked)
}
