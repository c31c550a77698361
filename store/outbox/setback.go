package outbox

import (
	"context"
	"errors"
	"fmt"
	"slices"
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

func (s *WriteFailure) Error() string { return fmt.Sprintf("ticket %d: %v", s.Ticket, s.Cause) }

func (s *WriteFailure) Unwrap() error { return s.Cause }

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
	First time.Duration // the first pause; each further one is twice as long
	Tries int64         // failures before the ticket is parked
}

// longestPause bounds the pause of a ticket that can't even be parked.
const longestPause = 5 * time.Minute

func (p RetryPolicy) pause(failures int64) time.Duration {
	if p.First == 0 {
		return longestPause
	}
	return min(p.First<<min(failures, 20), longestPause)
}

// Outcome is the result of SetBack.
type Outcome string

// The fates.
const (
	OutcomeRetried Outcome = "retried"   // pending, after a pause
	OutcomeReview  Outcome = "review"    // parked with the reason
	OutcomeLost    Outcome = "lost"      // the ticket was no longer in that claim, or pending
	FateSkipped    Outcome = "unsettled" // its row takes no write, so this process skips it for a pause
)

// setbackForm is one way to record a WriteFailure.
type setbackForm struct{ park, inStory bool }

// SetBack takes a ticket out of the way of the others: it gets a growing pause, and in the end goes to review with the
// cause. The file may refuse that too, so ever smaller writes are tried, and last the pause is kept in memory.
func (d *DB) SetBack(ctx context.Context, s WriteFailure, p RetryPolicy) (Outcome, error) {
	for _, way := range []setbackForm{{inStory: true}, {}, {park: true}} {
		var fate Outcome
		err := d.Update(ctx, func(tx *Tx) (err error) {
			fate, err = tx.setBack(s, p, way)
			return err
		})
		if err == nil {
			return fate, nil
		}
		if !IsRowFault(err) {
			return "", fmt.Errorf("set ticket %d back: %w", s.Ticket, err)
		}
	}
	pause, ok := d.skipped.add(s, p)
	if !ok {
		return "", fmt.Errorf("more than %d tickets can't be written: %w", mostSkipped, s.Cause)
	}
	d.wakeAfter(pause)
	return FateSkipped, nil
}

// wakeAfter wakes the relay at the end of a pause, which is mostly shorter than the schedule's period.
func (d *DB) wakeAfter(pause time.Duration) { time.AfterFunc(pause+time.Millisecond, d.signal) }

// The failures of a ticket that stands as the failed write found it.
const sqlSetbackFailures = `SELECT failures FROM outbox WHERE id = $1 AND CASE $2 WHEN '' THEN status = 'pending' ELSE claim_token = $2 END`

const (
	setBack = `claim_token = NULL, lease_holder = NULL, lease_ms = NULL, failures = min(failures, 9223372036854775000) + 1,
	detail = $3, cause = $4, cause_args = $5 WHERE id = $1 AND status || '' IN ('pending', 'processing')`
	sqlSetBack  = `UPDATE outbox SET status = 'pending', due_at = $2, ` + setBack
	sqlSetAside = `UPDATE outbox SET status = 'review', due_at = 0, ended_seq = $2, ` + setBack
)

func (tx *Tx) setBack(s WriteFailure, p RetryPolicy, way setbackForm) (Outcome, error) {
	impossible, err := tx.parkImpossible(s.Ticket)
	if err != nil {
		return OutcomeReview, err
	}
	if impossible {
		return OutcomeReview, nil
	}
	var failures int64
	found, err := tx.sql.Find(sqlSetbackFailures, []any{s.Ticket, s.Token}, &failures)
	if err != nil {
		return "", err
	}
	if !found {
		return OutcomeLost, nil
	}
	tryAgain := !way.park && failures < p.Tries-1
	sentence := "the file refuses a write for this ticket; mend the cause, then retry it: "
	if tryAgain {
		sentence = "the file refuses a write for this ticket: "
	}
	why := NewReason(sentence+s.Cause.Error(), CauseWriteRefused, "error", s.Cause.Error())
	if way.inStory && s.Token != "" {
		if err := tx.noteAttempt(s.Ticket, s.Token, "failed", why); err != nil {
			return "", err
		}
	}
	seq, err := tx.sql.Seq() // also for a pause, so that followers notice
	if err != nil {
		return "", err
	}
	if !tryAgain {
		return OutcomeReview, tx.change(1, sqlSetAside, why.after(s.Ticket, seq)...)
	}
	pause := p.pause(failures)
	tx.sql.OnCommit(func() { tx.db.wakeAfter(pause) })
	return OutcomeRetried, tx.change(1, sqlSetBack, why.after(s.Ticket, tx.now+pause.Milliseconds())...)
}

// change runs a statement that must change so many rows.
func (tx *Tx) change(rows int, text string, args ...any) error {
	n, err := tx.sql.Exec(text, args...)
	if err != nil {
		return err
	}
	if n < int64(rows) {
		return ErrIgnored
	}
	return nil
}
