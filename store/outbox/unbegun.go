package outbox

// A layer above may hold a ticket back or end it, as long as it can't have had an effect.

// IsUnbegun selects pending tickets that can't have had an effect, by attempts_unknown. A try that surely did nothing, as at
// a target that was offline, is no beginning.
const IsUnbegun = `status = 'pending' AND NOT EXISTS (SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND ` + IsUnknown + `)
	AND NOT EXISTS (SELECT 1 FROM ledger WHERE effect_key = outbox.idempotency_key)`

const sqlParkUnbegun = `UPDATE outbox SET status = 'review', ended_seq = $2, detail = $3, cause = $4, cause_args = $5 WHERE id = $1 AND ` + IsUnbegun

// ParkUnbegun sends a ticket to review, unless it has begun.
func ParkUnbegun(tx *Tx, ticket int64, reason Reason) (parked bool, err error) {
	return tx.changeTicket(sqlParkUnbegun, ticket, reason)
}

// A ticket that says so already keeps its Version, so that the page which a person has open stays good.
const sqlReword = `UPDATE outbox SET ended_seq = $2, detail = $3, cause = $4, cause_args = $5 WHERE id = $1 AND status = 'review' AND detail <> $3`

// Reword gives a ticket in review another cause.
func Reword(tx *Tx, ticket int64, reason Reason) error {
	_, err := tx.changeTicket(sqlReword, ticket, reason)
	return err
}

const sqlUnpark = `UPDATE outbox SET status = 'pending', ended_seq = $2, ` + clearReason + ` WHERE id = $1 AND status = 'review'`

// Unpark takes ParkUnbegun back. The ticket keeps its due time and its charges.
func Unpark(tx *Tx, ticket int64) error { return tx.unpark(sqlUnpark, ticket) }

const sqlUnparkFromGap = `UPDATE outbox SET status = 'pending', due_at = 0, failures = 0, lookups = 0, ended_seq = $2, gap_parked_seq = 0, ` + clearReason + `
	WHERE id = $1 AND status = 'review'`

// UnparkFromGap makes a ticket in review due at once, with no charges, after a restore.
func UnparkFromGap(tx *Tx, ticket int64) error { return tx.unpark(sqlUnparkFromGap, ticket) }

func (tx *Tx) unpark(text string, ticket int64) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	tx.wake = true
	_, err = tx.sql.Exec(text, ticket, seq)
	return err
}

// By outbox_order_id.
const (
	stopUnbegun = `UPDATE outbox SET status = 'dead', processed_at = $2, ended_seq = $3, detail = $5, cause = $6, cause_args = $7
	WHERE aggregate_id = $1 AND ` + IsUnbegun
	sqlStopTicket    = stopUnbegun + ` AND id = $4`
	sqlStopAnnounced = stopUnbegun + ` AND substr(` + usualKey + `, length(effect_type) + 1) = $4`
)

// StopUnbegun makes a ticket dead unless it has begun, and with it the tickets that announce it at a stage. Their keys are
// TYPE:STAGE:KEY.
func StopUnbegun(tx *Tx, t Ticket, stage string, reason Reason) (stopped bool, err error) {
	if err := PresumeSentOf(tx, t.AggregateID); err != nil {
		return false, err
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return false, err
	}
	n, err := tx.sql.Exec(sqlStopTicket, reason.after(t.AggregateID, tx.now, seq, t.ID)...)
	if err != nil {
		return false, err
	}
	if n == 0 {
		return false, nil
	}
	_, err = tx.sql.Exec(sqlStopAnnounced, reason.after(t.AggregateID, tx.now, seq, ":"+stage+":"+UsualKey(t.Key))...)
	return true, err
}

// By outbox_order_id.
const sqlWithdraw = `UPDATE outbox SET status = 'discarded', processed_at = $3, ended_seq = $4, detail = $6, cause = $7, cause_args = $8
	WHERE aggregate_id = $1 AND ` + IsUnbegun + ` AND 1 IN (instr(idempotency_key, effect_type || ':' || $5 || ':'), instr(idempotency_key, effect_type || ':' || $5 || '.'))
	AND substr(` + usualKey + `, length(` + usualKey + `) - length($2) + 1) = $2`

// Withdraw discards the unbegun tickets that announce a refund at a stage, since it has failed at seq. Their keys are
// TYPE:STAGE:KEY, or TYPE:STAGE.2:KEY for a repeat.
func Withdraw(tx *Tx, refund Ticket, stage string, seq int64) error {
	if err := PresumeSentOf(tx, refund.AggregateID); err != nil {
		return err
	}
	reason := NewReason("withdrawn before it was sent: the refund that it tells of has failed after all", CauseWithdrawn)
	_, err := tx.sql.Exec(sqlWithdraw, reason.after(refund.AggregateID, ":"+UsualKey(refund.Key), tx.now, seq, stage)...)
	return err
}

// A line with an unknown outcome stays pending until that is cleared up. So does one that is in the ledger: it went
// out, and is released when its worker finds that.
const sqlDiscardLines = `UPDATE outbox SET status = 'discarded', processed_at = $2, ended_seq = $3, detail = $4, cause = $5, cause_args = $6
	WHERE aggregate_id = $1 AND effect_type = '` + TicketInventorySync + `' AND ` + IsUnbegun

// DiscardLines discards the unbegun lines of an order of which one line was rejected.
func DiscardLines(tx *Tx, orderID string) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	reason := NewReason("another line of its order was rejected", CauseLineRejected)
	_, err = tx.sql.Exec(sqlDiscardLines, reason.after(orderID, tx.now, seq)...)
	return err
}
