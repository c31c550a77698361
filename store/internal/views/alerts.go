package views

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/schema/book"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
	"comanda/store/internal/shop"
)

// Condition is something that a person should hear of, while it lasts. Its detail holds counts and names of
// targets and nothing of an order.
type Condition struct {
	Cause  string // "dead letters", "review", "target refund paused", "target refund offline"
	Detail string
}

// Conditions reads the troubles that a person should hear of. A target that an answer has paused is among them at once,
// since nothing goes out until a person acts.
func (tx *Tx) Conditions() ([]Condition, error) {
	var all []Condition
	var counts Counts
	if err := tx.count(&counts, []string{sqlCountsRest}); err != nil {
		return nil, err
	}
	if counts.Dead > 0 {
		all = append(all, Condition{"dead letters", fmt.Sprintf("%d dead, rejected for good", counts.Dead)})
	}
	if counts.Review > 0 {
		all = append(all, Condition{"review", fmt.Sprintf("%d in review, failed or in doubt, for a person to decide", counts.Review)})
	}
	late, err := tx.countTooLate()
	if err != nil {
		return nil, err
	}
	if late > 0 {
		all = append(all, Condition{"happened after all", fmt.Sprintf("%d dead or discarded and yet carried out", late)})
	}
	if all, err = tx.sourceConditions(all); err != nil {
		return nil, err
	}
	targets, err := tx.Targets()
	for _, t := range targets {
		switch long := outbox.LongUnreachable.Milliseconds(); {
		case t.Paused != nil && (*t.Paused == "answer" || outbox.Since(tx.outboxTx, *t.PausedAt) > long):
			all = append(all, Condition{"target " + t.Name + " paused", pausedBy[*t.Paused]})
		case t.OfflineSince != nil && outbox.Since(tx.outboxTx, *t.OfflineSince) > long:
			all = append(all, Condition{"target " + t.Name + " offline", "not reached for a while; tickets wait and nothing is lost"})
		case t.HeldLong(tx.Now()):
			all = append(all, Condition{"target " + t.Name + " held", "it asks for a long wait; `comanda targets resume " + t.Name + "` ends it"})
		}
	}
	return all, err
}

// ConditionsChangeIn is the time until Conditions may change by the clock alone; 0 if that is not in sight.
func (tx *Tx) ConditionsChangeIn() (in time.Duration, err error) {
	at := func(since *int64, after time.Duration) {
		if since == nil {
			return
		}
		if left := time.Duration(*since+1-tx.Now())*time.Millisecond + after; left > 0 && (in == 0 || left < in) {
			in = left
		}
	}
	targets, err := tx.Targets()
	for _, t := range targets {
		at(t.PausedAt, outbox.LongUnreachable)
		at(t.OfflineSince, outbox.LongUnreachable)
		at(&t.HoldUntil, time.Minute)
	}
	return in, err
}

// quietCauses are those for which orders wait for a person without urgency.
var quietCauses = []string{"trial", "before go-live"}

// sourceConditions adds the troubles of shops' own systems.
func (tx *Tx) sourceConditions(all []Condition) ([]Condition, error) {
	aside, err := tx.AsideCount()
	if err != nil {
		return nil, err
	}
	if aside > 0 {
		all = append(all, Condition{"deliveries set aside", fmt.Sprintf("%d messages can't be used as they are", aside)})
	}
	refused, err := tx.RefusedCount()
	if err != nil {
		return nil, err
	}
	if refused > 0 {
		large, err := tx.RefusedTooLarge()
		if err != nil {
			return nil, err
		}
		says := fmt.Sprintf("%d refused and not sent again correctly; the console says why", refused)
		all = append(all, Condition{"orders refused", strings.Join(append([]string{says}, large...), "; ")})
	}
	notices, err := tx.NoticeCount()
	if err != nil {
		return nil, err
	}
	topics, err := tx.QuestionCounts()
	if err != nil {
		return nil, err
	}
	var asked int64
	for topic, n := range topics {
		if topic != book.AskStopped {
			asked += n
		}
	}
	if notices > asked {
		all = append(all, Condition{"cancelled after a decision", fmt.Sprintf("%d orders were taken back at the shop after they were decided", notices-asked)})
	}
	if asked > 0 {
		says := fmt.Sprintf("%d orders have a question that only a person can answer", asked)
		if topics[book.AskTwice] > 0 {
			says += fmt.Sprintf("; in %d the customer was paid twice", topics[book.AskTwice])
		}
		if topics[shop.MaybeTwice] > 0 {
			says += fmt.Sprintf("; in %d the customer may have been paid twice", topics[shop.MaybeTwice])
		}
		all = append(all, Condition{"questions about money", says})
	}
	held, err := tx.HeldCauses()
	n := int64(0)
	for _, h := range held {
		if !slices.Contains(quietCauses, h.Cause) {
			n += h.N
		}
	}
	if n > 0 {
		all = append(all, Condition{"orders wait for a person", fmt.Sprintf("%d orders wait for a person's decision", n)})
	}
	return all, err
}

// pausedBy tells who paused a target. Why is left out: it is the target's own words, or an operator's, and may
// hold anything.
var pausedBy = map[string]string{
	"answer":   "it does not let us in; `comanda targets list` says what it answered",
	"operator": "an operator paused it; `comanda targets list` says why",
}

// Tickets that ended otherwise and whose effect is in the ledger, by outbox_dead and outbox_discarded.
const sqlTooLateCount = `SELECT
	(SELECT count(*) FROM outbox JOIN ledger ON effect_key = idempotency_key WHERE outbox.status = 'dead') +
	(SELECT count(*) FROM outbox JOIN ledger ON effect_key = idempotency_key WHERE outbox.status = 'discarded')`

func (tx *Tx) countTooLate() (n int64, err error) {
	_, err = tx.sql.Find(sqlTooLateCount, nil, &n)
	return n, err
}

// Alert is a condition that a person was told of.
type Alert struct {
	Cause  string
	Since  int64 // Unix milliseconds
	ToldAt int64 // 0 before the first message
	Times  int64 // how often; a change of the condition sets it back to 1
	Detail string
}

// DigestEvery is the pause before the first reminder of a lasting condition, and the least between two messages.
const DigestEvery = time.Hour

// RemindAfter is the pause after a condition was told so many times unchanged. It doubles, up to a day.
func RemindAfter(times int64) time.Duration {
	return min(DigestEvery<<min(max(times-1, 0), 5), 24*time.Hour)
}

// DueIn is the time from now (Unix milliseconds) until the next message; 0 or less if that is due.
func (a Alert) DueIn(now int64) time.Duration {
	if a.ToldAt == 0 || a.ToldAt > now { // or the clock was set back
		return 0
	}
	return RemindAfter(a.Times) - time.Duration(now-a.ToldAt)*time.Millisecond
}

const sqlAlerts = `SELECT cause, since, told_at, times, detail FROM alerts ORDER BY cause`

// Alerts lists the alerts that are not over.
func (tx *Tx) Alerts() ([]Alert, error) {
	return engine.Collect(tx.sql, sqlAlerts, nil, scanAlert)
}

func scanAlert(scan func(...any) error, a *Alert) error {
	return scan(&a.Cause, &a.Since, &a.ToldAt, &a.Times, &a.Detail)
}

const (
	sqlRaise = `INSERT INTO alerts (cause, since, detail) VALUES ($1, $2, $3)
	ON CONFLICT (cause) DO UPDATE SET detail = excluded.detail, times = min(alerts.times, 1) WHERE alerts.detail <> excluded.detail`
	sqlAlert = `SELECT cause, since, told_at, times, detail FROM alerts WHERE cause = $1`
	sqlTell  = `UPDATE alerts SET told_at = $2, times = times + 1 WHERE cause = $1`
	// By outbox_aside.
	sqlLastParked = `SELECT coalesce(max(ended_seq), 0) FROM outbox WHERE status = $1` + outbox.AndAside
)

// RaiseAlert notes a condition that lasts, and reports whether it is this process's turn to tell it: at its onset, then
// after RemindAfter. A change begins the reminders anew. Of several processes on one file one gets the turn.
func (tx *Tx) RaiseAlert(c Condition) (Alert, bool, error) {
	if status := map[string]string{"review": outbox.StatusReview, "dead letters": outbox.StatusDead}[c.Cause]; status != "" {
		var seq int64 // a ticket that takes the place of another leaves the count as it is
		if _, err := tx.sql.Find(sqlLastParked, []any{status}, &seq); err != nil {
			return Alert{}, false, err
		}
		c.Detail += fmt.Sprintf(" (up to change %d)", seq)
	}
	if _, err := tx.sql.Exec(sqlRaise, c.Cause, tx.Now(), c.Detail); err != nil {
		return Alert{}, false, err
	}
	a, _, err := engine.First(tx.sql, sqlAlert, []any{c.Cause}, scanAlert)
	if err != nil || a.DueIn(tx.Now()) > 0 {
		return a, false, err
	}
	a.ToldAt, a.Times = tx.Now(), a.Times+1
	_, err = tx.sql.Exec(sqlTell, c.Cause, tx.Now())
	return a, err == nil, err
}

// UntellAlert gives the turn back: the telling failed and is due again.
func (tx *Tx) UntellAlert(cause string) error {
	_, err := tx.sql.Exec(`UPDATE alerts SET told_at = 0, times = max(0, times - 1) WHERE cause = $1`, cause)
	return err
}

const sqlRestoreAlert = `INSERT INTO alerts (cause, since, told_at, times, detail) VALUES ($1, $2, $3, $4, $5) ON CONFLICT (cause) DO NOTHING`

// RestoreAlert puts back one that EndAlert removed: that it is over could not be told, and is due again.
func (tx *Tx) RestoreAlert(a Alert) error {
	_, err := tx.sql.Exec(sqlRestoreAlert, a.Cause, a.Since, a.ToldAt, a.Times, a.Detail)
	return err
}

// EndAlert removes an alert that is over. False means that another process did, and tells the person.
func (tx *Tx) EndAlert(cause string) (bool, error) {
	n, err := tx.sql.Exec(`DELETE FROM alerts WHERE cause = $1`, cause)
	return n > 0, err
}
