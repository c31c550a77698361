package outbox

import (
	"math"
	"strings"
	"time"

	"comanda/store/db"
	"comanda/store/outbox/form"
)

// A step of a workflow's run is an ordinary ticket. The few moves that only its run makes come first here, and the
// signals and cancellations of runs follow.

// InWorkflow is the address of a target that is a workflow: its tickets start runs.
const InWorkflow = "a workflow"

// IsStepKey reports whether a ticket with this key is a step of a run.
func IsStepKey(key string) bool { return form.IsStepKey(key) }

// StepKeyPrefix returns the beginning that the keys of all steps of one run share. It takes the key of the run, or that of
// any of its steps.
func StepKeyPrefix(key string) string {
	if !IsStepKey(key) {
		return form.StepKeyPrefix(key)
	}
	parts := strings.SplitAfterN(key, ":", 3)
	return parts[0] + parts[1]
}

// TrimsResults reports whether a step of the claim's effect may keep only a part of its response.
func TrimsResults(c Claim) bool { return c.trimsResults }

// RunsStarted calls the hook of that name.
func RunsStarted(tx *Tx, tickets []Ticket) { tx.hooks.RunsStarted(tickets) }

// tellsItsRun is for the SET of a statement that ends a claim and changes no cause. It fires the trigger outbox_step_changed, so
// that a rollback can withdraw the step.
const tellsItsRun = `cause_args = cause_args`

// Conditions on a row of outbox. For an EXISTS, PostgreSQL might hash the whole table.
const (
	// isStep is IsStepKey.
	isStep = `(substr(outbox.idempotency_key, 1, 13) = 'comanda.step:')`
	// StepIsInDoubt selects the tickets with a send whose outcome is unknown.
	StepIsInDoubt = `(SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND ` + IsUnknown + ` LIMIT 1) IS NOT NULL`
	// StepHasHappened selects the tickets whose effect is known to have happened, whatever their state.
	StepHasHappened = `coalesce((SELECT 1 FROM ledger WHERE effect_key = outbox.idempotency_key),
		(SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND kind = 'send' AND +outcome = 'done' AND closed_seq = 0 LIMIT 1)) IS NOT NULL`
)

// IsRefusal reports whether a step has ended by its service's refusal, and not by an operator's act or its order's gate.
func IsRefusal(status string, cause CauseCode) bool {
	return status == StatusDead && cause != CauseDidNotHappen && cause != CauseGoodsStopped
}

// A step that a relay has claimed, or that may have happened, is left as it is.
const sqlDiscardSteps = `UPDATE outbox SET status = 'discarded', processed_at = $2, ended_seq = $3, detail = $4, cause = $5, cause_args = $6
	WHERE ` + isAmong + ` AND status || '' IN ('pending', 'review', 'dead') AND NOT ` + StepIsInDoubt + ` AND NOT ` + StepHasHappened

func (tx *Tx) discardSteps(tickets []int64, reason Reason) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlDiscardSteps, reason.after(db.IDList(tickets), tx.now, seq)...)
}

// WithdrawSteps discards those tickets of a run that can't have had an effect.
func WithdrawSteps(tx *Tx, tickets []int64, reason Reason) error {
	if err := tx.mindGapOfSteps(tickets, math.MaxInt64); err != nil { // the original of a restored database may have sent them
		return err
	}
	return tx.discardSteps(tickets, reason)
}

const sqlAbandonSteps = `UPDATE outbox SET status = 'discarded', processed_at = $2, ended_seq = $3, detail = $4, cause = $5, cause_args = $6
	WHERE ` + isAmong + ` AND status || '' IN ('pending', 'review', 'dead') AND NOT ` + StepHasHappened

// AbandonSteps discards steps whose outcome their run does not need, unless a relay has them. Their sends stay in doubt.
func AbandonSteps(tx *Tx, tickets []int64, reason Reason) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlAbandonSteps, reason.after(db.IDList(tickets), tx.now, seq)...)
}

// It fires outbox_window_moves, which holds an element back again if its step has parallel.
const sqlEndDelays = `UPDATE outbox SET due_at = 0, not_before = 0, ` + tellsItsRun + ` WHERE ` + isAmong + ` AND status || '' = 'pending' AND not_before > 0
	AND (due_at = not_before OR (SELECT state FROM step_windows WHERE ticket_id = outbox.id) = 'waiting')`

// EndDelays makes due those of some steps that wait for their delay. One that is in doubt is then looked up now, and its
// rollback need not wait.
func EndDelays(tx *Tx, tickets []int64) error {
	n, err := tx.sql.Exec(sqlEndDelays, db.IDList(tickets))
	if n > 0 {
		tx.wake = true
	}
	return err
}

// DiscardRefusedStep ends a refused step for good. The refusal is appended to reason.
func DiscardRefusedStep(tx *Tx, ticket int64, reason Reason) error {
	t, err := tx.LightTicket(ticket)
	if err != nil {
		return err
	}
	reason.Detail += ": " + t.Detail
	return tx.discardSteps([]int64{ticket}, reason.Quoting(t.Reason()))
}

const sqlReplacePayload = `UPDATE outbox SET payload = $2
	WHERE id = $1 AND status || '' IN ('pending', 'review', 'dead') AND NOT ` + StepIsInDoubt + ` AND NOT ` + StepHasHappened

// ReplacePayload changes a step that has certainly had no effect, and that no relay has. If the step was sent before, its next
// request is built anew, and gets a new key.
func ReplacePayload(tx *Tx, ticket int64, payload string) (isReplaced bool, err error) {
	if err := tx.mindGapOfSteps([]int64{ticket}, math.MaxInt64); err != nil { // the original of a restored database may have sent it
		return false, err
	}
	replaced, err := tx.sql.Exec(sqlReplacePayload, ticket, payload)
	if err != nil {
		return false, err
	}
	if replaced == 0 {
		return false, nil
	}
	return true, tx.markStale(ticket)
}

// A dropped step keeps in not_before the end of its new delay, or 0.
const sqlMoveDelays = `UPDATE outbox SET not_before = CASE WHEN CAST($3 AS BIGINT) = 0 THEN 0
	ELSE max(CAST($4 AS BIGINT), $3 + CASE WHEN CAST($2 AS BIGINT) > 0 AND not_before > 0 THEN not_before - $2 ELSE created_at END) END
	WHERE ` + isAmong + ` AND status || '' = 'discarded'`

// DropSteps discards steps that are known not to have happened, for a refresh. Unless newDelay is 0, it counts from when oldDelay did.
func DropSteps(tx *Tx, tickets []int64, oldDelay, newDelay time.Duration) error {
	if err := tx.discardSteps(tickets, NewReason("withdrawn, since its run has got another definition", CauseRunRefreshed)); err != nil {
		return err
	}
	return tx.sql.Do(sqlMoveDelays, db.IDList(tickets), oldDelay.Milliseconds(), newDelay.Milliseconds(), int64(form.EarliestNotBefore))
}

// With a new sequence number and time, it is to a restore what a new ticket is.
const sqlResumeDropped = `UPDATE outbox SET status = 'pending', effect_type = $2, payload = $3, not_before = $4,
	due_at = CASE WHEN CAST($4 AS BIGINT) > $5 THEN $4 ELSE 0 END, created_at = $5, seq = $6, processed_at = NULL, ended_seq = 0,
	failures = 0, lookups = 0, crashes = 0, failed_seq = 0, fails_alone = 0, ` + clearReason + `
	WHERE id = $1 AND status || '' = 'discarded'`

const sqlDroppedStep = `SELECT id, effect_type FROM outbox WHERE idempotency_key = $1`

// ResumeDroppedSteps is InsertSteps for those that DropSteps has discarded. Their requests are built anew, as by ReplacePayload.
func ResumeDroppedSteps(tx *Tx, tickets []NewTicket) error {
	for _, t := range tickets {
		notBefore, err := t.NotBeforeMS()
		if err != nil {
			return err
		}
		seq, err := tx.sql.Seqs(1)
		if err != nil {
			return err
		}
		var id int64
		var oldEffect string
		if _, err := tx.sql.Find(sqlDroppedStep, []any{t.Key}, &id, &oldEffect); err != nil {
			return err
		}
		if err := tx.changeAll(1, sqlResumeDropped, id, t.EffectType, t.Payload, notBefore, tx.now, seq); err != nil {
			return err
		}
		if oldEffect == t.EffectType {
			err = tx.markStale(id)
		} else { // both effects may be one account at a service, which remembers the key
			err = RetireKey(tx, id)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// HoldStep makes a claimed step pending with a due time that never comes. False means that the claim was lost.
func HoldStep(tx *Tx, token string, ticket int64, reason Reason) (bool, error) {
	n, err := tx.sql.Exec(sqlRequeue, reason.after(ticket, token, 0, 0, int64(heldDue))...)
	return n > 0, err
}

const (
	releaseSteps       = `UPDATE outbox SET due_at = 0, ` + clearReason + ` WHERE cause = '` + string(CauseRunHolds) + `'`
	sqlReleaseSteps    = releaseSteps + ` AND ` + isAmong + ` AND status || '' = 'pending'`
	sqlReleaseAllSteps = releaseSteps + ` AND ` + HeldBack + ` AND status = 'pending'`
)

// ReleaseSteps makes due those of some tickets that their run has held back, by HoldStep or for a while.
func ReleaseSteps(tx *Tx, tickets []int64) error {
	tx.wake = true
	return tx.sql.Do(sqlReleaseSteps, db.IDList(tickets))
}

// ReleaseAllSteps takes HoldStep back for all.
func ReleaseAllSteps(tx *Tx) error { return tx.sql.Do(sqlReleaseAllSteps) }

// A signal is never sent, so it is never in doubt. It stays pending until its run takes it or makes it a dead letter.

const (
	goesToRun = `outbox.effect_type || '' IN ('` + form.TicketSignal + `', '` + form.TicketCancel + `')`

	// NotKept leaves out the signals that wait for their runs, which are no backlog.
	NotKept = `cause <> '` + string(CauseSignalKept) + `'`
)

// GoesToRun reports whether a ticket's type is that of a signal or a cancellation.
func GoesToRun(effectType string) bool { return form.GoesToRun(effectType) }

const sqlMarkSignalDead = `UPDATE outbox SET status = 'dead', processed_at = $2, ended_seq = $3, claim_token = NULL, lease_holder = NULL, lease_ms = NULL,
	detail = $4, cause = $5, cause_args = $6 WHERE id = $1 AND status || '' IN ('pending', 'processing')`

// MarkSignalDead makes a signal a dead letter, whether or not it is claimed.
func MarkSignalDead(tx *Tx, ticket int64, reason Reason) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	tx.sql.OnCommit(func() {
		tx.db.opt.Log.Warn("a signal or a cancellation is a dead letter", "ticket", ticket, "detail", reason.Detail)
	})
	return tx.sql.Do(sqlMarkSignalDead, reason.after(ticket, tx.now, seq)...)
}

const sqlKeepSignals = `UPDATE outbox SET status = 'pending', claim_token = NULL, lease_holder = NULL, lease_ms = NULL,
	due_at = $3, detail = $4, cause = $5, cause_args = $6 WHERE ` + isAmong + ` AND status || '' = 'processing' AND claim_token = $2`

// KeepSignals ends the claims of signals that wait for their runs. They are due again after backIn. It must follow FollowClock.
func KeepSignals(tx *Tx, token string, tickets []int64, backIn time.Duration) error {
	due := tx.now + min(backIn, LongestWait).Milliseconds()
	reason := NewReason("it is kept until its run can take it", CauseSignalKept)
	return tx.sql.Do(sqlKeepSignals, reason.after(db.IDList(tickets), token, due)...)
}

const sqlTypesOfKeys = `SELECT idempotency_key, effect_type FROM outbox WHERE idempotency_key IN (SELECT value FROM json_each($1, '$'))`

// TypesOfKeys returns the types of those tickets that exist, by their keys.
func TypesOfKeys(tx *Tx, keys []string) (map[string]string, error) {
	types := map[string]string{}
	err := tx.sql.Each(sqlTypesOfKeys, []any{db.TextList(keys)}, func(scan func(...any) error) error {
		var key, effectType string
		err := scan(&key, &effectType)
		types[key] = effectType
		return err
	})
	return types, err
}

// Unlike a claim, it also sees the rows that PostgreSQL has yet to admit.
const sqlDueSignals = `SELECT CASE WHEN octet_length(payload) <= $2 THEN payload ELSE '' END FROM outbox WHERE id IN (
	SELECT id FROM (SELECT id FROM outbox WHERE status = 'pending' AND effect_type = '` + form.TicketSignal + `' AND due_at <= $1 ORDER BY due_at, id LIMIT $3) AS due
	UNION ALL SELECT id FROM outbox WHERE status = 'processing' AND effect_type || '' = '` + form.TicketSignal + `')`

// DueSignals has the names of signals by the run key in their payloads.
type DueSignals map[string][]string

// For returns those for any of some keys.
func (s DueSignals) For(keys []string) (names []string) {
	for _, key := range keys {
		names = append(names, s[key]...)
	}
	return names
}

// RunsWithDueSignals returns the signals that are committed and not yet dispatched. With a backlog
// of signals the set is not whole.
func RunsWithDueSignals(tx *Tx) (names DueSignals, isWhole bool, err error) {
	const most = 500
	names = DueSignals{}
	read := 0
	err = tx.sql.Each(sqlDueSignals, []any{tx.now, form.LargestSignal, most}, func(scan func(...any) error) error {
		var payload string
		if err := scan(&payload); err != nil {
			return err
		}
		read++
		s, _ := form.ReadSignal(form.TicketSignal, payload) // a malformed one names no run
		names[s.Run] = append(names[s.Run], s.Name)
		return nil
	})
	return names, read < most, err
}

// A cancellation counts from its commit on, although any number of signals may be dispatched before it. These statements find it
// meanwhile. Unlike a claim, they also see the rows that PostgreSQL has yet to admit.

// The condition and the second column of the index comanda_open_cancellations.
const (
	openCancellations = `outbox /*SQLite*/ INDEXED BY comanda_open_cancellations /*PostgreSQL*/
	WHERE processed_at IS NULL AND effect_type || '' = '` + form.TicketCancel + `'`
	indexedRunKey = `/*SQLite*/ CASE WHEN instr(payload, char(92)) > 0 OR length(payload) > 600 THEN ''
		ELSE trim(trim(substr(payload, instr(payload, ':') + 1), ' }' || char(9, 10, 13)), '"') END
	/*PostgreSQL CASE WHEN length(payload) > 600 THEN '' WHEN json_valid(payload) THEN json_extract(payload, '$.run') END*/`
)

// AnyCancellationIsDue is false unless some run has one that awaits its dispatch. $2 is the current time.
const AnyCancellationIsDue = `coalesce(
	(SELECT due_at FROM outbox WHERE status = 'pending' AND effect_type = '` + form.TicketCancel + `' AND due_at <= $2 ORDER BY due_at LIMIT 1),
	(SELECT due_at FROM ` + openCancellations + ` AND status || '' = 'processing' LIMIT 1)) IS NOT NULL`

const (
	dueCancellations    = `SELECT id, payload FROM ` + openCancellations + ` AND status || '' IN ('pending', 'processing') AND due_at <= $3`
	sqlDueCancellations = `SELECT payload FROM (` + dueCancellations + ` AND ` + indexedRunKey + ` BETWEEN $1 AND $2
	UNION ALL ` + dueCancellations + ` AND ` + indexedRunKey + ` = ''
		AND CASE WHEN octet_length(payload) > $4 THEN NULL WHEN json_valid(payload) THEN json_extract(payload, '$.run') END BETWEEN $1 AND $2
	) AS due ORDER BY id`
)

// HasOpenCancellation reports whether a well-formed cancellation awaits its dispatch, for a run key from low to high. It must be
// due by a time, in Unix milliseconds.
func HasOpenCancellation(tx *Tx, low, high string, dueBy int64) (bool, error) {
	payloads, err := db.Collect(tx.sql, sqlDueCancellations, []any{low, high, dueBy, form.LargestSignal}, db.ScanText)
	if err != nil {
		return false, err
	}
	for _, payload := range payloads {
		s, malformed := form.ReadSignal(form.TicketCancel, payload)
		if malformed != nil {
			continue
		}
		if s.Run >= low && s.Run <= high { // SQL may decode an invalid escape in another way
			return true, nil
		}
	}
	return false, nil
}
