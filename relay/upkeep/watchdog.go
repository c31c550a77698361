package upkeep

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"sync/atomic"
	"time"

	"comanda/schema/health"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/views"
	"comanda/store/wake"
)

// Watchdog watches the writer, the relay's loop and lanes, and the disk. It makes no call that could block, so it
// answers even when the file does not.
type Watchdog struct {
	DB          *store.DB
	Loop        Loop         // nil without a relay
	OutboxCheck *OutboxCheck // may be nil
	Log         *slog.Logger
	// Feed pings the service manager's watchdog. It is called at every check that finds nothing wedged, and may be nil.
	Feed        func()
	WriterLimit time.Duration      // how long one step of the writer may take; 0 means 10 s
	Every       time.Duration      // the longest time between two checks; 0 leaves them to wake.ClockCheckEvery
	Others      func() health.List // the problems that other parts of the process know; it must not block, and may be nil

	space  atomic.Pointer[db.Space]  // the disk's last answer
	damage atomic.Pointer[error]     // the last answer of DB.Damage, which asks the disk
	asked  atomic.Pointer[time.Time] // start of the unanswered question to the disk, or nil
}

// Loop is the relay's loop as the watchdog sees it. No method may block.
type Loop interface {
	Problems() health.List // the loop and the lanes that are overdue, and a recent panic
	Unaddressed() []string // real targets with pending tickets and no address in this process
}

// writerLimit is longer than an SD card's pause for garbage collection, and than a wait for the write lock.
const writerLimit = 10 * time.Second

// Problems collects the problems of this process. It asks neither the file nor the disk.
func (w *Watchdog) Problems() health.List {
	limit := cmp.Or(w.WriterLimit, writerLimit)
	writer := w.DB.Writer()
	stall := writer.Problems(limit)
	lists := []health.List{stall, w.diskProblems(writer, limit), w.DB.FolderProblems()}
	if w.Loop != nil {
		stallPasses := len(stall.Below(health.Wedged)) > 0
		waitsForFile := w.DB.LastCommit() != nil || writer.Doing == db.Locked || stallPasses
		lists = append(lists, w.loopProblems(waitsForFile), w.unaddressed())
	}
	if w.OutboxCheck != nil {
		lists = append(lists, w.OutboxCheck.Problems())
	}
	if w.Others != nil {
		lists = append(lists, w.Others())
	}
	return health.Gather(lists...)
}

// diskProblems are those of the disk's last answers.
func (w *Watchdog) diskProblems(writer db.WriterState, limit time.Duration) (all health.List) {
	asked := w.asked.Load()
	silent := asked != nil && time.Since(*asked) > limit
	if silent && writer.Doing != db.Syncing { // a writer that syncs tells of the silence itself
		all = append(all, health.New(health.DiskSilent, "", "For", time.Since(*asked).Round(time.Second)))
	}
	if space := w.space.Load(); space != nil {
		all = append(all, space.Problems()...)
	}
	if damage := w.damage.Load(); damage != nil && *damage != nil {
		all = append(all, health.New(health.FileDamaged, "", "Note", *damage))
	}
	if err := w.DB.NoBallast(); err != nil {
		all = append(all, health.New(health.NoBallast, "", "Error", err))
	}
	return all
}

// loopProblems are the loop's own. One that is late because it waits for the file recovers by itself; a restart would not help.
func (w *Watchdog) loopProblems(waitsForFile bool) (all health.List) {
	for _, t := range w.Loop.Problems() {
		if waitsForFile {
			t.Level = min(t.Level, health.Fault)
		}
		all = append(all, t)
	}
	return all
}

func (w *Watchdog) unaddressed() (all health.List) {
	for _, name := range w.Loop.Unaddressed() {
		flag := "" // other targets have none
		if outbox.MovesOrder(name) {
			flag = fmt.Sprintf("--%s-url", name)
		}
		all = append(all, health.New(health.TargetUnaddressed, name, "Flag", flag))
	}
	return all
}

// Conditions is the alerts' view of Problems.
func (w *Watchdog) Conditions() (all []views.Condition) {
	for _, t := range w.Problems().AtLeast(health.Warning) {
		all = append(all, conditionOf(t))
	}
	return all
}

func conditionOf(t health.Problem) views.Condition {
	return views.Condition{Cause: t.Cause(), Detail: t.String()}
}

// checkAfter is how soon the watchdog checks after a commit.
const checkAfter = time.Second

// Run logs the onset and the end of each problem and calls Feed, until ctx ends.
func (w *Watchdog) Run(ctx context.Context) {
	go w.watch(ctx, w.measure) // a silent disk blocks this goroutine only
	w.DB.WatchReach(ctx, min(cmp.Or(w.Every, checkAfter), checkAfter))
	told := map[string]bool{}
	w.watch(ctx, func() (changed bool) {
		problems := w.Problems().AtLeast(health.Warning)
		changed = w.logChanges(told, problems)
		if w.Feed != nil && len(problems.AtLeast(health.Wedged)) == 0 {
			w.Feed()
		}
		return changed
	})
}

// watch repeats a check that does not read the database. A change that it finds wakes the other jobs, such as the alerts.
func (w *Watchdog) watch(ctx context.Context, check func() (changed bool)) {
	w.DB.Jobs().Run(ctx, wake.Job{Own: checkAfter, AtClockChecks: true, Do: func(context.Context, wake.Cause) wake.Next {
		if check() {
			w.DB.Jobs().Changed()
		}
		if w.Every > 0 {
			return wake.In(w.Every)
		}
		return wake.Asleep()
	}})
}

// measure asks the disk for its free space, and for the note of damage.
func (w *Watchdog) measure() (changed bool) {
	w.asked.Store(new(time.Now()))
	defer w.asked.Store(nil)
	if space, err := w.DB.MeasureSpace(); err == nil {
		before := w.space.Swap(&space)
		changed = before == nil || before.Warning() != space.Warning()
	}
	damage := w.DB.Damage()
	before := w.damage.Swap(&damage)
	return changed || before == nil || (*before == nil) != (damage == nil)
}

// logChanges logs each cause once at its onset and once at its end.
func (w *Watchdog) logChanges(told map[string]bool, problems health.List) (changed bool) {
	now := map[string]bool{}
	say := func(level slog.Level, all health.List) {
		for _, t := range all {
			now[t.Cause()] = true
			if !told[t.Cause()] {
				w.Log.Log(context.Background(), level, "watchdog", "cause", t.Cause(), "detail", t.String())
			}
		}
	}
	say(slog.LevelError, problems.AtLeast(health.Fault))
	say(slog.LevelWarn, problems.Below(health.Fault))
	changed = !maps.Equal(told, now)
	for cause := range told {
		if !now[cause] {
			w.Log.Info("watchdog: over", "cause", cause)
		}
	}
	clear(told)
	maps.Copy(told, now)
	return changed
}
