package shop

import "comanda/store/internal/outbox"

// FailedLater is the outcome of the attempt that failLater adds to a ticket's story.
const FailedLater = "failed later"

// AdviceAfterFailure ends the detail of a ticket whose effect has failed at the target.
const AdviceAfterFailure = "mend the cause and send it again, or do it by hand and resolve it as happened"

const (
	sqlNoteFailure = `INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, outcome, detail, seq, ended_seq, final)
	VALUES ($1, 'none', $2, $2, '` + FailedLater + `', $3, $4, $4, 1)`
	sqlCloseSuccess = `UPDATE attempts SET closed_seq = $2 WHERE ticket_id = $1 AND closed_seq = 0 AND outcome IN ('done', 'found', '` + outbox.Confirmed + `')`
	// SQLUnledger deletes the ledger row of ticket $1.
	SQLUnledger = `DELETE FROM ledger WHERE effect_key = (SELECT idempotency_key FROM outbox WHERE id = $1)`
	sqlReopen   = `UPDATE outbox SET status = 'review', processed_at = NULL, claim_token = NULL, lease_holder = NULL, lease_ms = NULL,
	detail = $2, ended_seq = $3 WHERE id = $1`
)

// failLater records that an effect which the target had accepted or confirmed has failed there. The ledger holds only
// effects that stand, so its row goes; the attempts keep the story. The ticket goes to review with its key spent.
func (tx *Tx) failLater(ticket int64, why string) error {
	if err := tx.endedTicketChanged(ticket); err != nil {
		return err
	}
	if err := tx.revive(sqlPrunedByTicket, ticket); err != nil {
		return err
	}
	if err := tx.CloseUnknown(ticket); err != nil {
		return err
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlNoteFailure, ticket, tx.Now(), why, seq); err != nil {
		return err
	}
	if err := tx.bookFailure(ticket); err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlCloseSuccess, ticket, seq); err != nil {
		return err
	}
	if _, err := tx.sql.Exec(SQLUnledger, ticket); err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlReopen, ticket, "it has failed after all ("+why+"): "+AdviceAfterFailure, seq); err != nil {
		return err
	}
	if err := tx.WarnOfGap(ticket); err != nil {
		return err
	}
	return tx.rulesOnFailedLater(ticket, seq)
}
