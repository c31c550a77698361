package upkeep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"comanda/schema/health"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/views"
	"comanda/store/wake"
)

// Notice is one alert message. It holds no payloads, no ids and no secrets.
type Notice struct {
	Cause  string    // "dead letters"
	State  string    // "onset", "lasts" or "over"
	Since  time.Time // of the cause
	Detail string
}

// Text is the notice in one line.
func (n Notice) Text() string {
	switch n.State {
	case "over":
		return fmt.Sprintf("comanda: over: %s", n.Cause)
	case "lasts":
		return fmt.Sprintf("comanda: still %s: %s (since %s)", n.Cause, n.Detail, n.Since.UTC().Format("2006-01-02 15:04 UTC"))
	}
	return fmt.Sprintf("comanda: %s: %s", n.Cause, n.Detail)
}

// Alerts notifies a person of each condition that needs one: at its onset, ever more rarely while it lasts
// (views.RemindAfter), and at its end. Sent alerts are recorded in the file. Faults of the file itself and
// the watchdog's findings are tracked in memory.
type Alerts struct {
	DB    *store.DB
	Tell  func(context.Context, Notice) error
	Watch func() []views.Condition // conditions that are known without the file; may be nil
	Log   *slog.Logger
	Every time.Duration // from a change to its check, and between the first tries; 0 means 15 s

	file        inMemory
	undelivered atomic.Pointer[failedTries] // nil after an alert has got through
}

// failedTries is a run of alerts of which none got through.
type failedTries struct{ first, last time.Time }

// failingSince is the beginning of the present run of failed tries, or now. A run also ends when its problems end untold.
func (a *Alerts) failingSince() time.Time {
	if f := a.undelivered.Load(); f != nil && time.Since(f.last) < 2*slowestTry {
		return f.first
	}
	return time.Now()
}

// Run checks and notifies until ctx ends.
func (a *Alerts) Run(ctx context.Context) {
	if a.Every == 0 {
		a.Every = 15 * time.Second
	}
	var seen inMemory
	var both sync.WaitGroup
	jobs := a.DB.Jobs()
	onPanic := func(err error) { a.Log.Error("alerts begin again", "error", err) }
	both.Go(func() { // a job of its own, since a stuck file blocks the other
		jobs.Run(ctx, wake.Job{Own: min(a.Every, checkAfter), AtClockChecks: true, Recover: onPanic, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
			now := map[string]string{}
			if a.Watch != nil {
				for _, c := range a.Watch() {
					now[c.Cause] = c.Detail
				}
			}
			return a.next(seen.tell(ctx, a, now))
		}})
	})
	jobs.Run(ctx, wake.Job{Own: a.Every, Others: a.Every, Recover: onPanic, Do: a.check})
	both.Wait()
}

// nothingDue is the time until the next message where none is in sight.
const nothingDue = time.Duration(math.MaxInt64)

// slowestTry is the longest pause after an alert that was not delivered. Each try costs two commits, and the internet may
// be gone for days.
const slowestTry = 10 * time.Minute

// next sleeps until a message is due. One that is due now has just failed, and is tried again after a pause that grows.
func (a *Alerts) next(in time.Duration) wake.Next {
	if in > 0 {
		return wake.In(in)
	}
	return wake.Pause(max(a.Every, min(time.Since(a.failingSince())/4, slowestTry)))
}

func (a *Alerts) check(ctx context.Context, _ wake.Cause) wake.Next {
	conditions, known, in, err := a.read(ctx)
	if err == nil {
		err = a.writes(ctx)
	}
	a.withoutFile(ctx, errors.Join(err, a.DB.Room()))
	if err != nil {
		return a.next(0)
	}
	for _, c := range conditions {
		in = min(in, a.raise(ctx, c))
	}
	for _, k := range known {
		if !slices.ContainsFunc(conditions, func(c views.Condition) bool { return c.Cause == k.Cause }) && !a.over(ctx, k) {
			in = 0
		}
	}
	if len(a.file.known) > 0 { // no commit tells that a full disk has room again
		in = min(in, a.Every)
	}
	return a.next(in)
}

// writes reports whether the file takes commits. After a failed commit it tries a small one: an idle process would make
// no other, and a brief lock needs no alert.
func (a *Alerts) writes(ctx context.Context) error {
	if a.DB.LastCommit() == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, a.Every)
	defer cancel()
	return a.DB.Update(ctx, (*outbox.Tx).Touch)
}

// read returns the conditions, the alerts that are not over, and the time until the clock alone may change a condition.
func (a *Alerts) read(ctx context.Context) (all []views.Condition, known []views.Alert, in time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, a.Every)
	defer cancel()
	err = a.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		if all, err = views.In(tx).Conditions(); err != nil {
			return err
		}
		if known, err = views.In(tx).Alerts(); err != nil {
			return err
		}
		in, err = views.In(tx).ConditionsChangeIn()
		return err
	})
	return all, known, cmp.Or(in, nothingDue), err
}

// raise sends the alert of a condition if one is due, and returns the time until the next; 0 after a failure.
func (a *Alerts) raise(ctx context.Context, c views.Condition) (in time.Duration) {
	var alert views.Alert
	var due bool
	err := a.DB.Update(ctx, func(tx *outbox.Tx) (err error) {
		alert, due, err = views.In(tx).RaiseAlert(c)
		in = alert.DueIn(tx.Now())
		return err
	})
	if err != nil {
		return 0 // the next check reports a file that can't be written
	}
	n := Notice{Cause: c.Cause, State: "onset", Since: time.UnixMilli(alert.Since), Detail: c.Detail}
	switch {
	case len(alert.NewSubjects()) > 0:
		n.Detail += "; new for " + shortList(alert.NewSubjects())
	case alert.Times > 1:
		n.State = "lasts"
	}
	if due && !a.tell(ctx, n) {
		_ = a.DB.Update(context.WithoutCancel(ctx), func(tx *outbox.Tx) error { return views.In(tx).UntellAlert(c.Cause) })
		return 0
	}
	return in
}

// shortList joins the first few names, so that an alert stays one line.
func shortList(names []string) string {
	const most = 5
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

// over ends an alert, and returns false if that must be tried again.
func (a *Alerts) over(ctx context.Context, k views.Alert) bool {
	var ours bool
	err := a.DB.Update(ctx, func(tx *outbox.Tx) (err error) {
		ours, err = views.In(tx).EndAlert(k.Cause)
		return err
	})
	if err != nil {
		return false
	}
	if !ours || k.Times == 0 { // another process tells of its end, or its onset was never sent
		return true
	}
	if a.tell(ctx, Notice{Cause: k.Cause, State: "over", Since: time.UnixMilli(k.Since)}) {
		return true
	}
	_ = a.DB.Update(context.WithoutCancel(ctx), func(tx *outbox.Tx) error { return views.In(tx).RestoreAlert(k) })
	return false
}

// withoutFile alerts about err, a fault of the file, without using the file. nil ends such alerts.
func (a *Alerts) withoutFile(ctx context.Context, err error) {
	now := map[string]string{}
	for _, t := range problemsOfError(err, ctx.Err() != nil) {
		now[t.Cause()] = t.String()
	}
	a.file.tell(ctx, a, now)
}

// problemsOfError says what a failed use of the database means. Being stopped is not failing.
func problemsOfError(err error, stopping bool) health.List {
	if errors.Is(err, db.ErrFull) {
		return health.List{health.New(health.NoRoomForOrders, "")}
	}
	if stopping {
		return nil
	}
	if db.FromServer(err) {
		return health.List{health.New(health.DatabaseUnavailable, "")}
	}
	if err == nil || errors.Is(err, db.ErrClosed) {
		return nil
	}
	return health.List{health.New(health.FileUnavailable, "")}
}

// inMemory tracks sent alerts in memory.
type inMemory struct {
	known map[string]*memo // by cause
}

// memo is a views.Alert in memory.
type memo struct {
	Notice
	told  time.Time
	times int64
}

// tell sends the alerts that are due for the current causes, and the end of each cause that is gone. It returns the time
// until the next message; 0 or less after a failure.
func (m *inMemory) tell(ctx context.Context, a *Alerts, now map[string]string) (in time.Duration) {
	in = nothingDue
	if m.known == nil {
		m.known = map[string]*memo{}
	}
	for cause, detail := range now {
		n := m.known[cause]
		if n == nil {
			n = &memo{Notice: Notice{Cause: cause, State: "onset", Since: a.DB.Now()}}
			m.known[cause] = n
		}
		if n.Detail != detail {
			n.Detail, n.times = detail, min(n.times, 1)
		}
		if n.dueIn() <= 0 && a.tell(ctx, n.Notice) {
			n.State, n.told, n.times = "lasts", time.Now(), n.times+1
		}
		in = min(in, n.dueIn())
	}
	for cause, n := range m.known {
		switch _, lasts := now[cause]; {
		case lasts:
		case n.times == 0 || a.tell(ctx, Notice{Cause: cause, State: "over", Since: n.Since}):
			delete(m.known, cause)
		default:
			in = 0
		}
	}
	return in
}

func (n *memo) dueIn() time.Duration {
	if n.times == 0 {
		return 0
	}
	return views.RemindAfter(n.times) - time.Since(n.told)
}

func (a *Alerts) tell(ctx context.Context, n Notice) bool {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	err := a.Tell(ctx, n)
	if err == nil {
		a.undelivered.Store(nil)
	} else {
		a.undelivered.Store(&failedTries{a.failingSince(), time.Now()})
		a.Log.Warn("alert not delivered; it is tried again", "cause", n.Cause, "error", err)
	}
	return err == nil
}
