package outbox

import (
	"slices"

	"comanda/store/db"
)

// The ledger has a row for each effect that has happened, under its idempotency key. Evidence of a success needs no claim, so the
// functions that record it are here and not in settle.go.

// LedgerRow is one effect that happened.
type LedgerRow struct {
	EffectKey   string `json:"effect_key"`
	AggregateID string `json:"order_id"`
	EffectType  string `json:"effect_type"`
	Status      string `json:"status"`
	CreatedAt   int64  `json:"created_at"`
	How         string `json:"how"`
	Seq         int64  `json:"seq"`
}

// LedgerColumns are those that ScanLedger reads.
const LedgerColumns = `effect_key, order_id, effect_type, status, created_at, how, seq`

// ScanLedger reads a row of LedgerColumns.
func ScanLedger(scan func(...any) error, l *LedgerRow) error {
	return scan(&l.EffectKey, &l.AggregateID, &l.EffectType, &l.Status, &l.CreatedAt, &l.How, &l.Seq)
}

// By key, since the ledger is clustered by it and a key never changes.
const sqlLedgerPage = `SELECT ` + LedgerColumns + ` FROM ledger WHERE effect_key > $1 ORDER BY effect_key LIMIT $2`

// Ledger lists the ledger by key, beginning after the given one.
func (tx *Tx) Ledger(afterKey string, limit int) ([]LedgerRow, error) {
	return db.Collect(tx.sql, sqlLedgerPage, []any{afterKey, limit}, ScanLedger)
}

const sqlLedgerOfKey = `SELECT ` + LedgerColumns + ` FROM ledger WHERE effect_key = $1`

// LedgerOfKey returns the ledger's row for an idempotency key. It outlasts a ticket that is pruned.
func (tx *Tx) LedgerOfKey(key string) (LedgerRow, bool, error) {
	return db.First(tx.sql, sqlLedgerOfKey, []any{key}, ScanLedger)
}

// EffectRow is one effect that went out into the lab's world.
type EffectRow struct {
	ID          int64  `json:"id"`
	EffectKey   string `json:"effect_key"`
	EffectType  string `json:"effect_type"`
	AggregateID string `json:"order_id"`
	OccurredAt  int64  `json:"occurred_at"`
	Seq         int64  `json:"seq"`
}

// EffectColumns are those that ScanEffect reads.
const EffectColumns = `id, effect_key, effect_type, order_id, occurred_at, seq`

// ScanEffect reads a row of EffectColumns.
func ScanEffect(scan func(...any) error, e *EffectRow) error {
	return scan(&e.ID, &e.EffectKey, &e.EffectType, &e.AggregateID, &e.OccurredAt, &e.Seq)
}

const sqlEffectsPage = `SELECT ` + EffectColumns + ` FROM external_effects_log WHERE $1 = 0 OR id < $1 ORDER BY id DESC LIMIT $2`

// Effects lists the effects of the lab's world newest first, below the given id; 0 means all.
func (tx *Tx) Effects(before int64, limit int) ([]EffectRow, error) {
	return db.Collect(tx.sql, sqlEffectsPage, []any{before, limit}, ScanEffect)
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

// Makes open tickets done, also those of another claim, whose token goes with them.
const (
	sqlDoneByEvidence = `UPDATE outbox SET status = 'done', processed_at = $1, claim_token = NULL, lease_holder = NULL, lease_ms = NULL, ended_seq = $2, ` + clearReason + `,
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

// The ledger is the lock of the effect: a row that is there already is not new, and nothing goes out.
const sqlInsertLedger = `INSERT INTO ledger (effect_key, order_id, effect_type, status, created_at, how, seq)
	SELECT idempotency_key, aggregate_id, $2, 'done', $3, $5, $4 FROM outbox WHERE ` + isAmong + `
	ON CONFLICT (effect_key) DO NOTHING`

// The tickets whose ledger row has this sequence number, one for each key.
const sqlNewInLedger = `SELECT min(id) FROM outbox WHERE id IN (SELECT value FROM json_each($1))
	AND EXISTS (SELECT 1 FROM ledger WHERE effect_key = idempotency_key AND seq = $2) GROUP BY +idempotency_key`

// insertLedger writes the ledger rows of tickets and returns the tickets whose row is new. Nearly always that is all of
// them, which the row count tells more cheaply than RETURNING.
func (tx *Tx) insertLedger(ids []int64, ledgerType, how string, seq int64) ([]int64, error) {
	tx.sql.Expect(len(ids))
	n, err := tx.sql.Exec(sqlInsertLedger, db.IDList(ids), ledgerType, tx.now, seq, how)
	if err != nil {
		return ids, err
	}
	if n == int64(len(ids)) {
		return ids, nil
	}
	return db.Collect(tx.sql, sqlNewInLedger, []any{db.IDList(ids), seq}, db.ScanID)
}

const tooLate = "it happened after all, and this ticket had ended otherwise: "

const sqlTooLate = `UPDATE outbox SET detail = '` + tooLate + `' || detail, ` + addWarning + ArgTooLate + endWarning + `
	WHERE id = $1 AND status IN ('dead', 'discarded')`

const sqlGivenUpDone = `UPDATE outbox SET status = 'done', processed_at = $2, ended_seq = $3, ` + clearReason + `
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
	reason := NewReason("it has failed after all ("+f.Says.Detail+"): "+AdviceAfterFailure, CauseFailedLater, "reason", said.Get("reason"), "answer", said.Get("answer"))
	if err := Reopen(tx, f.Ticket, reason, seq); err != nil {
		return err
	}
	return tx.WarnOfGap(f.Ticket)
}

const sqlReopen = `UPDATE outbox SET status = 'review', processed_at = NULL, claim_token = NULL, lease_holder = NULL, lease_ms = NULL,
	ended_seq = $2, detail = $3, cause = $4, cause_args = $5 WHERE id = $1`

// Reopen sends a ticket in any state to review, for news that was noted at seq.
func Reopen(tx *Tx, ticket int64, reason Reason, seq int64) error {
	_, err := tx.sql.Exec(sqlReopen, reason.after(ticket, seq)...)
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
