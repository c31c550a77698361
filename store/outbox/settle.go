package outbox

import (
	"maps"
	"slices"

	"comanda/store/db"
)

// Settled is how settling one ticket ended.
type Settled string

const (
	Done        Settled = "done"         // the effect and its ledger row are new, and so is 'done'
	AlreadyDone Settled = "already_done" // the ledger knew the key: no second effect, 'done' is new
	Lost        Settled = "lost"         // the claim was no longer ours: nothing was changed
	TooLate     Settled = "too_late"     // it happened, and the ticket had ended otherwise: a person must look
)

// Settling names the token: a worker that lost its lease changes nothing. $1 is a JSON array of ids, so
// that a whole claim costs one statement.
const (
	setDone        = `UPDATE outbox SET status = 'done', processed_at = $3, claim_token = NULL, lease_holder = NULL, lease_ms = NULL, ended_seq = $4, ` + clearReason
	isStillClaimed = ` WHERE id IN (SELECT value FROM json_each($1)) AND status || '' = 'processing' AND claim_token = $2`
	sqlDone        = setDone + isStillClaimed + ` RETURNING id, effect_type`
)

// The same without the fence, for the build that shows why it is needed.
const sqlDoneUnfenced = setDone + ` WHERE id IN (SELECT value FROM json_each($1)) AND $2 <> '' RETURNING id, effect_type`

const sqlInsertEffects = `INSERT INTO external_effects_log (effect_key, effect_type, order_id, occurred_at, seq)
	SELECT idempotency_key, $2, aggregate_id, $3, $4 FROM outbox WHERE id IN (SELECT value FROM json_each($1)) ORDER BY id`

// SettleLocal carries out the local effects of tickets of one claim and settles them, all in this
// transaction: for each the ledger row, the effect only if that row was new, and 'done'. ledgerType is
// the effects' name in the ledger. It returns how each ticket ended, by id.
func (tx *Tx) SettleLocal(token string, tickets []Ticket, ledgerType string) (map[int64]Settled, error) {
	settled := make(map[int64]Settled, len(tickets))
	for _, t := range tickets {
		settled[t.ID] = Lost
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return nil, err
	}
	// Mark them done, but only those that this claim still holds. Another relay may have taken the rest over.
	ours, err := tx.markClaimedDone(tickets, token, seq)
	if err != nil {
		return settled, err
	}
	if len(ours) == 0 {
		return settled, nil
	}
	// Write their ledger rows. out are the tickets whose key was new there: only their effects go out.
	out, err := tx.insertLedger(ours, ledgerType, "local", seq)
	if err != nil {
		return nil, err
	}
	for _, id := range ours {
		settled[id] = AlreadyDone
	}
	for _, id := range out {
		settled[id] = Done
	}
	// WithLedgerCheck is a constant, and true. Only the proof of why the check is needed runs without it.
	if !db.WithLedgerCheck {
		out = ours
	}
	// Make the effects. A simulated refund or stock movement is its row in external_effects_log.
	if err = tx.sql.Do(sqlInsertEffects, db.IDList(out), ledgerType, tx.now, seq); err != nil {
		return nil, err
	}
	return settled, tx.hooks.Done(ours, ledgerType)
}

// markClaimedDone makes done the tickets that are still claimed under token, and returns their ids.
func (tx *Tx) markClaimedDone(tickets []Ticket, token string, seq int64) ([]int64, error) {
	if err := tx.hooks.BeforeDone(); err != nil {
		return nil, err
	}
	if db.WithFence && !tx.db.OnServer() && len(tickets) > 0 {
		return tx.markDoneOnFile(tickets, token, seq)
	}
	text := sqlDone
	if !db.WithFence {
		text = sqlDoneUnfenced
	}
	tx.expectDone(tickets)
	return tx.makeDone(text, db.IDList(idsOf(tickets)), token, tx.now, seq)
}

const (
	sqlDoneOfType = setDone + isStillClaimed + ` AND +effect_type = $5`
	sqlJustDone   = `SELECT id FROM outbox WHERE id IN (SELECT value FROM json_each($1)) AND +status = 'done' AND ended_seq = $2`
)

// markDoneOnFile is markClaimedDone for a file. Nearly always the tickets are of one type and all still claimed, and then
// the row count says all that RETURNING would.
func (tx *Tx) markDoneOnFile(tickets []Ticket, token string, seq int64) ([]int64, error) {
	ids := idsOf(tickets)
	list := db.IDList(ids)
	kind := tickets[0].EffectType
	n, err := tx.sql.Exec(sqlDoneOfType, list, token, tx.now, seq, kind)
	if err != nil {
		return nil, err
	}
	if n > 0 {
		if err := tx.sql.Do(sqlCountDone, kind, n); err != nil {
			return nil, err
		}
	}
	if n == int64(len(ids)) {
		return ids, nil
	}
	// The remaining tickets are lost, or of other types.
	if _, err := tx.makeDone(sqlDone, list, token, tx.now, seq); err != nil {
		return nil, err
	}
	return db.Collect(tx.sql, sqlJustDone, []any{list, seq}, db.ScanID)
}

// expectDone tells an optimistic transaction that the next statement makes all the tickets done, since such a transaction
// goes on before the server has answered.
func (tx *Tx) expectDone(tickets []Ticket) {
	if !tx.sql.IsOptimistic() {
		return
	}
	rows := make([][]any, len(tickets))
	for i, t := range tickets {
		if t.EffectType == "" { // the caller knows only the id, so the server is asked
			return
		}
		rows[i] = []any{t.ID, t.EffectType}
	}
	tx.sql.Expect(len(rows), rows...)
}

// TicketCounts is the table with the counts of ended tickets, for a reader. PostgreSQL's view adds the plain commits that are not
// folded yet. Those only make tickets done.
const TicketCounts = `/*SQLite*/ ticket_counts /*PostgreSQL comanda_ticket_counts*/`

// Tickets that become done with a new sequence number are counted here; the outbox's triggers count all other changes.
const sqlCountDone = `INSERT INTO ticket_counts (effect_type, status, n) VALUES ($1, 'done', $2)
	ON CONFLICT (effect_type, status) DO UPDATE SET n = ticket_counts.n + excluded.n`

// makeDone runs a statement that makes tickets done, counts them, and returns their ids. The hook BeforeDone comes first.
func (tx *Tx) makeDone(text string, args ...any) (ids []int64, err error) {
	made := map[string]int64{}
	err = tx.sql.Each(text, args, func(scan func(...any) error) error {
		var id int64
		var kind string
		err := scan(&id, &kind)
		ids = append(ids, id)
		made[kind]++
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, kind := range slices.Sorted(maps.Keys(made)) {
		if err := tx.sql.Do(sqlCountDone, kind, made[kind]); err != nil {
			return nil, err
		}
	}
	return ids, nil
}

const sqlRequeue = `UPDATE outbox SET status = 'pending', claim_token = NULL, lease_holder = NULL, lease_ms = NULL,
	failures = min(failures, 9223372036854775000) + $3, lookups = min(lookups, 9223372036854775000) + $4, due_at = $5, detail = $6, cause = $7, cause_args = $8
	WHERE id = $1 AND status = 'processing' AND claim_token = $2`

// Requeue is the wait and the charges with which a ticket becomes pending again.
type Requeue struct {
	WaitMS   int64 // 0 makes it due at once
	Failures int64 // to be charged
	Lookups  int64 // to be charged
	Detail   string
	Cause    Cause // of the detail; CauseOther if there is none
}

// For returns the same wait and charges with a detail and its cause.
func (r Requeue) For(reason Reason) Requeue {
	r.Detail = reason.Detail
	r.Cause = reason.Cause
	return r
}

// Requeue makes a claimed ticket pending again; false means that the claim was lost.
func (tx *Tx) Requeue(token string, id int64, r Requeue) (ours bool, err error) {
	var due int64
	if r.WaitMS > 0 {
		if due, err = EndOfWait(tx, r.WaitMS); err != nil {
			return false, err
		}
	}
	n, err := tx.sql.Exec(sqlRequeue, Reason{r.Detail, r.Cause}.after(id, token, r.Failures, r.Lookups, due)...)
	return n > 0, err
}

// RetryFor puts a ticket back with a wait (milliseconds) after a try that failed; false means the claim was lost.
func (tx *Tx) RetryFor(token string, id, waitMS int64, reason Reason) (bool, error) {
	ours, err := tx.Requeue(token, id, Requeue{WaitMS: waitMS, Failures: 1}.For(reason))
	if err != nil {
		return false, err
	}
	if !ours {
		return false, nil
	}
	return true, tx.noteAttempt(id, token, "failed", reason)
}

const sqlPark = `UPDATE outbox SET status = 'review', claim_token = NULL, lease_holder = NULL, lease_ms = NULL, failures = min(failures, 9223372036854775000) + 1,
	ended_seq = $3, detail = $4, cause = $5, cause_args = $6 WHERE id = $1 AND status = 'processing' AND claim_token = $2`

// ParkFor leaves a claimed ticket to a person; false means that the claim was lost.
func (tx *Tx) ParkFor(token string, id int64, reason Reason) (bool, error) {
	seq, err := tx.sql.Seq()
	if err != nil {
		return false, err
	}
	n, err := tx.sql.Exec(sqlPark, reason.after(id, token, seq)...)
	if err != nil {
		return false, err
	}
	if n == 0 {
		return false, nil
	}
	return true, tx.hooks.Changed(id)
}

// ParkFailedFor is ParkFor for an effect of which the target says that it has failed. That clears up its unknown sends.
func (tx *Tx) ParkFailedFor(token string, id int64, reason Reason) (bool, error) {
	ours, err := tx.ParkFor(token, id, reason)
	if err != nil {
		return false, err
	}
	if !ours {
		return false, nil
	}
	if err := tx.CloseUnknown(id); err != nil {
		return false, err
	}
	return true, tx.hooks.Failed(id)
}

// ReviewFor parks a ticket that a claim came to nothing with, and notes the outcome of that claim; false
// means that the claim was lost.
func (tx *Tx) ReviewFor(token string, id int64, outcome string, reason Reason) (bool, error) {
	tried, err := tx.sql.Seq() // the cause before its effect
	if err != nil {
		return false, err
	}
	ours, err := tx.ParkFor(token, id, reason)
	if err != nil {
		return false, err
	}
	if !ours {
		return false, nil
	}
	_, err = tx.sql.Exec(sqlInsertAttempt, reason.after(id, token, tx.now, outcome, tried)...)
	return true, err
}

const sqlMarkDead = `UPDATE outbox SET status = 'dead', processed_at = $3, claim_token = NULL, lease_holder = NULL, lease_ms = NULL, failures = min(failures, 9223372036854775000) + 1,
	ended_seq = $4, detail = $5, cause = $6, cause_args = $7 WHERE id = $1 AND status = 'processing' AND claim_token = $2 RETURNING aggregate_id`

// MarkDead is MarkDeadFor with CauseOther.
func (tx *Tx) MarkDead(token string, id int64, detail string) (bool, error) {
	return tx.MarkDeadFor(token, id, Plainly(detail))
}

// MarkDeadFor makes a ticket a dead letter: its effect was rejected for good, as the attempt's own row says. False
// means the claim was lost.
func (tx *Tx) MarkDeadFor(token string, id int64, reason Reason) (bool, error) {
	seq, err := tx.sql.Seq()
	if err != nil {
		return false, err
	}
	var orderID string
	ours, err := tx.sql.Find(sqlMarkDead, reason.after(id, token, tx.now, seq), &orderID)
	if err != nil {
		return false, err
	}
	if !ours {
		return false, nil
	}
	tx.sql.Wrote()
	return true, tx.hooks.MarkedDead(id, orderID)
}

const sqlRelease = `UPDATE outbox SET status = 'pending', claim_token = NULL, lease_holder = NULL, lease_ms = NULL, ` + tellsItsRun + `
	WHERE id IN (SELECT value FROM json_each($1)) AND status = 'processing' AND claim_token = $2`

// Release gives claimed tickets back untouched: being stopped is not failing. It returns how many
// were still ours.
func (tx *Tx) Release(token string, ids []int64) (int, error) {
	if _, err := tx.sql.Seq(); err != nil { // so that followers notice
		return 0, err
	}
	tx.sql.Expect(len(ids))
	n, err := tx.sql.Exec(sqlRelease, db.IDList(ids), token)
	return int(n), err
}
