package restore

import (
	"fmt"
	"slices"
	"strings"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The list of a restore has the held refunds that would go out by themselves if they were released. It rests on no
// look-up, so it is whole while the gateway is away. A held refund that needs a person for another reason is shown with
// that reason, and joins the list if the reason lapses.

// mayBeOwed selects the refunds that the gateway has not taken, and that the replaced file had not closed.
const mayBeOwed = `accepted_at IS NULL AND NOT EXISTS (SELECT 1 FROM ledger WHERE effect_key = outbox.idempotency_key)
		AND NOT EXISTS (SELECT 1 FROM remarks WHERE order_id = outbox.aggregate_id AND effect_key = outbox.idempotency_key AND says = 'closed')`

const (
	// By outbox_pending and outbox_processing.
	queuedRefunds = `SELECT id FROM outbox WHERE status = 'pending' AND effect_type IN ` + outbox.RefundTypeList + `
		UNION ALL SELECT id FROM outbox WHERE status = 'processing' AND ` + outbox.IsRefundType
	// SQLAwaitingTicket is the query of Tx.AwaitingCatchUp.
	SQLAwaitingTicket = shop.SQLParkedRefunds + ` UNION ALL SELECT ` + shop.GapColumns + `id IN (` + queuedRefunds + `)
		AND ` + shop.IsHeldInGap + ` AND ` + mayBeOwed + ` AND NOT ` + shop.IsPartAfterGap + ` AND NOT ` + shop.IsHeldAfterRepair + `
		AND NOT ` + shop.IsHeldByDifference + ` ORDER BY 1`
)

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
	held, err := db.Collect(tx.sql, SQLAwaitingTicket, nil, shop.ScanGapRefund)
	return append(all, held...), err
}

const sqlHeldAfterRepair = `SELECT ` + shop.GapColumns + `id IN (` + queuedRefunds + `
	UNION ALL SELECT id FROM outbox WHERE status = 'review' AND ` + outbox.IsRefundType + `)
	AND ` + mayBeOwed + ` AND ` + shop.IsHeldAfterRepair + ` ORDER BY 1`

// HeldAfterRepair lists the unpaid refunds that each need a confirmation of their own, since a repair has lost rows about
// money. CatchUp lets none of them go.
func (tx *Tx) HeldAfterRepair() (backup.GapRefunds, error) {
	return db.Collect(tx.sql, sqlHeldAfterRepair, nil, shop.ScanGapRefund)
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
	changed, err = operator.CatchUp(tx.outboxTx, who, releaseOf(released))
	if err != nil {
		return false, err
	}
	for _, r := range released {
		if err := shop.ReleaseFromGap(shop.In(tx.outboxTx), r.TicketID); err != nil {
			return false, err
		}
	}
	return changed, shop.Unpark(shop.In(tx.outboxTx), released)
}

func releaseOf(refunds backup.GapRefunds) operator.Release {
	if len(refunds) == 0 {
		return operator.Release{}
	}
	var sums []string
	for _, s := range refunds.Sums() {
		sums = append(sums, s.Amount.String()+" "+s.Currency)
	}
	says := outbox.Says("lets_go", "refunds", fmt.Sprint(len(refunds)), "sums", strings.Join(sums, " + "))
	return operator.Release{Detail: "lets go " + refunds.Total(), Says: says}
}

// doubtQueuedRefunds gives each refund of the gap its presumed send while the epoch is open, so that it stays held afterwards.
func (tx *Tx) doubtQueuedRefunds() error {
	tickets, err := db.Collect(tx.sql, queuedRefunds, nil, db.ScanID)
	if err != nil {
		return err
	}
	for _, id := range tickets {
		if err := tx.PresumeSent(id, false); err != nil {
			return err
		}
	}
	return nil
}
