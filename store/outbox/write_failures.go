package outbox

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"comanda/store/db"
)

// ErrIgnored says that a statement left a ticket unchanged without an error.
var ErrIgnored = errors.New("a change of its row was ignored: a trigger skips it, or an index is out of date")

// IsRowFault reports whether err may be the fault of single rows or pages, so that other tickets can still be written.
func IsRowFault(err error) bool {
	if db.AgainstRules(err) || db.IsDamage(err) { // also at COMMIT, where a deferred foreign key is checked
		return true
	}
	ofAllRows := []error{db.ErrBusy, db.ErrFull, db.ErrUnknownOutcome, db.ErrMoved, db.ErrOtherSchema, db.ErrClosed, db.ErrRefused, db.ErrTooLong, context.Canceled, context.DeadlineExceeded}
	if err == nil {
		return false
	}
	return !db.IsDiskFault(err) && !slices.ContainsFunc(ofAllRows, func(e error) bool { return errors.Is(err, e) })
}

// WriteFailure is a write for one ticket that the file has refused.
type WriteFailure struct {
	Ticket int64
	Token  string // of the claim that holds the ticket; "" if none does
	Cause  error
}

func (f *WriteFailure) Error() string { return fmt.Sprintf("ticket %d: %v", f.Ticket, f.Cause) }

func (f *WriteFailure) Unwrap() error { return f.Cause }

// forTickets calls fn with all ids at once. A transaction that searches for a faulty ticket calls it for each id, and
// returns the first error as a *WriteFailure.
func (tx *Tx) forTickets(ids []int64, token string, fn func(ids []int64) error) error {
	if !tx.oneByOne && len(ids) > 0 {
		return fn(ids)
	}
	for _, id := range ids {
		if err := fn([]int64{id}); err != nil {
			return &WriteFailure{id, token, err}
		}
	}
	return nil
}

// RetryPolicy says how a ticket is tried again after a WriteFailure. The zero value parks it at once.
type RetryPolicy struct {
	First       time.Duration // the first pause; each further one is twice as long
	MaxFailures int64         // failures before the ticket is parked
}

// longestPause bounds the pause of a ticket that can't even be parked.
const longestPause = 5 * time.Minute

func (p RetryPolicy) pause(failures int64) time.Duration {
	if p.First == 0 {
		return longestPause
	}
	return min(p.First<<min(failures, 20), longestPause)
}

// Outcome is the result of HandleWriteFailure.
type Outcome string

// The outcomes.
const (
	OutcomeRetried Outcome = "retried"   // pending, after a pause
	OutcomeReview  Outcome = "review"    // parked with the reason
	OutcomeLost    Outcome = "lost"      // the ticket was no longer in that claim, or pending
	OutcomeSkipped Outcome = "unsettled" // its row takes no write, so this process skips it for a pause
)

// failureRecord is one way to record a WriteFailure.
type failureRecord struct{ park, inStory bool }

// HandleWriteFailure takes a ticket out of the way of the others: it gets a growing pause, and in the end goes to review with the
// cause. The file may refuse that too, so ever smaller writes are tried, and last the pause is kept in memory.
func (d *DB) HandleWriteFailure(ctx context.Context, f WriteFailure, p RetryPolicy) (Outcome, error) {
	for _, way := range []failureRecord{{inStory: true}, {}, {park: true}} {
		var outcome Outcome
		err := d.Update(ctx, func(tx *Tx) (err error) {
			outcome, err = tx.recordWriteFailure(f, p, way)
			return err
		})
		if err == nil {
			return outcome, nil
		}
		if !IsRowFault(err) {
			return "", fmt.Errorf("set ticket %d back: %w", f.Ticket, err)
		}
	}
	pause, ok := d.skipped.add(f, p)
	if !ok {
		return "", fmt.Errorf("more than %d tickets can't be written: %w", mostSkipped, f.Cause)
	}
	d.wakeAfter(pause)
	return OutcomeSkipped, nil
}

// wakeAfter wakes the relay at the end of a pause, which is mostly shorter than the schedule's period.
func (d *DB) wakeAfter(pause time.Duration) { time.AfterFunc(pause+time.Millisecond, d.signal) }

// The failures of a ticket that stands as the failed write found it.
const sqlCountFailures = `SELECT failures FROM outbox WHERE id = $1 AND CASE $2 WHEN '' THEN status = 'pending' ELSE claim_token = $2 END`

const (
	setWriteFailure = `claim_token = NULL, lease_holder = NULL, lease_ms = NULL, failures = min(failures, 9223372036854775000) + 1,
	detail = $3, cause = $4, cause_args = $5 WHERE id = $1 AND status || '' IN ('pending', 'processing')`
	sqlRetryAfterWriteFailure = `UPDATE outbox SET status = 'pending', due_at = $2, ` + setWriteFailure
	sqlParkAfterWriteFailure  = `UPDATE outbox SET status = 'review', due_at = 0, ended_seq = $2, ` + setWriteFailure
)

func (tx *Tx) recordWriteFailure(f WriteFailure, p RetryPolicy, way failureRecord) (Outcome, error) {
	impossible, err := tx.parkImpossible(f.Ticket)
	if err != nil {
		return OutcomeReview, err
	}
	if impossible {
		return OutcomeReview, nil
	}
	var failures int64
	found, err := tx.sql.Find(sqlCountFailures, []any{f.Ticket, f.Token}, &failures)
	if err != nil {
		return "", err
	}
	if !found {
		return OutcomeLost, nil
	}
	tryAgain := !way.park && failures < p.MaxFailures-1
	sentence := "the file refuses a write for this ticket; mend the cause, then retry it: "
	if tryAgain {
		sentence = "the file refuses a write for this ticket: "
	}
	reason := NewReason(sentence+f.Cause.Error(), CauseWriteRefused, "error", f.Cause.Error())
	if way.inStory && f.Token != "" {
		if err := tx.noteAttempt(f.Ticket, f.Token, "failed", reason); err != nil {
			return "", err
		}
	}
	seq, err := tx.sql.Seq() // also for a pause, so that followers notice
	if err != nil {
		return "", err
	}
	if !tryAgain {
		return OutcomeReview, tx.change(1, sqlParkAfterWriteFailure, reason.after(f.Ticket, seq)...)
	}
	pause := p.pause(failures)
	tx.sql.OnCommit(func() { tx.db.wakeAfter(pause) })
	return OutcomeRetried, tx.change(1, sqlRetryAfterWriteFailure, reason.after(f.Ticket, tx.now+pause.Milliseconds())...)
}

// Skipped is a ticket whose row takes no write. Its pause can't be kept in the file, so each process keeps its own.
type Skipped struct {
	WriteFailure
	Lasting bool // it has failed often enough to be parked

	failures int64
	until    time.Time
}

// mostSkipped bounds the skipped tickets. With more, the fault is not that of single rows, and the pass fails.
const mostSkipped = 1000

// skipList holds the skipped tickets of this process.
type skipList struct {
	mu      sync.Mutex
	tickets map[int64]Skipped
}

// add begins a ticket's next pause. It returns false if the list is full.
func (l *skipList) add(f WriteFailure, p RetryPolicy) (pause time.Duration, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before, known := l.tickets[f.Ticket]
	if !known && len(l.tickets) >= mostSkipped {
		return 0, false
	}
	if l.tickets == nil {
		l.tickets = map[int64]Skipped{}
	}
	pause = p.pause(before.failures)
	failures := before.failures + 1
	l.tickets[f.Ticket] = Skipped{WriteFailure: f, Lasting: failures >= p.MaxFailures, failures: failures, until: time.Now().Add(pause)}
	return pause, true
}

func (l *skipList) forget(id int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.tickets, id)
}

func (l *skipList) len() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.tickets)
}

// without removes from ids the tickets whose pause lasts beyond a moment.
func (l *skipList) without(ids []int64, at time.Time) []int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.DeleteFunc(ids, func(id int64) bool { return l.tickets[id].until.After(at) })
}

// at lists the tickets whose pause lasts beyond a moment.
func (l *skipList) at(moment time.Time) (ids []int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for id, s := range l.tickets {
		if s.until.After(moment) {
			ids = append(ids, id)
		}
	}
	return ids
}

// unskipped removes the skipped tickets from ids.
func (tx *Tx) unskipped(ids []int64) []int64 {
	if tx.claimBegan.IsZero() {
		return tx.db.skipped.without(ids, time.Now())
	}
	return tx.db.skipped.without(ids, tx.claimBegan)
}

// skips reports whether unskipped would remove a ticket.
func (tx *Tx) skips(id int64) bool { return len(tx.unskipped([]int64{id})) == 0 }

// SkippedTickets lists by id the tickets that this process can't write. It does not ask the file.
func (d *DB) SkippedTickets() (all []Skipped) {
	d.skipped.mu.Lock()
	defer d.skipped.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(d.skipped.tickets)) {
		all = append(all, d.skipped.tickets[id])
	}
	return all
}

// IsRowHeld reports whether err is the ErrBusy of a row that another client's open transaction holds.
func IsRowHeld(err error) bool { return errors.Is(err, db.ErrHeld) }

// The other held tickets among the next of ticket $1's type, by outbox_pending. A file has no locks on rows.
const sqlHeldBeside = `SELECT id FROM (SELECT id FROM outbox WHERE status = 'pending' AND effect_type = (SELECT effect_type FROM outbox WHERE id = $1)
	AND due_at <= $2 ORDER BY due_at, id LIMIT $3) AS due
	WHERE id <> $1 AND (SELECT 1 FROM outbox WHERE id = due.id /*SQLite*/ /*PostgreSQL FOR NO KEY UPDATE SKIP LOCKED*/) IS NULL`

// skipHeld passes over a ticket that another client's open transaction holds, and charges it nothing. That transaction may
// hold many more. They are found at once, since meeting each would cost a wait under the write lock.
func (d *DB) skipHeld(ctx context.Context, met WriteFailure) error {
	var others []int64
	err := d.Update(ctx, func(tx *Tx) (err error) {
		others, err = db.Collect(tx.sql, sqlHeldBeside, []any{met.Ticket, tx.now, mostSkipped}, db.ScanID)
		return err
	})
	if err != nil {
		return err
	}
	policy := RetryPolicy{First: time.Second, MaxFailures: math.MaxInt64}
	pause, hasRoom := d.skipped.add(met, policy)
	if !hasRoom {
		return fmt.Errorf("more than %d tickets can't be written: %w", mostSkipped, met.Cause)
	}
	pauses := []time.Duration{pause}
	for _, id := range d.skipped.without(others, time.Now()) {
		pause, hasRoom = d.skipped.add(WriteFailure{Ticket: id, Cause: met.Cause}, policy)
		if hasRoom && !slices.Contains(pauses, pause) {
			pauses = append(pauses, pause)
		}
	}
	for _, pause := range pauses {
		d.wakeAfter(pause)
	}
	d.opt.Log.Warn("another client's open transaction holds tickets, so they are skipped for now", "id", met.Ticket, "others", len(others))
	return nil
}

// BrokenRule names the constraint of the outbox that a row breaks, or is NULL. Such a row comes from a flipped bit, or
// from a client that has switched the checks off. TestImpossibleTicket holds this list to the schema's.
const BrokenRule = `CASE
	WHEN status = 'done' OR status = 'discarded' THEN NULL
	WHEN status IS NULL OR status <> 'pending' AND status <> 'processing' AND status <> 'review' AND status <> 'dead' THEN 'outbox_status'
	WHEN (status = 'processing') <> (claim_token IS NOT NULL) THEN 'outbox_processing_is_claimed'
	WHEN (status = 'processing') <> (lease_holder IS NOT NULL) THEN 'outbox_processing_has_holder'
	WHEN (status = 'processing') <> (lease_ms IS NOT NULL) THEN 'outbox_processing_has_lease'
	WHEN (status = 'dead') <> (processed_at IS NOT NULL) THEN 'outbox_ended_has_time'
	WHEN claim_token = '' THEN 'outbox_token_not_empty'
	WHEN lease_ms NOT BETWEEN 1 AND 86400000 THEN 'outbox_lease_positive'
	WHEN attempts NOT` + isCount + `THEN 'outbox_attempts'
	WHEN due_at NOT` + isCount + `THEN 'outbox_due'
	WHEN not_before <> 0 AND not_before NOT BETWEEN 100000000000 AND 253402300799999 THEN 'outbox_not_before'
	WHEN failures NOT` + isCount + `THEN 'outbox_failures'
	WHEN crashes NOT` + isCount + `THEN 'outbox_crashes'
	WHEN lookups NOT` + isCount + `THEN 'outbox_lookups'
	WHEN status = 'review' OR status = 'dead' THEN NULL -- parking can't mend the rest
	WHEN aggregate_id = '' THEN 'outbox_aggregate'
	WHEN effect_type = '' THEN 'outbox_effect_type'
	WHEN idempotency_key = '' THEN 'outbox_key'
	END`

// isCount is false for text too, which SQLite sorts after all numbers.
const isCount = ` BETWEEN 0 AND 9223372036854775807 `

// IsImpossible selects the rows that break a rule.
const IsImpossible = `(` + BrokenRule + `) IS NOT NULL`

var errImpossible = errors.New("its row is impossible")

// Makes an impossible row a possible one in review. Its detail keeps the state that it named.
const sqlParkImpossible = `UPDATE outbox SET status = 'review', claim_token = NULL, lease_holder = NULL, lease_ms = NULL, processed_at = NULL, due_at = 0, not_before = 0,
	attempts = max(0, CAST(attempts AS BIGINT)), failures = max(0, CAST(failures AS BIGINT)), crashes = max(0, CAST(crashes AS BIGINT)),
	lookups = max(0, CAST(lookups AS BIGINT)), ended_seq = $2,
	detail = 'impossible row: it said ' || quote(status) || ' and broke the rule ' || (` + BrokenRule + `) || '; find out whether it happened, then resolve or retry it',
	cause = '` + string(CauseImpossible) + `', cause_args = json_set(json_set('{}', '$.rule', ` + BrokenRule + `), '$.status', quote(status))
	WHERE id = $1`

const sqlIsImpossible = `SELECT 1 FROM outbox WHERE id = $1 AND ` + IsImpossible

// parkImpossible sends a ticket to review if its row is impossible: no guess at its true state is safe.
func (tx *Tx) parkImpossible(id int64) (bool, error) {
	impossible, err := tx.sql.Find(sqlIsImpossible, []any{id}, new(int64))
	if err != nil {
		return false, err
	}
	if !impossible {
		return false, nil
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return false, err
	}
	return true, tx.change(1, sqlParkImpossible, id, seq)
}
