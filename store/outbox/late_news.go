package outbox

// News may come after a ticket has ended, and even after it was pruned.

// FailedLater is the outcome of the attempt that NoteFailure adds to a ticket's story.
const FailedLater = "failed later"

// AdviceAfterFailure ends the detail of a ticket whose effect has failed at the target.
const AdviceAfterFailure = "mend the cause and send it again, or do it by hand and resolve it as happened"

// Failure says that an effect has failed which its target had accepted or confirmed.
type Failure struct {
	Ticket int64
	Says   Reason // for the ticket's story, with the argument reason or answer
}

const sqlNoteFailure = `INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, outcome, seq, ended_seq, final, detail, cause, cause_args)
	VALUES ($1, 'none', $2, $2, '` + FailedLater + `', $3, $3, 1, $4, $5, $6)`

// NoteFailure adds a failure to a ticket's story, which spends its key. ReopenFailed follows. In between, the caller can
// still read the success that has failed.
func NoteFailure(tx *Tx, f Failure) (seq int64, err error) {
	if err := tx.CloseUnknown(f.Ticket); err != nil {
		return 0, err
	}
	seq, err = tx.sql.Seq()
	if err != nil {
		return 0, err
	}
	_, err = tx.sql.Exec(sqlNoteFailure, f.Says.after(f.Ticket, tx.now, seq)...)
	return seq, err
}

const (
	sqlCloseSuccess = `UPDATE attempts SET closed_seq = $2 WHERE ticket_id = $1 AND closed_seq = 0 AND outcome IN ('done', 'found', '` + Confirmed + `')`
	// SQLUnledger deletes the ledger row of ticket $1.
	SQLUnledger = `DELETE FROM ledger WHERE effect_key = (SELECT idempotency_key FROM outbox WHERE id = $1)`
)

// ReopenFailed sends the ticket of a failure that was noted at seq to review. The ledger holds only effects that stand, so
// its row goes; the attempts keep the story.
func ReopenFailed(tx *Tx, f Failure, seq int64) error {
	if _, err := tx.sql.Exec(sqlCloseSuccess, f.Ticket, seq); err != nil {
		return err
	}
	if _, err := tx.sql.Exec(SQLUnledger, f.Ticket); err != nil {
		return err
	}
	said := f.Says.Cause.Args
	why := NewReason("it has failed after all ("+f.Says.Detail+"): "+AdviceAfterFailure, CauseFailedLater, "reason", said.Get("reason"), "answer", said.Get("answer"))
	if err := Reopen(tx, f.Ticket, why, seq); err != nil {
		return err
	}
	return tx.WarnOfGap(f.Ticket)
}

const sqlReopen = `UPDATE outbox SET status = 'review', processed_at = NULL, claim_token = NULL, lease_holder = NULL, lease_ms = NULL,
	ended_seq = $2, detail = $3, cause = $4, cause_args = $5 WHERE id = $1`

// Reopen sends a ticket in any state to review, for news that was noted at seq.
func Reopen(tx *Tx, ticket int64, why Reason, seq int64) error {
	_, err := tx.sql.Exec(sqlReopen, why.after(ticket, seq)...)
	return err
}

// formerID is the ticket's id if that is still free, or else a new one, which SQLite takes for NULL.
const formerID = `coalesce((SELECT CAST($3 AS BIGINT) WHERE NOT EXISTS (SELECT 1 FROM outbox WHERE id = $3)),
	/*SQLite*/ NULL /*PostgreSQL nextval('outbox_id_seq')*/)`

// SQLRevive makes the ticket of a pruned refund anew from its ledger row: of order $1, with the key $2 and the payload $4.
const SQLRevive = `INSERT INTO outbox (id, aggregate_id, effect_type, payload, idempotency_key, status, created_at, processed_at, seq, ended_seq)
	SELECT ` + formerID + `, $1,
		CASE effect_type WHEN '` + LedgerPartRefund + `' THEN '` + TicketPartRefund + `' ELSE '` + TicketIssueRefund + `' END, $4, $2, 'done', created_at, created_at, seq, seq
	FROM ledger WHERE effect_key = $2 AND NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = $2)`
