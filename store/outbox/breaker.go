package outbox

import (
	"fmt"
	"net/http"
	"time"

	"comanda/store/db"
	"comanda/store/outbox/blame"
)

// Whether a target can be reached is kept in the file, so that all processes and a restarted one agree. NoteTry keeps this
// circuit breaker, and probes.go chooses the tickets that try the target while the breaker is open.

// Try is a request for a claimed ticket that has ended.
type Try struct {
	Scope      Scope // of its claim
	Ticket     int64
	Probe      bool   // as Claim.Probe
	Reply      Reply  // of a read, Unknown stands for any answer that is no failure
	Read       bool   // it was a lookup, or a read before the send
	Past       Past   // before a send
	Credential string // that it has used: see TargetAddress
}

// Blame is the consequence of a Try for its ticket, and what the log should say of its target.
type Blame struct {
	Charge   bool  // if the ticket is tried again, this try comes out of its budget
	ToPerson bool  // the target takes other tickets, and refuses this one
	Failing  bool  // only probes go to the target, at their own pace
	Misses   int64 // failures in a row that speak against the target
	Offline  bool

	Before, After string // the target's state, as Target.State names it
}

// WaitsForProbe reports whether the target has caused the failure, so that the ticket needs no wait of its own.
func (b Blame) WaitsForProbe() bool { return b.Failing && !b.Charge }

func (t Try) request() blame.Request {
	return blame.Request{Outcome: t.outcome(), Probe: t.Probe, OnlyAsked: t.onlyAsked(), OwnService: t.Scope.probing.OwnService}
}

func (t Try) wasAnswered() bool { return t.outcome() == blame.Took || t.outcome() == blame.Answered }

func (t Try) onlyAsked() bool { return t.Read || t.Reply.Evidence == NotSent }

// mayLockAccount reports whether a vendor has refused the credential. An application's own service locks no account, and
// answers 401 in passing while it is deployed, so there a 401 is probed like any refusal.
func (t Try) mayLockAccount() bool {
	return t.Reply.Status == http.StatusUnauthorized && !t.Scope.probing.OwnService
}

func (t Try) outcome() blame.Outcome {
	r := t.Reply
	turnedAway := (r.Evidence == Denied || r.Evidence == NoPlace) && !r.OwnPlace
	neverLeft := r.Evidence == NotSent && r.Status == 0 && !t.Read && !r.RolledBack
	switch {
	case r.Evidence == Happened, r.Evidence == Accepted:
		return blame.Took
	case r.Later > 0:
		return blame.Answered
	case r.Evidence == NotYet:
		return blame.Busy
	case turnedAway && r.Status == http.StatusUnauthorized:
		return blame.LockedOut
	case turnedAway:
		return blame.Refused
	case neverLeft, r.ServiceDown:
		return blame.Unsent
	case r.Unreachable && r.Status == http.StatusInternalServerError:
		return blame.Crashed
	case r.Unreachable:
		return blame.Missed
	}
	return blame.Answered
}

// NoteTry asks blame.Judge whether the ticket or the target has caused a request's outcome, and records what follows for the
// target and for the ticket's place in line. A target that works costs no write.
func (tx *Tx) NoteTry(try Try) (Blame, error) {
	t, err := tx.Target(try.Scope.target)
	if err != nil {
		return Blame{}, err
	}
	r := try.request()
	answered := try.wasAnswered()
	if !t.Real() || (answered && t.isHealthy()) {
		return Blame{Charge: answered}, nil
	}
	ticket, claimedSeq, err := tx.standingOf(try, t)
	if err != nil {
		return Blame{}, err
	}
	v := blame.Judge(t.standing(), ticket, r)

	switch {
	case r.Outcome == blame.Took:
		err = tx.sql.Do(sqlTaken, t.Name, claimedSeq)
	case !answered && r.Outcome != blame.Unsent:
		err = tx.noteFailure(try, v.FailsAlone)
	}
	if err != nil {
		return Blame{}, err
	}
	if r.Outcome == blame.Took && t.standing().Failing() {
		if err := tx.endSlowWaits(t.Name); err != nil {
			return Blame{}, err
		}
	}
	suspicion, err := tx.noteSuspicion(t, ticket, try)
	if err != nil {
		return Blame{}, err
	}
	if err := tx.changeStanding(t, v.Target, try, suspicion); err != nil {
		return Blame{}, err
	}
	return Blame{Charge: v.Charge, ToPerson: v.ToPerson, Failing: v.Target.Failing(), Misses: v.Target.Misses, Offline: v.Target.Offline,
		Before: stateOf(t.standing()), After: stateOf(v.Target)}, nil
}

// isHealthy reports whether an answer would change nothing in the target's row.
func (t Target) isHealthy() bool {
	return t.standing() == blame.Target{} && t.heldSince == 0 && t.admittedSeq >= t.failedSeq
}

func (t Target) standing() blame.Target {
	return blame.Target{Offline: t.OfflineSince != nil, Refuses: t.pausedByAnswer(), Busy: t.busy, Misses: t.missed}
}

func stateOf(t blame.Target) string {
	switch {
	case t.Refuses:
		return TargetPaused
	case t.Offline:
		return TargetOffline
	case t.Busy:
		return TargetHeld
	}
	return TargetUp
}

const sqlStanding = `SELECT failed_seq, fails_alone <> 0, claimed_seq FROM outbox WHERE id = $1`

func (tx *Tx) standingOf(try Try, t Target) (ticket blame.Ticket, claimedSeq int64, err error) {
	var failedSeq int64
	_, err = tx.sql.Find(sqlStanding, []any{try.Ticket}, &failedSeq, &ticket.FailsAlone, &claimedSeq)
	ticket.Failed = failedSeq > 0
	ticket.OthersTaken = t.admittedSeq > failedSeq
	ticket.RefusedAlone = try.Past.RefusedAlone
	return ticket, claimedSeq, err
}

const (
	// A success counts from its claim. One that was under way when another ticket failed may have come before an outage.
	sqlTaken        = `UPDATE targets SET admitted_seq = max(admitted_seq, $2) WHERE name = $1`
	sqlTicketFailed = `UPDATE outbox SET failed_seq = $2, fails_alone = $3 WHERE id = $1`
	sqlTargetFailed = `UPDATE targets SET failed_seq = $2 WHERE name = $1`
)

func (tx *Tx) noteFailure(try Try, failsAlone bool) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	if err := tx.sql.Do(sqlTicketFailed, try.Ticket, seq, failsAlone); err != nil {
		return err
	}
	return tx.sql.Do(sqlTargetFailed, try.Scope.target, seq)
}

const sqlSetStanding = `UPDATE targets SET missed = $2, risked = $3, unsent = $4, busy = $5, held_since = $6, cautious = $7, probe_turn = $8 WHERE name = $1`

// changeStanding brings a target's row from what it was to what a verdict says.
func (tx *Tx) changeStanding(was Target, is blame.Target, try Try, suspicion blame.Suspicion) error {
	if is.Failing() {
		tx.noteHalt(was.Name)
		// The times of its failure are about to be written, so they must be by today's clock.
		if err := FollowClock(tx); err != nil {
			return err
		}
		followed, err := tx.Target(was.Name)
		if err != nil {
			return err
		}
		was = followed
	}
	t := was.after(is, try, tx.now)
	plan := try.Scope.probing.plan(t, tx.now)
	leftInDoubt := try.Reply.Evidence == Unknown && !try.Read && try.Past.Unknown == 0
	if try.Probe && plan.Cautious && leftInDoubt {
		t.risked++
	}
	err := tx.sql.Do(sqlSetStanding, t.Name, t.missed, t.risked, t.unsent, t.busy, t.heldSince, plan.Cautious, int64(t.turn))
	if err != nil {
		return err
	}
	if is.Offline != was.standing().Offline {
		if err := tx.Offline(t.Name, is.Offline); err != nil {
			return err
		}
	}
	if err := tx.changePause(was, is, try); err != nil {
		return err
	}
	// The service takes other aggregates' tickets, so the wait that it asks of this one delays only the regular probes.
	concernsSuspect := suspicion == blame.Confirmed && !try.wasAnswered() && was.Paused == nil
	if try.Reply.RetryAfter > 0 && concernsSuspect {
		if !is.Failing() {
			return nil
		}
		return tx.ProbeIn(t.Name, max(plan.Gap, try.Reply.RetryAfter))
	}
	// A 429 speaks for the whole target. Another answer's wait may be for its ticket alone, until the target fails.
	waitIsForAll := try.Reply.Evidence == NotYet || is.Failing()
	// The pause after a 401 covers a shorter wait, and ends with the credential that it concerns. A hold would outlast that.
	pauseCoversWait := try.outcome() == blame.LockedOut && try.Reply.RetryAfter <= blame.LockedOutGap
	if try.Reply.RetryAfter > 0 && waitIsForAll && !pauseCoversWait {
		if err := tx.HoldTarget(t.Name, try.Reply.RetryAfter.Milliseconds()); err != nil {
			return err
		}
	}
	return tx.timeNextProbe(was, is, try, plan)
}

// after is a target with the state of a verdict, as far as the plan of its probes and sqlSetStanding need it.
func (t Target) after(is blame.Target, try Try, now int64) Target {
	t.missed = is.Misses
	t.busy = is.Busy
	if try.Reply.Unreachable {
		t.unsent = try.onlyAsked()
	}
	switch {
	case !is.Offline:
		t.OfflineSince = nil
		t.risked = 0
	case t.OfflineSince == nil:
		t.OfflineSince = &now
	}
	switch {
	case is.Busy && t.heldSince == 0:
		t.heldSince = now
	case !is.Busy && !try.Reply.Unreachable && !t.held(now):
		t.heldSince = 0
	}
	if !is.Failing() {
		t.turn = turnOfNewest
	}
	return t
}

// changePause begins or ends the pause of a target that refuses us. An operator's pause stays as it is.
func (tx *Tx) changePause(was Target, is blame.Target, try Try) error {
	switch {
	case is.Refuses && !was.pausedByAnswer():
		return tx.pauseByAnswer(was.Name, try.pauseReason(), try.Credential)
	case !is.Refuses && was.pausedByAnswer():
		return tx.resume(was.Name, "relay", "it answered", Says("answered"))
	}
	return nil
}

// pauseReason is the refusal as the target's row and the operator log keep it. An application's service may refuse one ticket
// in words about its customer, and forget clears those only on the ticket. So there the status stands alone.
func (t Try) pauseReason() Reason {
	status := t.Reply.Status
	mayConcernTicket := status != http.StatusUnauthorized && status >= http.StatusBadRequest
	if !t.Scope.probing.OwnService || !mayConcernTicket {
		return t.Reply.Reason()
	}
	line := fmt.Sprintf("%d %s", status, http.StatusText(status))
	return NewReason(line, CauseAnswered, "answer", line)
}

const sqlNoProbes = `UPDATE targets SET probe_at = 0 WHERE name = $1`

// timeNextProbe sets the time of the next probe, where the claim of the last one has not done so.
func (tx *Tx) timeNextProbe(was Target, is blame.Target, try Try, plan blame.Plan) error {
	wasFailing := was.standing().Failing()
	pauseHasEnded := was.pausedByAnswer() && !is.Refuses // which has cleared that time
	var gap time.Duration
	switch {
	case was.pausedByOperator():
		return nil
	case !is.Failing():
		tx.wake = tx.wake || wasFailing
		return tx.sql.Do(sqlNoProbes, was.Name)
	case is.Refuses && try.mayLockAccount(): // also of a lookup, which by itself pauses nothing
		gap = blame.LockedOutGap
	case is.Refuses && try.outcome() == blame.LockedOut && try.Reply.RetryAfter > 0: // no hold keeps that wait
		gap = max(plan.Gap, try.Reply.RetryAfter)
	case !wasFailing, pauseHasEnded, try.Probe && plan.Costly:
		gap = plan.Gap
	default:
		return nil
	}
	return tx.ProbeIn(was.Name, gap)
}

const (
	sqlOffline = `INSERT INTO targets (name, offline_since) VALUES ($1, $2)
	ON CONFLICT (name) DO UPDATE SET offline_since = excluded.offline_since WHERE targets.offline_since IS NULL`
	sqlOnline = `UPDATE targets SET offline_since = NULL WHERE name = $1 AND offline_since IS NOT NULL`
)

// Offline notes that a target is, or is no longer, out of reach.
func (tx *Tx) Offline(name string, offline bool) error {
	if offline {
		if err := FollowClock(tx); err != nil { // as in pause
			return err
		}
		_, err := tx.sql.Exec(sqlOffline, name, tx.now)
		return err
	}
	n, err := tx.sql.Exec(sqlOnline, name)
	tx.wake = tx.wake || n > 0
	return err
}

const sqlProven = `UPDATE targets SET proven_url = $2 WHERE name = $1 AND proven_url <> $2`

// ProveAddress notes that an address has answered 2xx.
func (tx *Tx) ProveAddress(name, address string) error {
	t, err := tx.Target(name)
	if err != nil {
		return err
	}
	if t.provenURL == address {
		return nil
	}
	_, err = tx.sql.Exec(sqlProven, name, address)
	return err
}

// A service may fail for one customer and work for all others. That customer's tickets open the circuit breaker, but any other
// aggregate's ticket then probes at once, and its success closes the breaker. The suspect is stored as one of its tickets,
// since an aggregate's id may be personal data.

const (
	// A success at a healthy target writes nothing, so a suspicion lapses when its ticket is done.
	sqlSameAggregate = `SELECT 1 FROM outbox WHERE id = $1 AND aggregate_id || '' = (SELECT aggregate_id FROM outbox WHERE id = $2 AND ` + IsUnfinished + `)`
	sqlSetSuspect    = `UPDATE targets SET suspect_ticket = $2, suspicion = $3 WHERE name = $1`
)

// noteSuspicion records what a request shows about a target's suspect.
func (tx *Tx) noteSuspicion(t Target, ticket blame.Ticket, try Try) (_ blame.Suspicion, err error) {
	link := blame.Link{FailedLast: try.Ticket == t.suspect}
	if t.suspicion != blame.NoSuspect {
		link.SameAggregate, err = tx.sql.Find(sqlSameAggregate, []any{try.Ticket, t.suspect}, new(int64))
		if err != nil {
			return blame.NoSuspect, err
		}
	}
	suspicion := t.suspicion.After(t.standing(), ticket, try.request(), link)
	closesForOthers := suspicion == blame.Confirmed && try.wasAnswered() && t.standing().Failing()
	if closesForOthers {
		if err := tx.postponeSuspect(t); err != nil {
			return blame.NoSuspect, err
		}
	}
	suspect := t.suspect
	switch {
	case suspicion == blame.NoSuspect:
		suspect = 0
	case !try.wasAnswered():
		suspect = try.Ticket
	}
	if suspect == t.suspect && suspicion == t.suspicion {
		return suspicion, nil
	}
	return suspicion, tx.sql.Do(sqlSetSuspect, t.Name, suspect, int64(suspicion))
}

// By outbox_pending. If the suspect has more tickets than this reads, their failures open the breaker again. A ticket that is
// scheduled for later keeps its time, or it would count as a backoff, which a step of the clock can shorten.
const sqlPostponeSuspect = `UPDATE outbox SET due_at = $2 WHERE id /*SQLite*/ IN /*PostgreSQL = ANY (ARRAY*/ (SELECT id FROM ` + fromOpenTickets + `
	AND due_at < $2 AND (due_at <= $4 OR due_at <> not_before)
	ORDER BY due_at, id LIMIT 1000) AS due WHERE aggregate_id = (SELECT aggregate_id FROM outbox WHERE id = $3)) /*SQLite*/ /*PostgreSQL )*/`

// postponeSuspect keeps the suspect's tickets waiting until the next probe would have gone, which honours its Retry-After.
func (tx *Tx) postponeSuspect(t Target) error {
	if t.Paused != nil || t.probeDue(tx.now) {
		return nil
	}
	return tx.sql.Do(sqlPostponeSuspect, t.Name, t.ProbeAt, t.suspect, tx.now)
}

// The oldest due tickets of other aggregates than that of ticket $3, by outbox_pending. Every poll of a failing target runs
// it, so it searches only both ends of a long queue.
const (
	fromOpenTickets = `(SELECT id, aggregate_id, fails_alone FROM outbox WHERE status = 'pending' AND effect_type = $1` + andAdmitted
	sqlOfOthers     = `SELECT id FROM (
		SELECT * FROM ` + fromOpenTickets + ` AND due_at = 0 ORDER BY id LIMIT 500) AS oldest
		UNION ALL SELECT * FROM ` + fromOpenTickets + ` AND due_at = 0 ORDER BY id DESC LIMIT 500) AS newest
		UNION ALL SELECT * FROM ` + fromOpenTickets + ` AND due_at > 0 AND due_at <= $2 ORDER BY due_at DESC, id DESC LIMIT 500) AS delayed
	) AS due WHERE fails_alone = 0 AND aggregate_id <> (SELECT aggregate_id FROM outbox WHERE id = $3) ORDER BY id LIMIT 8`
)

// probeByOtherAggregate lets a claim probe a failing target at once, if a ticket is due that is not the suspect's. It follows
// typesInScope.
func (tx *Tx) probeByOtherAggregate(c *Claim, t Target) error {
	breakerIsOpen := c.Probe || c.Halted == HaltOffline || c.Halted == HaltHeld
	stopsAllTickets := t.Paused != nil || t.held(tx.now)
	if !breakerIsOpen || stopsAllTickets || !t.suspicion.LetsOthersProbe() {
		return nil
	}
	var others []int64
	err := tx.sql.AllowStale(func() (err error) {
		others, err = db.Collect(tx.sql, sqlOfOthers, []any{t.Name, tx.now, t.suspect}, db.ScanID) // an own effect has its type's name
		return err
	})
	if err != nil {
		return err
	}
	others = tx.unskipped(others)
	if len(others) == 0 {
		return nil
	}
	c.Halted = NotHalted
	c.Probe = true
	c.ofOtherAggregate = others[0]
	return nil
}
