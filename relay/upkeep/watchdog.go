package upkeep

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"comanda/store"
	"comanda/store/wake"
)

// Watchdog watches the writer, the relay's loop and lanes, and the disk. It makes no call that could block, so it
// answers even when the file does not.
type Watchdog struct {
	DB   *store.DB
	Loop Loop  // nil without a relay
	Rail *Rail // may be nil
	Log  *slog.Logger
	// Feed pings the service manager's watchdog. It is called at every check that finds nothing wedged, and may be nil.
	Feed        func()
	WriterLimit time.Duration                      // how long one step of the writer may take; 0 means 10 s
	Every       time.Duration                      // the longest time between two checks; 0 leaves them to wake.GlanceEvery
	Also        func() (wrong, warnings []Trouble) // further findings; may be nil

	warners []func() (causes, details []string)
	space   atomic.Pointer[store.Space] // the disk's last answer
	damage  atomic.Pointer[error]       // the last answer of DB.Damage, which asks the disk
	asked   atomic.Pointer[time.Time]   // start of the unanswered question to the disk, or nil
}

// Loop is the relay's loop as the watchdog sees it. No method may block.
type Loop interface {
	Late() []string        // one sentence for the loop, and for each lane, that is overdue
	Restarted() string     // a sentence about a recent panic, or ""
	Unaddressed() []string // real targets with pending tickets and no address in this process
}

// Trouble is one finding of the watchdog.
type Trouble struct {
	store.Condition
	// Wedged means that the trouble will not end by itself, and a restart may help.
	Wedged bool
}

// writerLimit is longer than an SD card's pause for garbage collection, and than a wait for the write lock.
const writerLimit = 10 * time.Second

// Troubles returns the current faults and warnings.
func (w *Watchdog) Troubles() (wrong, warnings []Trouble) {
	limit := w.WriterLimit
	if limit == 0 {
		limit = writerLimit
	}
	writer := w.DB.Writer()
	stall, detail, wedged := writer.Stall(limit)
	if stall != "" {
		wrong = append(wrong, Trouble{store.Condition{Cause: stall, Detail: detail}, wedged})
	}
	if asked := w.asked.Load(); asked != nil && time.Since(*asked) > limit && writer.Doing != store.Syncing {
		wrong = append(wrong, Trouble{store.Condition{Cause: "disk silent",
			Detail: fmt.Sprintf("the disk has not answered for %s", time.Since(*asked).Round(time.Second))}, false})
	}
	if space := w.space.Load(); space != nil && space.Words() != "" {
		cause := "disk nearly full"
		if space.Used >= store.TooFull {
			cause = "disk too full"
		}
		warnings = append(warnings, Trouble{store.Condition{Cause: cause, Detail: space.Words()}, false})
	}
	if err := w.damage.Load(); err != nil && *err != nil {
		wrong = append(wrong, Trouble{store.Condition{Cause: "file damaged", Detail: (*err).Error()}, false})
	}
	if err := w.DB.NoBallast(); err != nil {
		warnings = append(warnings, Trouble{store.Condition{Cause: "no ballast", Detail: "no room is kept for a full disk: " + err.Error()}, false})
	}
	// A loop that is late because the file can't be written recovers by itself; a restart would not help.
	waits := w.DB.LastCommit() != nil || writer.Doing == store.Locked || (stall != "" && !wedged)
	if w.Loop != nil {
		for _, late := range w.Loop.Late() {
			wrong = append(wrong, Trouble{store.Condition{Cause: "relay stalled", Detail: late}, !waits})
		}
		if again := w.Loop.Restarted(); again != "" {
			warnings = append(warnings, Trouble{store.Condition{Cause: "relay panicked", Detail: again}, false})
		}
		for _, name := range w.Loop.Unaddressed() {
			setting := "that target's table in its settings, or with its Go function"
			if store.MovesOrder(name) {
				setting = fmt.Sprintf("--%s-url", name)
			}
			warnings = append(warnings, Trouble{store.Condition{Cause: "target " + name + " without address",
				Detail: fmt.Sprintf("tickets wait for the target %s, which this file sends to for real, and this process has no address for it: start it with %s", name, setting)}, false})
		}
	}
	if w.Rail != nil {
		railWrong, railWarnings := w.Rail.Troubles()
		wrong, warnings = append(wrong, railWrong...), append(warnings, railWarnings...)
	}
	if w.Also != nil {
		alsoWrong, alsoWarnings := w.Also()
		wrong, warnings = append(wrong, alsoWrong...), append(warnings, alsoWarnings...)
	}
	for _, warner := range w.warners {
		causes, details := warner()
		for i := range causes {
			warnings = append(warnings, Trouble{Condition: store.Condition{Cause: causes[i], Detail: details[i]}})
		}
	}
	return wrong, warnings
}

// WarnOf adds a source of warnings, which returns one detail for each cause. Call it before the watchdog is in use.
func (w *Watchdog) WarnOf(source func() (causes, details []string)) {
	w.warners = append(w.warners, source)
}

// Details is Troubles as sentences.
func (w *Watchdog) Details() (wrong, warnings []string) {
	details := func(all []Trouble) (sentences []string) {
		for _, t := range all {
			sentences = append(sentences, t.Detail)
		}
		return sentences
	}
	faults, minor := w.Troubles()
	return details(faults), details(minor)
}

// Conditions is Troubles for Alerts.
func (w *Watchdog) Conditions() []store.Condition {
	var all []store.Condition
	wrong, warnings := w.Troubles()
	for _, t := range slices.Concat(wrong, warnings) {
		all = append(all, t.Condition)
	}
	return all
}

// checkAfter is how soon the watchdog checks after a commit.
const checkAfter = time.Second

// Run logs the onset and the end of each trouble and calls Feed, until ctx ends.
func (w *Watchdog) Run(ctx context.Context) {
	go w.watch(ctx, w.measure) // a silent disk blocks this goroutine only
	w.DB.WatchReach(ctx, min(cmp.Or(w.Every, checkAfter), checkAfter))
	told := map[string]bool{}
	w.watch(ctx, func() (changed bool) {
		wrong, warnings := w.Troubles()
		changed = w.logChanges(told, wrong, warnings)
		if w.Feed != nil && !slices.ContainsFunc(wrong, func(t Trouble) bool { return t.Wedged }) {
			w.Feed()
		}
		return changed
	})
}

// watch repeats a check that does not read the database. A change that it finds wakes the other jobs, such as the alerts.
func (w *Watchdog) watch(ctx context.Context, check func() (changed bool)) {
	w.DB.Jobs().Run(ctx, wake.Job{Own: checkAfter, Glance: true, Do: func(context.Context, wake.Cause) wake.Next {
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
		changed = before == nil || before.Words() != space.Words()
	}
	damage := w.DB.Damage()
	before := w.damage.Swap(&damage)
	return changed || before == nil || (*before == nil) != (damage == nil)
}

// logChanges logs each cause once at its onset and once at its end.
func (w *Watchdog) logChanges(told map[string]bool, wrong, warnings []Trouble) (changed bool) {
	now := map[string]bool{}
	say := func(level slog.Level, all []Trouble) {
		for _, t := range all {
			now[t.Cause] = true
			if !told[t.Cause] {
				w.Log.Log(context.Background(), level, "watchdog", "cause", t.Cause, "detail", t.Detail)
			}
		}
	}
	say(slog.LevelError, wrong)
	say(slog.LevelWarn, warnings)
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
