package upkeep

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math"
	"time"

	"github.com/robfig/cron/v3"

	"comanda/schema/translate"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/wake"
)

// Task is one job of the nightly care. Do returns its outcome in a few words; after an error that wraps db.ErrBusy
// it is tried again soon.
type Task struct {
	Name string
	Do   func(ctx context.Context) (outcome string, err error)
}

// FileTasks are the database's own maintenance.
func FileTasks(db *store.DB) (all []Task) {
	for _, chore := range db.MaintenanceTasks() {
		all = append(all, Task(chore))
	}
	return all
}

// Care runs tasks at calendar times. Runs are recorded in the file, so only one of several processes runs a task, a
// restart repeats none, and any number of missed nights is made up for by one run.
type Care struct {
	DB       *store.DB
	Schedule cron.Schedule
	Tasks    []Task
	Log      *slog.Logger
	Now      func() time.Time // nil means the DB's clock
	Every    time.Duration    // the longest time between two checks; 0 sleeps until the next tick
	Settle   time.Duration    // delay of the first check, to keep out of the start's way
	Again    time.Duration    // between tries while the file is busy; 0 means 30 s
	Tries    int              // 0 means 20
}

func (c Care) withDefaults() Care {
	if c.Now == nil {
		c.Now = c.DB.Now
	}
	if c.Again == 0 {
		c.Again = 30 * time.Second
	}
	if c.Tries == 0 {
		c.Tries = 20
	}
	return c
}

// Run runs the tasks as they become due, until ctx ends.
func (c Care) Run(ctx context.Context) {
	c = c.withDefaults()
	c.DB.Jobs().Run(ctx, wake.Job{After: c.Settle, Do: c.check})
}

// beginAgain is the pause after a task could not be reserved.
const beginAgain = 20 * time.Second

// check runs the tasks that are due, and says when the next tick is.
func (c Care) check(ctx context.Context, _ wake.Cause) wake.Next {
	tick, in := c.Schedule.Next(c.Now()), cmp.Or(c.Every, math.MaxInt64)
	for _, t := range c.Tasks {
		checked := false
		if err := wake.Guarded(func() { checked = c.runIfDue(ctx, t) }); err != nil {
			c.Log.Error("task failed", "task", t.Name, "error", err)
		}
		if !checked {
			in = min(in, beginAgain)
		}
	}
	if !tick.IsZero() {
		in = min(in, tick.Sub(c.Now())+time.Millisecond)
	}
	return wake.In(in)
}

// runIfDue runs a task unless a process has run it for the latest tick. It returns false if the file could not tell.
func (c Care) runIfDue(ctx context.Context, t Task) (checked bool) {
	now := c.Now()
	tick := lastTick(c.Schedule, now)
	if tick.IsZero() {
		return true
	}
	mine, err := c.begin(ctx, t.Name, tick, now)
	if hasFailed(ctx, err) {
		c.Log.Warn("task not begun; the next check tries again", "task", t.Name, "error", err)
	}
	if err != nil {
		return false
	}
	if mine {
		c.run(ctx, t, tick)
	}
	return true
}

// run runs a reserved task, and records its outcome.
func (c Care) run(ctx context.Context, t Task, tick time.Time) {
	began := time.Now()
	outcome, err := c.try(ctx, t)
	if wasStopped(ctx, err) { // the next start runs it
		_ = c.write(ctx, func(tx *outbox.Tx) error { return retain.In(tx).ForgetRun(t.Name, tick.UnixMilli()) })
		return
	}
	level := slog.LevelInfo
	if err != nil {
		level, outcome = slog.LevelWarn, retain.TaskFailed+translate.Text(err)
	}
	c.Log.Log(ctx, level, "task", "task", t.Name, "run_at", tick.Format(time.RFC3339), "outcome", outcome, "took", time.Since(began))
	if err := c.write(ctx, func(tx *outbox.Tx) error {
		return retain.In(tx).EndTask(t.Name, tick.UnixMilli(), c.Now().UnixMilli(), outcome)
	}); err != nil {
		c.Log.Warn("a task's outcome was not recorded", "task", t.Name, "error", err)
	}
}

// begin reserves a tick for this process. It reads before it writes, since the task is seldom due.
func (c Care) begin(ctx context.Context, task string, tick, now time.Time) (mine bool, err error) {
	due := false
	err = c.DB.View(ctx, func(tx *outbox.Tx) error {
		last, found, err := retain.In(tx).LastRun(task, now.UnixMilli())
		due = !found || tick.UnixMilli() > last
		return err
	})
	if err != nil {
		return false, err
	}
	if !due {
		return false, nil
	}
	err = c.DB.Update(ctx, func(tx *outbox.Tx) (err error) {
		mine, err = retain.In(tx).BeginTask(task, tick.UnixMilli(), now.UnixMilli())
		return err
	})
	return mine, err
}

func (c Care) try(ctx context.Context, t Task) (outcome string, err error) {
	for try := 1; ; try++ {
		if panicked := wake.Guarded(func() { outcome, err = t.Do(ctx) }); panicked != nil {
			return "", panicked
		}
		if !errors.Is(err, db.ErrBusy) || try == c.Tries || ctx.Err() != nil {
			return outcome, err
		}
		_ = wake.Sleep(ctx, c.Again)
	}
}

// lastWriteWithin fits into the 10 s that a stop may take by default.
const lastWriteWithin = 8 * time.Second

// write commits even while the process is stopping.
func (c Care) write(ctx context.Context, fn func(*outbox.Tx) error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastWriteWithin)
	defer cancel()
	return c.DB.Update(ctx, fn)
}

// lastTick is the newest time of a schedule up to now, or zero when there was none for more than a year.
func lastTick(s cron.Schedule, now time.Time) time.Time {
	const longest = 400 * 24 * time.Hour
	for back := time.Hour; back < longest; back *= 8 {
		at := s.Next(now.Add(-back))
		if at.IsZero() || at.After(now) {
			continue
		}
		for next := s.Next(at); !next.IsZero() && !next.After(now); next = s.Next(next) {
			at = next
		}
		return at
	}
	return time.Time{}
}
