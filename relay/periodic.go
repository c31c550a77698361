package relay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/robfig/cron/v3"

	"comanda/relay/internal/background"
	"comanda/schema/schedule"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/wake"
)

// periodicPoll is how soon the schedules are served again after an error, while the relays are paused, or after a commit
// that may have changed one.
const periodicPoll = 10 * time.Second

// periodicEntries are the entries that this process's settings name.
type periodicEntries struct {
	turn    background.Lock // guards the entries
	entries map[string]*periodicEntry
}

func newPeriodicEntries(names []string) periodicEntries {
	all := periodicEntries{turn: background.NewLock(), entries: map[string]*periodicEntry{}}
	for _, name := range names {
		all.entries[name] = &periodicEntry{}
	}
	return all
}

// periodicEntry caches what follows from an entry's row, so that one entry's slot does not make all others compute theirs.
type periodicEntry struct {
	row      runs.Schedule
	zone     *time.Location
	schedule cron.Schedule

	idleFrom, idleUntil time.Time // the row has no slot to serve in between
}

// follow takes the entry's current row, which another process may have changed.
func (e *periodicEntry) follow(row runs.Schedule) error {
	if row == e.row {
		return nil
	}
	zone, err := row.Location()
	if err != nil {
		return err
	}
	slots, err := schedule.ParseSlots(row.Cron)
	if err != nil {
		return err
	}
	*e = periodicEntry{row: row, zone: zone, schedule: slots}
	return nil
}

// NextSlot is the first slot of a schedule after a time, or the zero time.
func NextSlot(s runs.Schedule, after time.Time) (time.Time, error) {
	var e periodicEntry
	if err := e.follow(s); err != nil {
		return time.Time{}, err
	}
	return e.schedule.Next(after.In(e.zone)), nil
}

// keepPeriodic adds the periodic tickets until ctx ends. fell is told of a panic.
func (r *Runner) keepPeriodic(ctx context.Context, fell func(error)) {
	if len(r.opt.Periodic) == 0 {
		return
	}
	r.opt.DB.Jobs().Run(ctx, wake.Job{Own: periodicPoll, Others: periodicPoll, Recover: fell, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		nextIn, err := r.addPeriodic(ctx)
		if ctx.Err() != nil {
			return wake.End()
		}
		if err != nil {
			r.opt.Log.Error("periodic tickets could not be added", "error", err)
			return wake.In(min(periodicPoll, cmp.Or(nextIn, periodicPoll)))
		}
		return background.WhenDue(nextIn)
	}})
}

// addPeriodic serves the schedules that this process's settings name, and returns the time until the next slot, or 0.
func (r *Runner) addPeriodic(ctx context.Context) (nextIn time.Duration, err error) {
	if len(r.opt.Periodic) == 0 {
		return 0, nil
	}
	r.periodic.turn.Lock()
	defer r.periodic.turn.Unlock()
	var schedules []runs.Schedule
	var paused bool
	err = r.opt.DB.View(ctx, func(tx *outbox.Tx) error {
		return tx.Together(db.Into(&paused, tx.Paused), db.Into(&schedules, runs.In(tx).Schedules))
	})
	if err != nil {
		return 0, err
	}
	if paused { // it counts as downtime, so the latest slot is made up for
		return periodicPoll, nil
	}
	var failures []error
	for _, s := range schedules {
		entry := r.periodic.entries[s.Name]
		if entry == nil {
			continue
		}
		in, err := r.serve(ctx, s, entry)
		if err != nil {
			failures = append(failures, fmt.Errorf("periodic %s: %w", s.Name, err))
		}
		if in > 0 && (nextIn == 0 || in < nextIn) {
			nextIn = in
		}
	}
	return nextIn, errors.Join(failures...)
}

// serve adds the ticket of a schedule's latest slot, unless that was served, and returns the time until the next one.
func (r *Runner) serve(ctx context.Context, s runs.Schedule, e *periodicEntry) (nextIn time.Duration, err error) {
	if err := e.follow(s); err != nil {
		return 0, err
	}
	now := r.opt.DB.Now().In(e.zone)
	isIdle := !now.Before(e.idleFrom) && now.Before(e.idleUntil)
	if isIdle {
		return max(e.idleUntil.Sub(now), time.Millisecond), nil
	}
	served := time.UnixMilli(s.ServedAt).In(e.zone)
	slot := latestSlot(e.schedule, served, now)

	// A clock that was far ahead must not stop the schedule until then. A slot that comes twice has its key already.
	clockWasAhead := served.After(now.Add(time.Minute))
	if !slot.IsZero() || clockWasAhead {
		var isOurs, overlaps bool
		err = r.opt.DB.Update(ctx, func(tx *outbox.Tx) (err error) {
			isOurs, overlaps, err = runs.In(tx).ServeSchedule(s, now, slot)
			return err
		})
		if err != nil {
			return 0, err
		}
		if isOurs {
			r.reportMissed(s.Name, e.schedule, served, slot)
		}
		if overlaps {
			r.opt.Observe.SlotsMissed(s.Name, "overlap", 1)
		}
	}
	next := e.schedule.Next(now)
	e.idleFrom = now
	e.idleUntil = next
	if next.IsZero() {
		return 0, nil
	}
	return max(next.Sub(r.opt.DB.Now()), time.Millisecond), nil
}

// mostMissedSlots bounds the work of counting, since a box with a slot in every second may have been off for years.
const mostMissedSlots = 100_000

// reportMissed logs and counts the slots after served and before latest, which get no ticket.
func (r *Runner) reportMissed(name string, schedule cron.Schedule, served, latest time.Time) {
	first := schedule.Next(served)
	var missed int
	for slot := first; !slot.IsZero() && slot.Before(latest) && missed < mostMissedSlots; slot = schedule.Next(slot) {
		missed++
	}
	if missed == 0 {
		return
	}
	r.opt.Log.Warn("periodic slots were missed, and get no ticket", "name", name, "missed", missed, "first", first, "before", latest)
	r.opt.Observe.SlotsMissed(name, "downtime", missed)
}

// latestSlot is the last time of a schedule after served and up to now, or the zero time. It searches back from now in
// doubling windows, since a schedule only goes forward, and a box may have been off for years.
func latestSlot(schedule cron.Schedule, served, now time.Time) (latest time.Time) {
	const longestWindow = 100 * 365 * 24 * time.Hour
	for window := time.Second; window < longestWindow; window *= 2 {
		from := now.Add(-window)
		reachesServed := !from.After(served)
		if reachesServed {
			from = served
		}
		for slot := schedule.Next(from); !slot.IsZero() && !slot.After(now); slot = schedule.Next(slot) {
			latest = slot
		}
		if reachesServed || !latest.IsZero() {
			break
		}
	}
	return latest
}
