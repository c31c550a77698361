package relay

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	_ "time/tzdata" // whatever zones the machine knows

	"comanda/relay/internal/relaytest"
	"comanda/schema/schedule"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// twoClocks are a wall clock, which can be set, and the uptime.
type twoClocks struct {
	wall time.Time
	up   time.Duration
}

// pass advances both clocks in the alarm's own steps and counts its ticks.
func (c *twoClocks) pass(a *alarm, d time.Duration) (ticks int) {
	for end := c.up + d; c.up < end; {
		step := min(a.in(c.wall, c.up), wake.ClockCheckEvery, end-c.up)
		c.up += step
		c.wall = c.wall.Add(step)
		if a.due(c.wall, c.up) {
			ticks++
		}
	}
	return ticks
}

func newAlarm(t *testing.T, spec string, c *twoClocks) *alarm {
	t.Helper()
	ticks, err := schedule.Parse(spec)
	if err != nil {
		t.Fatal(err)
	}
	a := &alarm{schedule: ticks}
	a.set(c.wall, c.wall, c.up)
	return a
}

// Whatever is done to the wall clock, a schedule neither stalls nor storms: at most one tick more at the step.
func TestScheduleOutlivesSteps(t *testing.T) {
	const year = 365 * 24 * time.Hour
	start := time.Date(2027, 6, 1, 12, 0, 30, 0, time.UTC)
	for _, spec := range []string{"@every 10s", "@every 1h", "*/5 * * * *", "30 2 * * *", "@hourly"} {
		for name, from := range map[string]time.Time{"1970": time.Unix(30, 0).UTC(), "2027": start} {
			for _, step := range []time.Duration{start.Sub(from), year, -year, 2 * time.Hour, -2 * time.Hour, -time.Minute} {
				c := &twoClocks{wall: from}
				a := newAlarm(t, spec, c)
				period := a.schedule.Next(a.next).Sub(a.next)
				c.pass(a, period+period/2)
				c.wall = c.wall.Add(step)
				if n := c.pass(a, time.Millisecond); n > 1 {
					t.Errorf("%s from %s, set by %v: %d ticks at once", spec, name, step, n)
				}
				if n := c.pass(a, 10*period); n < 9 || n > 11 {
					t.Errorf("%s from %s, set by %v: %d ticks in ten periods", spec, name, step, n)
				}
			}
		}
	}
}

// Ticks that are missed during a suspend give one tick right after it.
func TestScheduleAfterSleep(t *testing.T) {
	for _, spec := range []string{"@every 1h", "@every 10s", "0 * * * *", "30 2 * * *"} {
		c := &twoClocks{wall: time.Date(2027, 6, 1, 12, 20, 0, 0, time.UTC)}
		a := newAlarm(t, spec, c)
		if !a.due(c.wall.Add(20*time.Hour), 20*time.Hour) {
			t.Errorf("%s: no tick after the machine woke", spec)
		}
	}
	c := &twoClocks{wall: time.Date(2027, 6, 1, 12, 20, 0, 0, time.UTC)}
	a := newAlarm(t, "@every 1h", c)
	c.wall, c.up = c.wall.Add(20*time.Hour), c.up+20*time.Hour
	if n := c.pass(a, time.Minute); n != 1 {
		t.Errorf("%d ticks for twenty that were slept through, want 1", n)
	}
}

// A clock that goes slow does not bring the same night twice, nor one that is set back in it.
func TestNightOnce(t *testing.T) {
	loc, err := time.LoadLocation("America/New_York")
	if err != nil {
		t.Fatal(err)
	}
	c := &twoClocks{wall: time.Date(2027, 3, 10, 12, 0, 0, 0, loc)}
	a := &alarm{schedule: schedule.Daily(2, 30, loc)}
	a.set(c.wall, c.wall, c.up)
	runs := 0
	for day := range 30 {
		runs += c.pass(a, 24*time.Hour)
		c.wall = c.wall.Add(-time.Duration(day) * time.Second)
	}
	if runs != 30 {
		t.Errorf("%d runs in 30 days", runs)
	}
	c.pass(a, a.next.Sub(c.wall)+time.Second)
	c.wall = c.wall.Add(-2 * time.Hour)
	if n := c.pass(a, 20*time.Hour); n != 0 {
		t.Errorf("the night that was over came again %d times when the clock was set back", n)
	}
}

// The loop's own ticks, on Go's timers: as many as the schedule has, each one transaction on an empty outbox.
func TestLoopTicks(t *testing.T) {
	for spec, want := range map[string]int{"@every 10s": 360, "@every 1h": 1, "*/15 * * * *": 4} {
		synctest.Test(t, func(t *testing.T) {
			ticks, err := schedule.Parse(spec)
			if err != nil {
				t.Fatal(err)
			}
			db := openStill(t, db.Options{})
			defer NewLoop(newRunner(t, db, nil), ticks).Start(until(t, time.Hour+time.Second), time.Second)()
			synctest.Wait()
			passes, last, syncs := 0, lastPass(t, db), db.Commits()
			for range 360 {
				time.Sleep(10 * time.Second)
				synctest.Wait()
				if now := lastPass(t, db); now != last {
					passes, last = passes+1, now
				}
			}
			if syncs, most := db.Commits()-syncs, pgtest.Either[int64](6, 120); passes != want || syncs > most {
				t.Errorf("%s: %d passes and %d syncs an hour, want %d and at most %d", spec, passes, syncs, want, most)
			}
		})
	}
}

// A tick that the machine has slept through comes soon after it wakes.
func TestLoopTicksAfterSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var slept atomic.Int64
		now := func() time.Time { return time.Now().Add(time.Duration(slept.Load())) }
		db := openStill(t, db.Options{Now: now, Boot: func() (string, int64) { return "boot", now().UnixMilli() }})
		_, stop := startLoop(t, newRunner(t, db, nil))
		defer stop()
		time.Sleep(time.Minute)
		relaytest.Outside(t, db, `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('O-9', 'test', '{}', 'test:O-9')`)
		slept.Store(int64(20 * time.Hour))
		time.Sleep(wake.ClockCheckEvery + time.Second)
		if c := relaytest.Counts(t, db); c.Done != 1 {
			t.Errorf("%+v after the machine woke, want the ticket done", c)
		}
	})
}

// openStill opens a file on the clocks of a bubble.
func openStill(t *testing.T, opt db.Options) *store.DB {
	t.Helper()
	opt.Synchronous = "OFF"
	if opt.Boot == nil {
		opt.Now, opt.Boot = time.Now, relaytest.FakeBoot
	}
	return storetest.New(t, opt)
}

func until(t *testing.T, d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

func lastPass(t *testing.T, db *store.DB) (at int64) {
	t.Helper()
	err := db.View(t.Context(), func(tx *outbox.Tx) error {
		relays, err := tx.Relays()
		for _, r := range relays {
			at = r.LastPassAt
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return at
}
