package outbox

import (
	"math"
	"time"

	"comanda/store/db"
	"comanda/store/outbox/form"
)

// A step of a workflow's run is an ordinary ticket. This file has the few moves that only its run makes.

// InWorkflow is the address of a target that is a workflow: its tickets start runs.
const InWorkflow = "a workflow"

// IsStepKey reports whether a ticket with this key is a step of a run.
func IsStepKey(key string) bool { return form.IsStepKey(key) }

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

// IsRefusal reports whether a step has ended by its service's refusal, and not by a person's word or its order's gate.
func IsRefusal(status string, cause CauseCode) bool {
	return status == StatusDead && cause != CauseDidNotHappen && cause != CauseGoodsStopped
}

// A step that a relay has claimed, or that may have happened, is left as it is.
const sqlDiscardSteps = `UPDATE outbox SET status = 'discarded', processed_at = $2, ended_seq = $3, detail = $4, cause = $5, cause_args = $6
	WHERE ` + isAmong + ` AND status || '' IN ('pending', 'review', 'dead') AND NOT ` + StepIsInDoubt + ` AND NOT ` + StepHasHappened

func (tx *Tx) discardSteps(tickets []int64, why Reason) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlDiscardSteps, why.after(db.IDList(tickets), tx.now, seq)...)
}

// WithdrawSteps discards those tickets of a run that can't have had an effect.
func WithdrawSteps(tx *Tx, tickets []int64, why Reason) error {
	if err := tx.mindGapOfSteps(tickets, math.MaxInt64); err != nil { // the original of a restored database may have sent them
		return err
	}
	return tx.discardSteps(tickets, why)
}

const sqlAbandonSteps = `UPDATE outbox SET status = 'discarded', processed_at = $2, ended_seq = $3, detail = $4, cause = $5, cause_args = $6
	WHERE ` + isAmong + ` AND status || '' IN ('pending', 'review', 'dead') AND NOT ` + StepHasHappened

// AbandonSteps discards steps whose outcome their run does not need, unless a relay has them. Their sends stay in doubt.
func AbandonSteps(tx *Tx, tickets []int64, why Reason) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlAbandonSteps, why.after(db.IDList(tickets), tx.now, seq)...)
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

// DiscardRefusedStep ends a refused step for good. The refusal is appended to why.
func DiscardRefusedStep(tx *Tx, ticket int64, why Reason) error {
	t, err := tx.LightTicket(ticket)
	if err != nil {
		return err
	}
	why.Detail += ": " + t.Detail
	return tx.discardSteps([]int64{ticket}, why.Quoting(t.Why()))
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
	failures = 0, lookups = 0, crashes = 0, failed_seq = 0, fails_alone = 0, ` + noWhy + `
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
func HoldStep(tx *Tx, token string, ticket int64, why Reason) (bool, error) {
	n, err := tx.sql.Exec(sqlRequeue, why.after(ticket, token, 0, 0, int64(heldDue))...)
	return n > 0, err
}

const (
	releaseSteps       = `UPDATE outbox SET due_at = 0, ` + noWhy + ` WHERE cause = '` + string(CauseRunHolds) + `'`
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

// StepFacts are what a run has to say to a person's act on one of its tickets. The zero value is for any other ticket.
type StepFacts struct {
	IsStep         bool
	StartedRun     bool // it is no step, and has started a run
	Held           bool // its run waits for a person after a restore
	Stopped        bool // its run no longer wants it
	ForbidsRepeat  bool // not even to learn the outcome of a send in doubt
	IsOvertaken    bool // of a step in review: its run goes forward, although its aggregate has a later run of the workflow
	RefusalIsFinal bool // a refusal rolls its run back, or lets it go on without the step
}

// againstStep returns the objections that a step has beside those of any ticket.
func (f ActionFacts) againstStep(w Wish) Refusal {
	if !f.Step.IsStep {
		return ""
	}
	isRefused := IsRefusal(f.Ticket.Status, f.Ticket.Cause.Code) && !f.Unknown
	inDoubt := f.Unknown || f.Ticket.AcceptedAt != nil
	givesUp := w.Do == ActDiscard || w.Do == ActSettle
	// In the default mode, such a retry needs a confirmation, which would close the doubt without an answer to it.
	dropsDoubt := f.delivery == ExactlyOnce && f.Ticket.AcceptedAt == nil && (w.SendAgain || f.Ticket.Status != StatusPending)
	switch {
	case w.Do == ActRetry && f.Step.Stopped:
		return stepIsStopped
	case (w.Do == ActRetry || w.Do == ActSettle) && isRefused && f.Step.RefusalIsFinal: // its run may not have been planned yet
		return stepWasRefused
	case inDoubt && (givesUp || (w.Do == ActRetry && dropsDoubt)): // or its run might be compensated around a step that has happened
		return resolveFirst
	}
	return ""
}
