package outbox

// Makes an open ticket done, also one of another claim, whose token goes with it.
const sqlDoneByEvidence = `UPDATE outbox SET status = 'done', processed_at = $2, claim_token = NULL, lease_holder = NULL, lease_ms = NULL, ended_seq = $3, ` + noWhy + `,
	accepted_at = NULL WHERE id = $1 AND status || '' IN ('pending', 'processing', 'review') AND ($4 = 'by hand' OR cause <> '` + string(CausePerhapsTwice) + `')
	RETURNING id, effect_type`

const sqlLedgerByEvidence = `INSERT INTO ledger (effect_key, order_id, effect_type, status, created_at, how, seq)
	SELECT idempotency_key, aggregate_id, $2, 'done', $3, $4, $5 FROM outbox WHERE id = $1
	ON CONFLICT (effect_key) DO NOTHING`

// Remember records that a ticket's effect happened at its target: the ledger row and, unless the ticket has ended, 'done'.
// It names no token, because a late success is still a success. how is "remote", "by hand" or "shop". It returns Done, or
// AlreadyDone if the ledger had the key. For a ticket that had ended it returns Lost unless the ledger row is new: see doneAfterItsEnd.
func (tx *Tx) Remember(ticket int64, ledgerType, how string) (Settled, error) {
	open, err := tx.openForDraft(ticket)
	if err != nil {
		return "", err
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return "", err
	}
	fresh, err := tx.sql.Exec(sqlLedgerByEvidence, ticket, ledgerType, tx.now, how, seq)
	if err != nil {
		return "", err
	}
	if err := tx.hooks.BeforeDone(); err != nil {
		return "", err
	}
	tx.sql.Expect(len(open), open...)
	done, err := tx.makeDone(sqlDoneByEvidence, ticket, tx.now, seq, how)
	if err != nil {
		return "", err
	}
	switch {
	case len(done) > 0 && fresh > 0:
		return Done, tx.hooks.Done(done, ledgerType)
	case len(done) > 0:
		return AlreadyDone, tx.hooks.Done(done, ledgerType)
	case fresh > 0:
		return tx.doneAfterItsEnd(ticket, seq)
	}
	return Lost, nil
}

const sqlTypeIfOpen = `SELECT effect_type FROM outbox WHERE id = $1 AND status || '' IN ('pending', 'processing', 'review')`

// openForDraft returns the rows that a draft may expect of sqlDoneByEvidence.
func (tx *Tx) openForDraft(ticket int64) ([][]any, error) {
	if !tx.sql.Drafted() {
		return nil, nil
	}
	var kind string
	found, err := tx.sql.Find(sqlTypeIfOpen, []any{ticket}, &kind)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, nil
	}
	return [][]any{{ticket, kind}}, nil
}

const sqlTooLate = `UPDATE outbox SET detail = '` + tooLate + `' || detail, ` + addWarning + ArgTooLate + endWarning + `
	WHERE id = $1 AND status IN ('dead', 'discarded')`

const sqlGivenUpDone = `UPDATE outbox SET status = 'done', processed_at = $2, ended_seq = $3, ` + noWhy + `
	WHERE id = $1 AND status || '' = 'discarded' AND cause = '` + string(CauseGivenUp) + `' RETURNING id, effect_type`

// doneAfterItsEnd takes the success of a ticket that is dead or discarded. One that was given up in doubt becomes Done,
// since the person knew that it might have happened. Any other is TooLate, and gets a warning.
func (tx *Tx) doneAfterItsEnd(ticket, seq int64) (Settled, error) {
	if err := tx.hooks.DoneTooLate(ticket); err != nil {
		return "", err
	}
	done, err := tx.makeDone(sqlGivenUpDone, ticket, tx.now, seq)
	if err != nil {
		return "", err
	}
	if len(done) > 0 {
		return Done, nil
	}
	_, err = tx.sql.Exec(sqlTooLate, ticket)
	return TooLate, err
}

const sqlResetCharges = `UPDATE outbox SET failures = 0, lookups = 0 WHERE id = $1 AND status = 'processing' AND claim_token = $2`

// ResetUnknownSends closes the unknown sends of a claimed ticket because the target says that none of them happened: the next
// send goes out as the first, under a new key if the old one is spent. False means that the claim was lost: another worker may have sent the ticket since the
// target was asked, so nothing is closed.
func (tx *Tx) ResetUnknownSends(token string, ticket int64) (bool, error) {
	n, err := tx.sql.Exec(sqlResetCharges, ticket, token)
	if err != nil {
		return false, err
	}
	if n == 0 {
		return false, nil
	}
	if err := tx.CloseUnknown(ticket); err != nil {
		return false, err
	}
	spent, err := tx.Spent(ticket)
	if err != nil {
		return true, err
	}
	if !spent {
		return true, nil
	}
	return true, RetireKey(tx, ticket)
}

const sqlAccepted = `UPDATE outbox SET accepted_at = $2 WHERE id = $1 AND accepted_at IS NULL
	AND EXISTS (SELECT 1 FROM attempts WHERE ticket_id = $1 AND ` + IsUnknown + `)`

// Accepted records that the target has taken a ticket's effect and has not finished it. Like a success, that needs no token.
func (tx *Tx) Accepted(ticket int64) error {
	n, err := tx.sql.Exec(sqlAccepted, ticket, tx.now)
	if err != nil {
		return err
	}
	if n == 0 {
		return nil
	}
	return tx.hooks.Accepted(ticket)
}

// Confirmed is the outcome of the attempt that news of a success adds to a ticket's story.
const Confirmed = "confirmed"

const tooLate = "it happened after all, and this ticket had ended otherwise: "
