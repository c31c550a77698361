package views

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/schema/health"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/trend"
)

// Condition is something that a person should hear of, while it lasts. Its detail holds counts and names of
// targets and nothing of an order.
type Condition struct {
	Cause  string // "dead letters", "review", "target refund paused", "target refund offline"
	Detail string

	subjects string // the effects or workflows that have it, one a line; a slice would make the type incomparable
}

// Conditions is the alerts' view of Problems.
func (tx *Tx) Conditions() ([]Condition, error) {
	troubles, err := tx.Problems()
	var all []Condition
	for _, t := range troubles.AtLeast(health.Warning) {
		names, _ := t.Args["Subjects"].([]string)
		names = slices.Compact(slices.Sorted(slices.Values(names)))
		subjects := strings.ToValidUTF8(strings.Join(names, "\n"), "?") // or else JSON would store other names
		all = append(all, Condition{Cause: t.Cause(), Detail: t.String(), subjects: subjects})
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
	changes, err := tx.catchUpChanges()
	if err != nil {
		return 0, err
	}
	for _, change := range changes {
		at(&change, 0)
	}
	spikes, err := trend.In(tx.outboxTx).Spikes()
	if err != nil {
		return 0, err
	}
	for _, spike := range spikes {
		at(new(spike.Number("At")), trend.SpikeLapsesAfter)
		at(new(spike.Number("At")), trend.NeverSucceededLapsesAfter)
	}
	targets, err := tx.Targets()
	for _, t := range targets {
		at(t.PausedAt, outbox.LongUnreachable)
		at(t.OfflineSince, outbox.LongUnreachable)
		at(&t.HoldUntil, time.Minute)
		if t.State(tx.Now()) == outbox.TargetHeld {
			at(&t.ProbeAt, time.Minute)
		}
	}
	return in, err
}

// Alert is a condition that a person was told of.
type Alert struct {
	Cause  string
	Since  int64 // Unix milliseconds
	ToldAt int64 // 0 before the first message
	Times  int64 // how often; a change of the condition sets it back to 1
	Detail string

	subjects *alertSubjects // nil if its condition has none
}

// DigestEvery is the pause before the first reminder of a lasting condition, and the least before any other.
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
	hasNewSubject := a.subjects != nil && len(a.subjects.Untold) > 0
	sinceTold := time.Duration(now-a.ToldAt) * time.Millisecond
	switch {
	case !hasNewSubject:
		return RemindAfter(a.Times) - sinceTold
	case a.subjects.Onsets < immediateOnsets:
		return 0
	}
	return onsetPause - sinceTold
}

const sqlAlerts = `SELECT cause, since, told_at, times, detail, subjects FROM alerts ORDER BY cause`

// Alerts lists the alerts that are not over.
func (tx *Tx) Alerts() ([]Alert, error) {
	return db.Collect(tx.sql, sqlAlerts, nil, scanAlert)
}

func scanAlert(scan func(...any) error, a *Alert) error {
	var subjects string
	err := scan(&a.Cause, &a.Since, &a.ToldAt, &a.Times, &a.Detail, &subjects)
	_ = json.Unmarshal([]byte(subjects), &a.subjects) // it stays nil without any
	return err
}

const (
	sqlRaise = `INSERT INTO alerts (cause, since, told_at, times, detail, subjects) VALUES ($1, $2, $3, $4, $5, $6)
	ON CONFLICT (cause) DO UPDATE SET told_at = excluded.told_at, times = excluded.times, detail = excluded.detail, subjects = excluded.subjects`
	sqlAlert = `SELECT cause, since, told_at, times, detail, subjects FROM alerts WHERE cause = $1`
	// By outbox_aside.
	sqlLastParked = `SELECT coalesce(max(ended_seq), 0) FROM outbox WHERE status = $1` + outbox.AndAside
)

// RaiseAlert notes a condition that lasts, and reports whether it is this process's turn to tell it: at its onset, at
// that of each further effect or workflow, and after RemindAfter. A change begins the reminders anew. Of several processes
// on one file one gets the turn.
func (tx *Tx) RaiseAlert(c Condition) (Alert, bool, error) {
	if status := map[string]string{"review": outbox.StatusReview, "dead letters": outbox.StatusDead}[c.Cause]; status != "" {
		var seq int64 // a ticket that takes the place of another leaves the count as it is
		if _, err := tx.sql.Find(sqlLastParked, []any{status}, &seq); err != nil {
			return Alert{}, false, err
		}
		c.Detail += fmt.Sprintf(" (up to change %d)", seq)
	}
	before, isOpen, err := db.First(tx.sql, sqlAlert, []any{c.Cause}, scanAlert)
	if err != nil {
		return Alert{}, false, err
	}
	if !isOpen {
		before = Alert{Cause: c.Cause, Since: tx.Now()}
	}
	a := before
	a.Detail = c.Detail
	a.subjects = before.subjectsAfter(c)
	if a.Detail != before.Detail {
		a.Times = min(a.Times, 1)
	}
	isDue := a.DueIn(tx.Now()) <= 0
	if isDue {
		a.markTold(tx.Now())
	} else if a.Detail == before.Detail && a.storedSubjects() == before.storedSubjects() {
		return a, false, nil // an idle server writes nothing
	}
	_, err = tx.sql.Exec(sqlRaise, a.Cause, a.Since, a.ToldAt, a.Times, a.Detail, a.storedSubjects())
	return a, isDue && err == nil, err
}

func (a *Alert) markTold(now int64) {
	if a.subjects != nil {
		a.subjects.markTold(time.Duration(now-a.ToldAt) * time.Millisecond)
	}
	a.ToldAt = now
	a.Times++
}

// UntellAlert gives the turn back: the telling failed and is due again.
func (tx *Tx) UntellAlert(cause string) error {
	_, err := tx.sql.Exec(`UPDATE alerts SET told_at = 0, times = max(0, times - 1) WHERE cause = $1`, cause)
	return err
}

const sqlRestoreAlert = `INSERT INTO alerts (cause, since, told_at, times, detail, subjects) VALUES ($1, $2, $3, $4, $5, $6)
	ON CONFLICT (cause) DO NOTHING`

// RestoreAlert puts back one that EndAlert removed: that it is over could not be told, and is due again.
func (tx *Tx) RestoreAlert(a Alert) error {
	_, err := tx.sql.Exec(sqlRestoreAlert, a.Cause, a.Since, a.ToldAt, a.Times, a.Detail, a.storedSubjects())
	return err
}

// EndAlert removes an alert that is over. False means that another process did, and tells the person.
func (tx *Tx) EndAlert(cause string) (bool, error) {
	n, err := tx.sql.Exec(`DELETE FROM alerts WHERE cause = $1`, cause)
	return n > 0, err
}
