package outbox

const sqlUnfreezeUnsent = sqlUnfreeze + ` AND (SELECT 1 FROM attempts
	WHERE ticket_id = $1 AND kind = 'send' AND coalesce(outcome, '') <> '` + string(NotSent) + `' LIMIT 1) IS NULL`

// WithdrawSend ends an attempt whose request has not left. If no other has left either, the ticket's letter is dropped too, so that a
// corrected payload gets a new one.
func WithdrawSend(tx *Tx, ticket, attempt int64, why Reason) error {
	err := tx.EndAttempt(Ended{ID: attempt, Outcome: string(NotSent), Detail: why.Detail, Cause: why.Cause})
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlUnfreezeUnsent, ticket)
}
