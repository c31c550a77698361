package driver

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"time"

	"comanda/store/outbox"
	"comanda/store/runs"
)

// Advance lets time pass. It drains now, at each moment when there may be work, and at the end. While no program runs, it only
// moves the clock.
//
// On a live clock, only skipped time counts, and not the time that the work takes. So an advance of ten minutes ends a delay of ten minutes.
func (d *Driver) Advance(ctx context.Context, by time.Duration) (err error) {
	began := d.Now()
	if d.Runner == nil {
		err := d.DateNewTickets()
		d.clock.moveTo(began.Add(by))
		return err
	}
	for passes, left := mostPasses, by; ; {
		drainedAt := d.Now() // a live clock runs on, and what becomes due meanwhile is the next stop
		passes, err = d.drain(ctx, passes)
		if err != nil {
			return err
		}
		if left <= 0 {
			return nil
		}
		slots, err := d.nextSlots(ctx, drainedAt)
		if err != nil {
			return err
		}
		end := d.Now().Add(left)
		stops := append(slices.Clone(slots), end)
		if d.NextOutside != nil {
			stops = append(stops, d.NextOutside())
		}
		next, err := d.nextStop(began, drainedAt, stops)
		if err != nil {
			return err
		}
		if d.hasStirred() { // a send that has just begun must not outlast its lease
			continue
		}
		left -= d.clock.moveTo(next)
		if next.Equal(end) {
			left = 0
		}
		if slices.ContainsFunc(slots, next.Equal) {
			passes = mostPasses
		}
	}
}

// SkipAhead moves the clock to the end of the next backoff, delay or timeout, and reports whether there is one.
func (d *Driver) SkipAhead() (bool, error) {
	next, err := d.nextStop(d.clock.began, d.Now(), nil)
	if err != nil {
		return false, err
	}
	isHeld := next.After(d.Now().AddDate(200, 0, 0)) // by another ticket or by its run
	if next.IsZero() || isHeld {
		return false, nil
	}
	d.clock.moveTo(next)
	return true, nil
}

const (
	sqlNextDue   = `SELECT min(due_at) FROM outbox WHERE status = 'pending' AND due_at > $1`
	sqlNextTimer = `SELECT min(due_at) FROM run_timers WHERE due_at > $1`
	sqlNextProbe = `SELECT min(at) FROM (SELECT probe_at AS at FROM targets UNION ALL SELECT hold_until FROM targets) WHERE at > $1`
)

// nextStop is the next moment at which there may be work, or the first of some further stops. It is zero if there is none.
func (d *Driver) nextStop(began, now time.Time, stops []time.Time) (next time.Time, err error) {
	for _, query := range []string{sqlNextDue, sqlNextTimer, sqlNextProbe} {
		var ms sql.NullInt64
		if err := d.scan(&ms, query, now.UnixMilli()); err != nil {
			return next, fmt.Errorf("read the next due time: %w", err)
		}
		if !ms.Valid {
			continue
		}
		stop := time.UnixMilli(ms.Int64)
		// A circuit breaker probes once a minute, which would make 43,200 passes of a month's outage. So the gaps between probes
		// grow with the time that has passed.
		if query == sqlNextProbe {
			leastGap := now.Sub(began) / 4
			stop = now.Add(max(stop.Sub(now), leastGap))
		}
		stops = append(stops, stop)
	}
	for _, stop := range stops {
		isSooner := next.IsZero() || stop.Before(next)
		if stop.After(now) && isSooner {
			next = stop
		}
	}
	return next, nil
}

func (d *Driver) schedules(ctx context.Context) (all []runs.Schedule, err error) {
	err = d.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		all, err = runs.In(tx).Schedules()
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read the schedules: %w", err)
	}
	return all, nil
}

// nextSlots has the next slot of each periodic ticket.
func (d *Driver) nextSlots(ctx context.Context, now time.Time) (slots []time.Time, err error) {
	schedules, err := d.schedules(ctx)
	if err != nil {
		return nil, err
	}
	for _, s := range schedules {
		slot, err := s.NextSlot(now)
		if err != nil {
			return nil, fmt.Errorf("read the schedule of %s: %w", s.Name, err)
		}
		slots = append(slots, slot)
	}
	return slots, nil
}
