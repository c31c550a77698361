package shop

import "comanda/store/outbox"

// A look-up says whether a refund was sent, not whether it is still wanted: in the gap it may have been paid in cash, or
// given up. So a refund of the gap is held until a person releases that very refund, from the list (package restore) or
// by a confirmation of its own. It is looked up meanwhile, and goes to review if its gateway does not know it.

// Conditions on a refund's row of outbox, and on an epoch e.
const (
	// The ticket was put in doubt while e was open. This alone tells the age of a ticket that has no order.
	doubtedInEpoch = `EXISTS (SELECT 1 FROM attempts AS a WHERE a.ticket_id = outbox.id AND ` + outbox.IsPresumed + `
		AND a.seq > e.seq AND (e.caught_up_seq IS NULL OR a.seq < e.caught_up_seq))`
	// Its ticket may be younger: the warehouse refuses a line only after the catch-up, and the order is taken back again.
	cameBeforeCatchUp = `(e.caught_up_seq IS NULL OR ` + orderCame + ` < e.caught_up_seq
		OR EXISTS (SELECT 1 FROM sales WHERE order_id = outbox.aggregate_id AND first_at < e.caught_up_at))`
	refundsAreReal = `EXISTS (SELECT 1 FROM targets WHERE name = '` + outbox.LedgerRefund + `' AND mode = 'real')`

	// IsHeldInGap selects the refunds that no person has released since an epoch put them in doubt.
	IsHeldInGap = `EXISTS (SELECT 1 FROM epochs AS e WHERE outbox.gap_released_seq < e.seq
		AND (` + doubtedInEpoch + ` OR (` + refundsAreReal + ` AND ` + cameBeforeCatchUp + ` AND ` + inGap + `)))`

	// IsPartAfterGap selects the parts that were entered after a restore, for an order from before it. They may repeat one
	// that the file has forgotten. Only a confirmation that was given after its presumed send has seen that warning.
	IsPartAfterGap = `(outbox.effect_type || '' = '` + outbox.TicketPartRefund + `'
		AND EXISTS (SELECT 1 FROM epochs AS e WHERE e.seq < outbox.seq AND ` + inGap + `)
		AND NOT EXISTS (SELECT 1 FROM attempts AS a WHERE a.ticket_id = outbox.id AND ` + outbox.IsPresumed + ` AND a.seq < outbox.gap_released_seq))`
)

const (
	sqlHeld         = `SELECT 1 FROM outbox WHERE id = $1 AND ` + IsHeldInGap
	sqlPartAfterGap = `SELECT 1 FROM outbox WHERE id = $1 AND EXISTS (SELECT 1 FROM attempts WHERE ticket_id = $1 AND ` + outbox.IsPresumed + `) AND ` + IsPartAfterGap
)

// gateOfGap says why a refund that its order's book lets go must wait all the same, or returns the zero value.
func (tx *Tx) gateOfGap(t outbox.Ticket) (outbox.Reason, error) {
	epoch, err := tx.Epoch()
	if err != nil {
		return outbox.Reason{}, err
	}
	if epoch.Number == 0 {
		return outbox.Reason{}, nil
	}
	closed, err := tx.closedBefore(t.AggregateID)
	if err != nil {
		return outbox.Reason{}, err
	}
	if len(closed[outbox.UsualKey(t.Key)]) > 0 {
		return whyClosedBefore, nil
	}
	differs, err := tx.gateOfDifferences(t)
	if err != nil {
		return outbox.Reason{}, err
	}
	if differs.Cause.Code != "" {
		return differs, nil
	}
	afterDamage, err := tx.gateOfDamage(t.ID)
	if err != nil {
		return outbox.Reason{}, err
	}
	if afterDamage.Cause.Code != "" {
		return afterDamage, nil
	}
	mayRepeatPart, err := tx.sql.Find(sqlPartAfterGap, []any{t.ID}, new(int64))
	if err != nil {
		return outbox.Reason{}, err
	}
	if mayRepeatPart {
		return outbox.RephrasedFor(epoch.Promoted, whyPartAfterGap), nil
	}
	held, err := tx.sql.Find(sqlHeld, []any{t.ID}, new(int64))
	if err != nil {
		return outbox.Reason{}, err
	}
	if held {
		return outbox.RephrasedFor(epoch.Promoted, whyAwaitsCatchUp), nil
	}
	return outbox.Reason{}, nil
}

// warningOfGap is a sentence for a person who is asked to confirm a refund for another reason, or "". That confirmation
// releases it from the gap too.
func (tx *Tx) warningOfGap(t outbox.Ticket) (string, error) {
	if !outbox.IsRefund(t.EffectType) {
		return "", nil
	}
	why, err := tx.gateOfGap(t)
	if err != nil {
		return "", err
	}
	if why.Cause.Code == "" {
		return "", nil
	}
	switch why.Cause.Code {
	case outbox.CauseAfterRepair, outbox.CauseOfInterim, outbox.CauseUndated, outbox.CauseDiffers:
		return " (" + why.Detail + ")", nil
	}
	warning := outbox.Reason{Detail: " (this file was restored: check too that the refund was not paid another way or given up since the backup)"}
	promoted := why.Cause.Args.Get(outbox.ArgPromoted) != ""
	return outbox.RephrasedFor(promoted, warning).Detail, nil
}

// stopForGap ends the claim of a refund that gateOfGap has refused. A person may have released it since.
func (tx *Tx) stopForGap(token string, t outbox.Ticket) (bool, error) {
	why, err := tx.gateOfGap(t)
	if err != nil {
		return false, err
	}
	if why.Cause.Code == outbox.CauseAwaitsCatchUp {
		return tx.parkForGap(token, t.ID, why)
	}
	released, err := tx.Release(token, []int64{t.ID})
	if err != nil {
		return false, err
	}
	if released == 0 {
		return false, nil
	}
	return true, tx.closeAgain(t.AggregateID)
}

const sqlParkedForGap = `UPDATE outbox SET gap_parked_seq = ended_seq WHERE id = $1`

func (tx *Tx) parkForGap(token string, ticket int64, why outbox.Reason) (bool, error) {
	ours, err := tx.ParkFor(token, ticket, why)
	if err != nil {
		return false, err
	}
	if !ours {
		return false, nil
	}
	_, err = tx.sql.Exec(sqlParkedForGap, ticket)
	return true, err
}

const (
	sqlWasRestored    = `SELECT 1 FROM epochs LIMIT 1`
	sqlReleaseFromGap = `UPDATE outbox SET gap_released_seq = $2, gap_parked_seq = 0 WHERE id = $1 AND ` + outbox.IsRefundType
)

// ReleaseFromGap notes that a person wants a refund to go out, whatever the file has forgotten so far. It leaves other
// tickets alone.
func ReleaseFromGap(tx *Tx, ticket int64) error {
	restored, err := tx.sql.Find(sqlWasRestored, nil, new(int64))
	if err != nil {
		return err
	}
	if !restored {
		return nil
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	_, err = tx.sql.Exec(sqlReleaseFromGap, ticket, seq)
	return err
}
