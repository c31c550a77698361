package shop

import (
	"slices"

	"comanda/store/internal/backup"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

// The list of a restore has the held refunds that would go out by themselves if they were released. It rests on no
// look-up, so it is whole while the gateway is away. A held refund that needs a person for another reason is shown with
// that reason, and joins the list if the reason lapses.

// Conditions on a row of outbox.
const (
	// A later attempt is news from the gateway, after which the ticket is in review for that.
	isParkedForGap = `status = 'review' AND gap_parked_seq > 0
		AND NOT EXISTS (SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND seq > outbox.gap_parked_seq)`
	// The gateway has not taken it, and the file that the restore replaced had not closed it.
	mayBeOwed = `accepted_at IS NULL AND NOT EXISTS (SELECT 1 FROM ledger WHERE effect_key = outbox.idempotency_key)
		AND NOT EXISTS (SELECT 1 FROM remarks WHERE order_id = outbox.aggregate_id AND effect_key = outbox.idempotency_key AND says = 'closed')`
)

const (
	gapColumns = `id, aggregate_id, idempotency_key, coalesce(payload, ''), status = 'review' FROM outbox WHERE `
	// By outbox_review.
	sqlParkedRefunds = `SELECT ` + gapColumns + isParkedForGap
	// By outbox_pending and outbox_processing.
	queuedRefunds = `SELECT id FROM outbox WHERE status = 'pending' AND effect_type IN ` + outbox.RefundTypeList + `
		UNION ALL SELECT id FROM outbox WHERE status = 'processing' AND ` + outbox.IsRefundType
	// SQLAwaitingTicket is the query of Tx.AwaitingCatchUp.
	SQLAwaitingTicket = sqlParkedRefunds + ` UNION ALL SELECT ` + gapColumns + `id IN (` + queuedRefunds + `)
		AND ` + isHeld + ` AND ` + mayBeOwed + ` AND NOT ` + isPartAfterGap + ` ORDER BY 1`
)

func scanGapRefund(scan func(...any) error, r *backup.GapRefund) error {
	var payload string
	err := scan(&r.TicketID, &r.OrderID, &r.Key, &payload, &r.NotMade)
	r.Amount, r.Currency = RefundMoney(payload)
	return err
}

// AwaitingCatchUp lists the refunds that CatchUp lets go.
func (tx *Tx) AwaitingCatchUp() (backup.GapRefunds, error) {
	all := backup.GapRefunds{}
	epoch, err := tx.Epoch()
	if err != nil {
		return all, err
	}
	if epoch.Number == 0 {
		return all, nil
	}
	held, err := engine.Collect(tx.sql, SQLAwaitingTicket, nil, scanGapRefund)
	return append(all, held...), err
}

// CatchUp notes that orders without a time which come from now on are new, and lets the refunds of AwaitingCatchUp go.
// It reports whether that changes anything. It returns ErrRefused before the copy's first start, when no sender can have repeated an order.
func (tx *Tx) CatchUp(who string) (bool, error) {
	waiting, err := tx.AwaitingCatchUp()
	if err != nil {
		return false, err
	}
	return tx.catchUp(who, waiting)
}

// CatchUpOnly is CatchUp for a person who has chosen some tickets of the list. It returns the refunds that still wait.
func (tx *Tx) CatchUpOnly(who string, tickets []int64) (left backup.GapRefunds, err error) {
	waiting, err := tx.AwaitingCatchUp()
	if err != nil {
		return nil, err
	}
	chosen := slices.DeleteFunc(waiting, func(r backup.GapRefund) bool { return !slices.Contains(tickets, r.TicketID) })
	if _, err := tx.catchUp(who, chosen); err != nil {
		return nil, err
	}
	return tx.AwaitingCatchUp()
}

func (tx *Tx) catchUp(who string, released backup.GapRefunds) (changed bool, err error) {
	if err := tx.doubtQueuedRefunds(); err != nil {
		return false, err
	}
	epochs, err := outbox.CloseEpochs(tx.outboxTx)
	if err != nil {
		return false, err
	}
	if epochs == 0 && len(released) == 0 {
		return false, nil
	}
	var detail string
	if len(released) > 0 {
		detail = "lets go " + released.Total()
	}
	if err := tx.Log(who, "epoch caught up", "", detail); err != nil {
		return false, err
	}
	for _, r := range released {
		if err := tx.releaseFromGap(r.TicketID); err != nil {
			return false, err
		}
	}
	return true, tx.unpark(released)
}

// doubtQueuedRefunds gives each refund of the gap its presumed send while the epoch is open, so that it stays held afterwards.
func (tx *Tx) doubtQueuedRefunds() error {
	tickets, err := engine.Collect(tx.sql, queuedRefunds, nil, engine.ScanID)
	if err != nil {
		return err
	}
	for _, id := range tickets {
		if err := tx.MindGap(id, false); err != nil {
			return err
		}
	}
	return nil
}

// unpark makes those refunds of the list pending that are in review. Each still has to pass the gate.
func (tx *Tx) unpark(refunds backup.GapRefunds) error {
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
const sqlParkedByQuestion = `SELECT ` + gapColumns + `status = 'review'
	AND EXISTS (SELECT 1 FROM returns WHERE order_id = outbox.aggregate_id AND effect_key = outbox.idempotency_key AND parked = 1)`

// lookUpAnew has the refunds looked up that an earlier epoch or a question holds, since the original file may have sent
// them. They stay held, and a question comes back once the gateway has said that it does not know the refund.
func (tx *Tx) lookUpAnew() error {
	parked, err := engine.Collect(tx.sql, sqlParkedRefunds, nil, scanGapRefund)
	if err != nil {
		return err
	}
	asked, err := engine.Collect(tx.sql, sqlParkedByQuestion, nil, scanGapRefund)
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
	return tx.unpark(parked)
}
