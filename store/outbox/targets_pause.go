package outbox

import (
	"bytes"
	"crypto/sha256"
	"math"
	"slices"
	"time"

	"comanda/store/db"
)

// Apart from its circuit breaker, a target's tickets wait for a pause, for a hold that the target has asked for, or for its rate limit.

const sqlPauseTarget = `INSERT INTO targets (name, paused, paused_at, paused_credential, paused_why, paused_cause, paused_cause_args, probe_at)
	VALUES ($1, $2, $3, $4, $5, $6, $7, 0)
	ON CONFLICT (name) DO UPDATE SET paused = excluded.paused, paused_at = excluded.paused_at, paused_why = excluded.paused_why,
	paused_cause = excluded.paused_cause, paused_cause_args = excluded.paused_cause_args, paused_credential = excluded.paused_credential, probe_at = excluded.probe_at
	WHERE targets.paused IS NULL OR (targets.paused = 'answer' AND excluded.paused = 'operator')`

// pause follows the clock first, or a step since the last claim would move the new pause's beginning.
func (tx *Tx) pause(name, by string, reason Reason, credential any) (int64, error) {
	if err := FollowClock(tx); err != nil {
		return 0, err
	}
	tx.noteHalt(name)
	return tx.sql.Exec(sqlPauseTarget, reason.after(name, by, tx.now, credential)...)
}

// PauseTarget keeps everything from being sent to a target, until an operator resumes it.
func (tx *Tx) PauseTarget(name, who, reason string) error {
	n, err := tx.pause(name, "operator", Plainly(reason), nil)
	if err != nil {
		return err
	}
	if n == 0 {
		return nil
	}
	return tx.Log(who, "target paused", name, reason)
}

const sqlResumeTarget = `UPDATE targets SET paused = NULL, paused_at = NULL, paused_why = '', paused_cause = '', paused_cause_args = '',
	paused_credential = NULL, probe_at = 0 WHERE name = $1 AND paused IS NOT NULL`

func (tx *Tx) resume(name, who, detail string, says Args) error {
	n, err := tx.sql.Exec(sqlResumeTarget, name)
	if err != nil {
		return err
	}
	if n == 0 {
		return nil
	}
	tx.wake = true
	return LogSaying(tx, who, "target resumed", name, detail, says)
}

// pauseByAnswer pauses a target that does not let us in, until it is resumed by hand, by another credential, or by a probe
// that is let in.
func (tx *Tx) pauseByAnswer(name string, reason Reason, credential string) error {
	n, err := tx.pause(name, "answer", reason, fingerprint(credential))
	if err != nil {
		return err
	}
	if n == 0 { // it was paused already
		return nil
	}
	says := Reason{Cause: Cause{Args: Says("refused")}}.Quoting(reason)
	return LogSaying(tx, "relay", "target paused", name, reason.Detail, says.Cause.Args)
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
	tx.noteHalt(name)
	_, err = tx.sql.Exec(sqlHold, name, until, tx.now+LongestWait.Milliseconds(), tx.now)
	return err
}

// HoldEnds is the end of the target's hold in Unix milliseconds, also behind a pause or an outage; 0 without one. After a 429
// that names no time, it is the time of the next probe.
func (t Target) HoldEnds(now int64) int64 {
	switch {
	case t.held(now):
		return t.HoldUntil
	case t.busyLately(now) && t.ProbeAt > now:
		return t.ProbeAt
	}
	return 0
}

// busyLately reports whether the target's probes get a 429. That is no news once it has had no ticket to probe with for a minute.
func (t Target) busyLately(now int64) bool {
	return t.busy && t.Paused == nil && now < t.ProbeAt+time.Minute.Milliseconds()
}

// HeldLong reports whether one hold, or several in a row, last long enough for an alert. The gap between two counts too.
func (t Target) HeldLong(now int64) bool {
	since := t.heldSince
	if since == 0 {
		since = now
	}
	long := LongUnreachable.Milliseconds()
	heldLately := t.held(now) || t.held(now-time.Minute.Milliseconds())
	return (heldLately && t.HoldUntil-since > long) || (t.busyLately(now) && now-since > long)
}

// IsPausedByAnswer reports whether the target has refused the credential. It is resumed as soon as it lets a probe in.
func (t Target) IsPausedByAnswer() bool { return t.Paused != nil && !t.pausedByOperator() }

// Cautious reports whether other tickets wait for longer than usual, because each probe may leave a send that only a person
// can clear up. ResumeTarget then lets the next one go.
func (t Target) Cautious() bool { return t.cautious && t.OfflineSince != nil && t.Paused == nil }

const (
	// An offline target stays so, and its next probe is the one that the person has asked for.
	sqlEndWaits = `UPDATE targets SET hold_until = 0, held_since = 0, busy = 0, probe_at = 0, probe_turn = CASE WHEN offline_since IS NULL THEN 0 ELSE $3 + 0 END
	WHERE name = $1 AND (hold_until > $2 OR probe_at > $2 OR busy <> 0)`
	// By outbox_backoff and attempts_ticket_id. The Retry-After of a 503 is in its ticket's due time. A refund that waits to read
	// its payment's list has no attempt yet; its cause tells it from one that waits so that it can be undone.
	sqlDueAtOnce = `UPDATE outbox SET due_at = 0 WHERE due_at > $2 AND ` + isBackoff + `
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
	held, err := tx.sql.Exec(sqlEndWaits, name, tx.now, int64(turnAskedFor))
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

// resumeGateways resumes the gateways of a family, but for those that an operator has paused by their own name.
func (tx *Tx) resumeGateways(family, who string) (waited bool, err error) {
	all, err := tx.gateways(family)
	if err != nil {
		return false, err
	}
	for _, t := range all {
		if t.pausedByOperator() {
			continue
		}
		ended, err := tx.EndWaits(t.Name, who)
		waited = waited || ended
		if err != nil {
			return waited, err
		}
	}
	return waited, nil
}

// LongUnreachable is how long a target may be paused by an operator, offline or held, before that is worth an alert.
const LongUnreachable = 15 * time.Minute

// A target's failures occurred with one credential and at one address. They say nothing about another credential or address.

func fingerprint(credential string) []byte {
	sum := sha256.Sum256([]byte("comanda credential\x00" + credential))
	return sum[:]
}

// pausedForOther reports whether the target is paused because it refused another credential than this one.
func (t Target) pausedForOther(credential string) bool {
	return t.pausedByAnswer() && !bytes.Equal(t.credential, fingerprint(credential))
}

// ResumeWithCredential ends the pause of a target that has refused another credential than this one. A process whose
// address is no longer the target's ends none.
func (tx *Tx) ResumeWithCredential(name, address, credential string) error {
	t, err := tx.Target(name)
	if err != nil {
		return err
	}
	if !t.IsAt(address) || !t.pausedForOther(credential) {
		return nil
	}
	return tx.resume(name, "relay", "its credential has changed", Says("credential_changed"))
}

const sqlLeaveAddress = `UPDATE targets SET offline_since = NULL, missed = 0, risked = 0, unsent = 0, probe_at = 0, hold_until = 0, held_since = 0,
	busy = 0, cautious = 0 WHERE name = $1`

// leaveAddress ends the pause, the outage and the hold that a target's old address has caused. An operator's pause stands.
func (tx *Tx) leaveAddress(old Target, who string) error {
	if _, err := tx.sql.Exec(sqlLeaveAddress, old.Name); err != nil {
		return err
	}
	if err := tx.endSlowWaits(old.Name); err != nil {
		return err
	}
	tx.wake = true
	if !old.pausedByAnswer() {
		return nil
	}
	return tx.resume(old.Name, who, "started with another address", Says("other_address"))
}

// rateMarkLasts is how long a mark counts unless its relay renews it, since that relay may have died.
const rateMarkLasts = 2 * time.Minute

const sqlNoteHeldByRate = `UPDATE targets SET rate_setting = $2, rate_noted_at = $3 WHERE name = $1`

// NoteHeldByRate records that a target's rate holds its tickets back just now. setting names the rate with its value, as
// a person writes it; "" says that it holds none back any more. Only pages read the mark, and no rule does.
func (tx *Tx) NoteHeldByRate(name, setting string) error {
	return tx.sql.Do(sqlNoteHeldByRate, name, setting, tx.now)
}

// HeldByRate returns the setting of the rate that holds the target's tickets back, or "" if none does.
func (t Target) HeldByRate(now int64) string {
	age := time.Duration(now-t.rateNotedAt) * time.Millisecond
	isRecent := age.Abs() < rateMarkLasts // a mark from the future was dated by a clock that has been set since
	if !isRecent || !t.Real() || t.State(now) != TargetUp {
		return ""
	}
	return t.rateSetting
}

// No index has all attempts of a target, so RecentRequests reads those of all targets, from the newest back.
const (
	recentPage      = 100
	mostRecentPages = 100
)

// One page of attempts, by the primary key.
const sqlAttemptsBefore = `SELECT id, target, boot, boot_ms, begun_at, clock_synchronised FROM attempts WHERE id < $1 ORDER BY id DESC LIMIT $2`

type datedAttempt struct {
	stamp
	id     int64
	target string // "" if the row is a note, and no request
}

func scanDatedAttempt(scan func(...any) error, a *datedAttempt) error {
	return scan(&a.id, &a.target, &a.boot, &a.bootMS, &a.wall, &a.synchronised)
}

// RecentRequests returns the ages of a target's requests that began within a time: the newest first, and no more than most.
// In doubt it counts too many and too young, so that a rate which goes by it is kept.
func (tx *Tx) RecentRequests(target string, within time.Duration, most int) ([]time.Duration, error) {
	var ages []time.Duration
	var reached time.Duration // the age of the last request that was read, of any target
	before := int64(math.MaxInt64)
	for range mostRecentPages {
		page, err := db.Collect(tx.sql, sqlAttemptsBefore, []any{before, recentPage}, scanDatedAttempt)
		if err != nil {
			return nil, err
		}
		for _, a := range page {
			before = a.id
			if a.target == "" {
				continue
			}
			reached = time.Duration(min(tx.leastAge(a.stamp), within.Milliseconds()+1)) * time.Millisecond // centuries would overflow
			if a.target == target && reached < within {
				ages = append(ages, reached)
			}
		}
		isLastPage := len(page) < recentPage
		if isLastPage || reached >= within || len(ages) >= most {
			return youngest(ages, most), nil
		}
	}
	// The rows that were not read may all be this target's.
	unread := slices.Repeat([]time.Duration{reached}, most)
	return youngest(append(ages, unread...), most), nil
}

func youngest(ages []time.Duration, most int) []time.Duration {
	slices.Sort(ages)
	return ages[:min(len(ages), most)]
}

// leastAge is how many milliseconds have surely passed since a moment.
func (tx *Tx) leastAge(then stamp) int64 {
	age, proof := tx.ageOf(then)
	if proof == AgeProven {
		return age
	}
	boot, up := tx.boot()
	if boot == "" { // this machine has only its wall clock
		return max(0, tx.now-then.wall)
	}
	return up // the moment lies before this boot
}
