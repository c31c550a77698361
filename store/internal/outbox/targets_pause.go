package outbox

import "time"

const sqlPauseTarget = `INSERT INTO targets (name, paused, paused_at, paused_credential, paused_why, paused_cause, paused_cause_args, probe_at)
	VALUES ($1, $2, $3, $4, $5, $6, $7, 0)
	ON CONFLICT (name) DO UPDATE SET paused = excluded.paused, paused_at = excluded.paused_at, paused_why = excluded.paused_why,
	paused_cause = excluded.paused_cause, paused_cause_args = excluded.paused_cause_args, paused_credential = excluded.paused_credential, probe_at = excluded.probe_at
	WHERE targets.paused IS NULL OR (targets.paused = 'answer' AND excluded.paused = 'operator')`

// pause follows the clock first, or a step since the last claim would move the new pause's beginning.
func (tx *Tx) pause(name, by string, why Why, credential any) (int64, error) {
	if err := FollowClock(tx); err != nil {
		return 0, err
	}
	return tx.sql.Exec(sqlPauseTarget, why.after(name, by, tx.now, credential)...)
}

// PauseTarget keeps everything from being sent to a target, until an operator resumes it.
func (tx *Tx) PauseTarget(name, who, why string) error {
	n, err := tx.pause(name, "operator", Plainly(why), nil)
	if err != nil {
		return err
	}
	if n == 0 {
		return nil
	}
	return tx.Log(who, "target paused", name, why)
}

const sqlResumeTarget = `UPDATE targets SET paused = NULL, paused_at = NULL, paused_why = '', paused_cause = '', paused_cause_args = '',
	paused_credential = NULL, probe_at = 0 WHERE name = $1 AND paused IS NOT NULL`

func (tx *Tx) resume(name, who, why string, says Args) error {
	n, err := tx.sql.Exec(sqlResumeTarget, name)
	if err != nil {
		return err
	}
	if n == 0 {
		return nil
	}
	tx.wake = true
	return LogSaying(tx, who, "target resumed", name, why, says)
}

// PauseByAnswer is PauseByAnswerFor with CauseOther.
func (tx *Tx) PauseByAnswer(name, why, credential string, pace Pace) error {
	return tx.PauseByAnswerFor(name, Plainly(why), credential, pace)
}

// PauseByAnswerFor pauses a target that does not let us in, until it is resumed by hand, by a start with another credential,
// or by a probe that is let in. The next probe waits as long as the pause has lasted, within the bounds of pace.
func (tx *Tx) PauseByAnswerFor(name string, why Why, credential string, pace Pace) error {
	n, err := tx.pause(name, "answer", why, fingerprint(credential))
	if err != nil {
		return err
	}
	t, err := tx.Target(name)
	if err != nil {
		return err
	}
	if *t.Paused != "answer" {
		return nil
	}
	if err := tx.ProbeIn(name, pace.After(Since(tx, *t.PausedAt))); err != nil {
		return err
	}
	if n == 0 { // it was paused already
		return nil
	}
	says := Why{Cause: Cause{Args: Says("refused")}}.Quoting(why)
	return LogSaying(tx, "relay", "target paused", name, why.Detail, says.Cause.Args)
}

const sqlAdmitted = `UPDATE targets SET admitted_seq = $2 WHERE name = $1`

// Answered notes that a target let a probe in: a pause by answer ends. took means that it also took the probe's effect,
// which shows that its refusals may be about single tickets.
func (tx *Tx) Answered(name string, took bool) error {
	t, err := tx.Target(name)
	if err != nil {
		return err
	}
	if t.Paused == nil || *t.Paused != "answer" {
		return nil
	}
	if err := tx.resume(name, "relay", "it answered", Says("answered")); err != nil {
		return err
	}
	if !took {
		return nil
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	_, err = tx.sql.Exec(sqlAdmitted, name, seq)
	return err
}

const sqlHold = `INSERT INTO targets (name, hold_until, held_since) VALUES ($1, $2, $4) ON CONFLICT (name) DO UPDATE SET hold_until = excluded.hold_until,
	held_since = CASE WHEN targets.held_since BETWEEN 1 AND $4 THEN targets.held_since ELSE $4 END
	WHERE targets.hold_until < excluded.hold_until OR targets.hold_until > $3`

// HoldTarget leaves a target alone for some time because it asked for that.
func (tx *Tx) HoldTarget(name string, waitMS int64) error {
	until, err := EndOfWait(tx, waitMS)
	if err != nil {
		return err
	}
	_, err = tx.sql.Exec(sqlHold, name, until, tx.now+LongestWait.Milliseconds(), tx.now)
	return err
}

// HoldEnds is the end of the target's hold in Unix milliseconds, also behind a pause or an outage; 0 without one.
func (t Target) HoldEnds(now int64) int64 {
	if !t.held(now) {
		return 0
	}
	return t.HoldUntil
}

// HeldLong reports whether one hold, or several in a row, last long enough for an alert. The gap between two counts too.
func (t Target) HeldLong(now int64) bool {
	since := t.heldSince
	if since == 0 {
		since = now
	}
	return (t.held(now) || t.held(now-time.Minute.Milliseconds())) && t.HoldUntil-since > LongUnreachable.Milliseconds()
}

const (
	sqlEndWaits = `UPDATE targets SET hold_until = 0, held_since = 0, probe_at = 0 WHERE name = $1 AND (hold_until > $2 OR probe_at > $2)`
	// By outbox_backoff and attempts_ticket_id. The Retry-After of a 503 is in its ticket's due time. A refund that waits to read
	// its payment's list has no attempt yet; its cause tells it from one that waits so that it can be undone.
	sqlDueAtOnce = `UPDATE outbox SET due_at = 0 WHERE ` + isBackoff + ` AND due_at > $2
	AND (EXISTS (SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND +target = $1) OR $3 AND ` + IsRefundType + ` AND cause <> '')`
)

// ResumeTarget ends every wait for a target: a pause, a hold, the time until the next probe, and its tickets' backoffs.
func (tx *Tx) ResumeTarget(name, who string) error {
	_, err := tx.EndWaits(name, who)
	return err
}

// EndWaits is ResumeTarget, and reports whether there was a wait to end.
func (tx *Tx) EndWaits(name, who string) (bool, error) {
	was, err := tx.Target(name)
	if err != nil {
		return false, err
	}
	if err := tx.resume(name, who, "", ""); err != nil {
		return false, err
	}
	gateways, err := tx.resumeGateways(name, who)
	if err != nil {
		return false, err
	}
	held, err := tx.sql.Exec(sqlEndWaits, name, tx.now)
	if err != nil {
		return false, err
	}
	resumed := was.Paused != nil || gateways
	due, err := tx.sql.Exec(sqlDueAtOnce, name, tx.now, Family(name) == LedgerRefund)
	if err != nil {
		return resumed, err
	}
	if held+due == 0 {
		return resumed, nil
	}
	tx.wake = true
	return true, LogSaying(tx, who, "target resumed", name, "its wait was ended", Says("wait_ended"))
}

// LongUnreachable is how long a target may be paused by an operator, offline or held, before that is worth an alert.
const LongUnreachable = 15 * time.Minute
