package upkeep

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/views"
)

// pager is whom the alerts of the tests are told.
type pager struct {
	mu   sync.Mutex
	got  []string // "STATE CAUSE"
	text []string
	err  error

	tries []time.Time
}

func (p *pager) tell(_ context.Context, n Notice) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.tries = append(p.tries, time.Now())
	if p.err != nil {
		return p.err
	}
	p.got = append(p.got, n.State+" "+n.Cause)
	p.text = append(p.text, n.Text())
	return nil
}

func (p *pager) take() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	got := strings.Join(p.got, ", ")
	p.got = nil
	return got
}

func watchFor(t *testing.T, db *store.DB, p *pager, stalled *atomic.Bool) (stop func()) {
	t.Helper()
	a := &Alerts{DB: db, Tell: p.tell, Log: slog.New(slog.DiscardHandler), Watch: func() []views.Condition {
		if stalled == nil || !stalled.Load() {
			return nil
		}
		return []views.Condition{{Cause: "relay stalled", Detail: "it does not come round"}}
	}}
	ctx, cancel := context.WithCancel(t.Context())
	var run sync.WaitGroup
	run.Go(func() { a.Run(ctx) })
	return func() { cancel(); run.Wait() }
}

// 3,000 failures make one alert, reminders after one and three hours while they last, and one word when they are over.
func TestOneAlertForManyFailures(t *testing.T) {
	testrun.Slow(t, "many failures")
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		db, p := openRemote(t, "test"), &pager{}
		put(t, db, 3000)
		defer watchFor(t, db, p, nil)()
		defer watchFor(t, db, p, nil)() // a second process on the same file
		time.Sleep(time.Minute)
		if got := p.take(); got != "" {
			t.Errorf("before anything: %s", got)
		}
		outside(t, db, `UPDATE outbox SET status = 'dead', processed_at = 1, detail = 'secret-card-4111'`)
		time.Sleep(30 * time.Minute)
		if got := p.take(); got != "onset dead letters" {
			t.Errorf("at the onset: %s", got)
		}
		time.Sleep(3 * time.Hour)
		if got := p.take(); got != "lasts dead letters, lasts dead letters" {
			t.Errorf("while it lasts: %s", got)
		}
		outside(t, db, `UPDATE outbox SET status = 'discarded' WHERE status = 'dead'`)
		time.Sleep(time.Minute)
		if got := p.take(); got != "over dead letters" {
			t.Errorf("at its end: %s", got)
		}
		for _, text := range p.text {
			if strings.Contains(text, "4111") || strings.Contains(text, "O-") {
				t.Errorf("an alert says too much: %s", text)
			}
		}
	})
}

func TestAlertCauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, p := openRemote(t, "test"), &pager{}
		var stalled atomic.Bool
		put(t, db, 2)
		defer watchFor(t, db, p, &stalled)()
		act := func(fn func(*outbox.Tx) error) {
			t.Helper()
			if err := db.Update(t.Context(), fn); err != nil {
				t.Fatal(err)
			}
		}
		step := func(wait time.Duration, want string) {
			t.Helper()
			time.Sleep(wait)
			if got := p.take(); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		outside(t, db, `UPDATE outbox SET status = 'review' WHERE id = 1`)
		step(time.Minute, "onset review")
		act(func(tx *outbox.Tx) error {
			return outboxtest.Deny(tx, "test", "401: no such card 4111", "token")
		})
		step(time.Minute, "onset target test paused")
		act(func(tx *outbox.Tx) error { return tx.ResumeTarget("test", "me") })
		step(time.Minute, "over target test paused")
		act(func(tx *outbox.Tx) error { return tx.PauseTarget("test", "me", "stocktaking") })
		step(14*time.Minute, "")
		step(2*time.Minute, "onset target test paused")
		act(func(tx *outbox.Tx) error { return tx.ResumeTarget("test", "me") })
		step(time.Minute, "over target test paused")
		act(func(tx *outbox.Tx) error { return tx.Offline("test", true) })
		step(14*time.Minute, "")
		step(2*time.Minute, "onset target test offline")
		act(func(tx *outbox.Tx) error { return tx.Offline("test", false) })
		step(time.Minute, "over target test offline")
		stalled.Store(true)
		step(time.Minute, "onset relay stalled")
		stalled.Store(false)
		step(time.Minute, "over relay stalled")
		for _, text := range p.text {
			if strings.Contains(text, "4111") || strings.Contains(text, "stocktaking") {
				t.Errorf("an alert repeats what a target or an operator said: %s", text)
			}
		}
	})
}

// An alert that could not be delivered is sent again, still as an onset.
func TestAlertIsToldUntilItIsHeard(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		db, p := openRemote(t, "test"), &pager{err: errors.New("no route")}
		put(t, db, 1)
		outside(t, db, `UPDATE outbox SET status = 'review' WHERE id = 1`)
		defer watchFor(t, db, p, nil)()
		time.Sleep(3 * time.Hour)
		p.mu.Lock()
		p.err = nil
		p.mu.Unlock()
		time.Sleep(slowestTry + time.Second)
		if got := p.take(); got != "onset review" {
			t.Errorf("got %q", got)
		}
		p.mu.Lock()
		p.err = errors.New("no route again")
		p.mu.Unlock()
		outside(t, db, `UPDATE outbox SET status = 'pending' WHERE id = 1`)
		time.Sleep(3 * time.Hour)
		p.mu.Lock()
		p.err = nil
		p.mu.Unlock()
		time.Sleep(slowestTry + time.Second)
		if got := p.take(); got != "over review" {
			t.Errorf("at its end: %q", got)
		}
	})
}

// The pauses between the tries of an undelivered alert grow to ten minutes. They are short again after a message has got
// through, and after a problem has ended untold.
func TestUndeliveredAlertsSlowDown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		db, p := openRemote(t, "test"), &pager{}
		put(t, db, 1)
		defer watchFor(t, db, p, nil)()
		during := func(d time.Duration, status string, err error) (pauses []time.Duration) {
			p.mu.Lock()
			p.err, p.tries = err, nil
			p.mu.Unlock()
			outside(t, db, `UPDATE outbox SET status = '`+status+`'`)
			time.Sleep(d)
			p.mu.Lock()
			defer p.mu.Unlock()
			for i := 1; i < len(p.tries); i++ {
				pauses = append(pauses, p.tries[i].Sub(p.tries[i-1]).Round(time.Second))
			}
			return pauses
		}
		outage := func(when, status string) {
			t.Helper()
			pauses := during(90*time.Minute, status, errors.New("no route"))
			if len(pauses) < 2 || pauses[0] != 15*time.Second || !slices.IsSorted(pauses) || slices.Max(pauses) != 10*time.Minute {
				t.Errorf("%s the pauses are %v", when, pauses)
			}
		}
		outage("at first", "review")
		during(30*time.Minute, "pending", nil)
		outage("after a trouble that ended untold", "review")
		during(11*time.Minute, "review", nil)
		outage("after a message that got through", "pending")
	})
}

// A full disk and a file that can't be read are told without the file.
func TestAlertsWithoutTheFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		database, p := openRemote(t, "test"), &pager{}
		a := &Alerts{DB: database, Tell: p.tell, Log: slog.New(slog.DiscardHandler), Every: time.Minute}
		a.withoutFile(t.Context(), nil)
		for range 90 {
			a.withoutFile(t.Context(), db.ErrFull)
			time.Sleep(time.Minute)
		}
		if got := p.take(); got != "onset disk full, lasts disk full" {
			t.Errorf("full: %s", got)
		}
		a.withoutFile(t.Context(), errors.New("disk I/O error"))
		if got := p.take(); got != "onset database unavailable, over disk full" && got != "over disk full, onset database unavailable" {
			t.Errorf("unreadable: %s", got)
		}
		a.withoutFile(t.Context(), nil)
		if got := p.take(); got != "over database unavailable" {
			t.Errorf("over: %s", got)
		}
	})
}

// Reminders grow rarer, up to one a day. A change is told within the hour, also one that leaves the count as it is.
func TestRemindersGrowRarer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		boot := func() (string, int64) { return "this boot", time.Now().UnixMilli() }
		db, err := storetest.Open(t, storetest.Path(t), db.Options{Now: time.Now, Boot: boot, Synchronous: "OFF", Idle: 1000 * time.Hour})
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		put(t, db, 2)
		var stalled atomic.Bool
		p := &pager{}
		defer watchFor(t, db, p, &stalled)()
		change := func(text string) {
			outside(t, db, text)
			db.Jobs().OthersChanged()
		}
		want := func(within time.Duration, reviews, stalls int) {
			t.Helper()
			time.Sleep(within)
			if got := p.take(); strings.Count(got, "review") != reviews || strings.Count(got, "stalled") != stalls {
				t.Errorf("within %v: %q, want %d of the review and %d of the relay", within, got, reviews, stalls)
			}
		}
		change(`UPDATE outbox SET status = 'review', ended_seq = 1 WHERE id = 1`)
		stalled.Store(true)
		db.Jobs().Changed()
		want(time.Minute, 1, 1)
		for _, hours := range []time.Duration{1, 2, 4, 8, 16, 24, 24} {
			want(hours*time.Hour-2*time.Minute, 0, 0)
			want(2*time.Minute, 1, 1)
		}
		change(`UPDATE outbox SET status = CASE id WHEN 1 THEN 'discarded' ELSE 'review' END, processed_at = CASE id WHEN 1 THEN 1 END, ended_seq = 2`)
		want(time.Hour, 1, 0)
	})
}
