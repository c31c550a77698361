package outbox

import (
	"slices"

	"comanda/store/db"
)

// Makes open tickets done, also those of another claim, whose token goes with them.
const (
	sqlDoneByEvidence = `UPDATE outbox SET status = 'done', processed_at = $1, claim_token = NULL, lease_holder = NULL, lease_ms = NULL, ended_seq = $2, ` + noWhy + `,
	accepted_at = NULL WHERE id = ?key AND (status || '' = 'processing' OR status || '' = 'pending' OR status || '' = 'review')
	AND ($3 = 'by hand' OR cause <> '` + string(CausePerhapsTwice) + `')`
	sqlDoneWithSeq = `SELECT id, effect_type FROM outbox WHERE ` + isAmong + ` AND status || '' = 'done' AND ended_seq = $2 ORDER BY id`

	// It is sqlInsertLedger for tickets that exist, and whose keys the caller has.
	sqlLedgerRows = `INSERT INTO ledger (effect_key, order_id, effect_type, status, created_at, how, seq)
	VALUES {?text, ?text, $1, 'done', $2, $3, $4} ON CONFLICT (effect_key) DO NOTHING`
)

// doneByEvidence returns the ids of the tickets that it has made done, and of those whose ledger row is new. Nearly always both are
// all of them, which the counts of rows tell.
func (tx *Tx) doneByEvidence(tickets []Ticket, ledgerType, how string, seq int64) (done, fresh []int64, err error) {
	ids := idsOf(tickets)
	changed, err := tx.sql.ChangeRows(sqlDoneByEvidence, db.Keys(ids), tx.now, seq, how)
	if err != nil {
		return nil, nil, err
	}
	first := tickets[0]
	isOfOtherType := func(t Ticket) bool { return t.EffectType == "" || t.EffectType != first.EffectType }
	if changed < len(ids) || slices.ContainsFunc(tickets, isOfOtherType) { // an optimistic transaction must rehearse this read
		done, err = tx.makeDone(sqlDoneWithSeq, db.IDList(ids), seq)
		if err != nil {
			return nil, nil, err
		}
		fresh, err = tx.insertLedger(ids, ledgerType, how, seq)
		return done, fresh, err
	}
	if err := tx.sql.Do(sqlCountDone, first.EffectType, changed); err != nil {
		return nil, nil, err
	}
	slices.Sort(ids)
	if slices.ContainsFunc(tickets, func(t Ticket) bool { return t.Key == "" || t.AggregateID == "" }) {
		fresh, err = tx.insertLedger(ids, ledgerType, how, seq)
		return ids, fresh, err
	}
	rows := make([]db.Row, len(tickets))
	for i, t := range tickets {
		rows[i] = db.Row{t.Key, t.AggregateID}
	}
	inserted, err := tx.sql.ChangeRows(sqlLedgerRows, rows, ledgerType, tx.now, how, seq)
	if err != nil || inserted == len(ids) {
		return ids, ids, err
	}
	fresh, err = db.Collect(tx.sql, sqlNewInLedger, []any{db.IDList(ids), seq}, db.ScanID)
	return ids, fresh, err
}

// Remember is RememberAll for one ticket.
func (tx *Tx) Remember(ticket int64, ledgerType, how string) (Settled, error) {
	settled, err := tx.RememberAll([]Ticket{{ID: ticket}}, ledgerType, how)
	return settled[ticket], err
}

// RememberAll records that the effects of tickets happened at their target: the ledger rows and, unless a ticket has ended,
// 'done'. It names no token, because a late success is still a success. how is "remote", "by hand", "shop" or Unkept.
//
// It returns by id Done, or AlreadyDone if the ledger had the key. A ticket that had ended is Lost unless its ledger row is
// new: see doneAfterItsEnd.
func (tx *Tx) RememberAll(tickets []Ticket, ledgerType, how string) (map[int64]Settled, error) {
	seq, err := tx.sql.Seq()
	if err != nil {
		return nil, err
	}
	if len(tickets) == 0 {
		return nil, nil
	}
	if err := tx.hooks.BeforeDone(); err != nil {
		return nil, err
	}
	done, fresh, err := tx.doneByEvidence(tickets, ledgerType, how, seq)
	if err != nil {
		return nil, err
	}
	if len(done) > 0 {
		if err := tx.hooks.Done(done, ledgerType); err != nil {
			return nil, err
		}
	}

	settled := make(map[int64]Settled, len(tickets))
	for _, id := range idsOf(tickets) {
		isDone, isFresh := slices.Contains(done, id), slices.Contains(fresh, id)
		switch {
		case isDone && isFresh:
			settled[id] = Done
		case isDone:
			settled[id] = AlreadyDone
		case isFresh:
			settled[id], err = tx.doneAfterItsEnd(id, seq)
		default:
			settled[id] = Lost
		}
		if err != nil {
			return nil, err
		}
	}
	return settled, nil
}

const sqlTooLate = `UPDATE outbox SET detail = '` + tooLate + `' || detail, ` + addWarning + ArgTooLate + endWarning + `
	WHERE id = $1 AND status IN ('dead', 'discarded')`

const sqlGivenUpDone = `UPDATE outbox SET status = 'done', processed_at = $2, ended_seq = $3, ` + noWhy + `
	WHERE id = $1 AND status || '' = 'discarded' AND cause IN ('` + string(CauseGivenUp) + `', '` + string(CauseRunRolledBack) + `', '` + string(CauseRunInDoubt) + `')
	RETURNING id, effect_type`

// doneAfterItsEnd takes the success of a ticket that is dead or discarded. One that was given up in doubt becomes Done,
// since the person knew that it might have happened. So does a step of a rollback, which its run then compensates. Any other is
// TooLate, and gets a warning.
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

const sqlSetReceipt = `UPDATE attempts SET receipt = $2 WHERE ticket_id = $1 AND ` + IsUnknown

// AcceptedAs is Accepted for a ticket in review whose response was lost, once a person has found the target's id of its
// effect. The ticket then waits for that effect to end.
func AcceptedAs(tx *Tx, ticket int64, receipt string) error {
	if err := tx.sql.Do(sqlSetReceipt, ticket, receipt); err != nil {
		return err
	}
	if err := Unpark(tx, ticket); err != nil {
		return err
	}
	return tx.Accepted(ticket)
}

// Confirmed is the outcome of the attempt that news of a success adds to a ticket's story.
const Confirmed = "confirmed"

const tooLate = "it happened after all, and this ticket had ended otherwise: "
