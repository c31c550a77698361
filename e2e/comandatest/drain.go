package comandatest

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"time"

	"comanda/relay"
	"comanda/store"
)

// mostPasses ends a Drain or an Advance whose work keeps making more work. A pass sends one ticket. The count begins again
// at each slot of a periodic entry.
const mostPasses = 20_000

// Drain carries out tickets and plans runs until nothing is due or in flight. The clock stands still, so a ticket that has
// failed is left waiting for its backoff, and a service that is down can't keep Drain from returning.
func (b *Box) Drain() {
	b.t.Helper()
	b.mustRun("Drain")
	b.drain(mostPasses)
}

// drain returns how many of the allowed passes are left.
func (b *Box) drain(passes int) (left int) {
	b.t.Helper()
	for left = passes - 1; left >= 0; left-- {
		b.dateNewTickets()
		tally, err := b.runner.RunOnce(context.Background())
		if b.crashes.isDown() {
			b.restartAfterCrash()
			continue
		}
		if errors.Is(err, relay.ErrPaused) {
			return left
		}
		b.check("drain", err)
		if tally == (relay.Tally{}) || b.isIdle() {
			return left
		}
	}
	b.t.Fatalf("comandatest: there is still work after %d passes of the relay: look for a ticket that keeps adding another, "+
		"or advance the clock in smaller steps", mostPasses)
	return 0
}

const sqlHasWork = `SELECT EXISTS (SELECT 1 FROM outbox WHERE status = 'pending') OR EXISTS (SELECT 1 FROM outbox WHERE status = 'processing')
	OR EXISTS (SELECT 1 FROM runs WHERE due = 1) OR EXISTS (SELECT 1 FROM rechecks)`

// isIdle spares a drain the last pass, which would find nothing.
func (b *Box) isIdle() bool {
	b.t.Helper()
	var hasWork bool
	b.check("look for open work", b.prepared(sqlHasWork).QueryRow().Scan(&hasWork))
	return !hasWork
}

// prepared compiles a statement once, since a long Advance runs it many thousand times.
func (b *Box) prepared(query string) *sql.Stmt {
	b.t.Helper()
	if b.statements[query] == nil {
		statement, err := b.client.Prepare(query)
		b.check("prepare a statement", err)
		b.statements[query] = statement
	}
	return b.statements[query]
}

const (
	sqlDateTickets = `UPDATE outbox SET created_at = $1, due_at = CASE WHEN due_at = 0 AND not_before > $1 THEN not_before ELSE due_at END
		WHERE id > $2 AND created_at <> $1`
	sqlLastTicket = `SELECT coalesce(max(id), 0) FROM outbox`
)

// dateNewTickets gives the box's time to the tickets that the application has inserted. SQLite has dated them by the real
// clock, so a NotBefore between the two clocks would not be waited for.
func (b *Box) dateNewTickets() {
	b.t.Helper()
	var last int64
	b.check("read the new tickets", b.prepared(sqlLastTicket).QueryRow().Scan(&last))
	if last > b.lastDated {
		_, err := b.prepared(sqlDateTickets).Exec(b.Now().UnixMilli(), b.lastDated)
		b.check("date the new tickets", err)
	}
	b.lastDated = last
}

// Now reads the box's clock.
func (b *Box) Now() time.Time { return b.clock.now() }

// Advance lets time pass. It drains now, at each moment when a backoff, a delay or a timeout ends or a periodic ticket is due, and at
// the end. So three days give a daily schedule three tickets.
//
// While the box is stopped, it only moves the clock. That is downtime.
func (b *Box) Advance(d time.Duration) {
	b.t.Helper()
	if d < 0 {
		b.t.Fatalf("comandatest: Advance can't go back by %s", -d)
	}
	began := b.Now()
	end := began.Add(d)
	if b.program == nil {
		b.dateNewTickets()
		b.clock.moveTo(end)
		return
	}
	passes := b.drain(mostPasses)
	for b.Now().Before(end) {
		slots := b.nextSlots(b.Now())
		b.clock.moveTo(b.nextStop(began, end, slots))
		if slices.ContainsFunc(slots, b.Now().Equal) {
			passes = mostPasses
		}
		passes = b.drain(passes)
	}
}

const (
	sqlNextDue   = `SELECT min(due_at) FROM outbox WHERE status = 'pending' AND due_at > $1`
	sqlNextTimer = `SELECT min(due_at) FROM run_timers WHERE due_at > $1`
	sqlNextProbe = `SELECT min(at) FROM (SELECT probe_at AS at FROM targets UNION ALL SELECT hold_until FROM targets) WHERE at > $1`
)

// nextStop is the next moment of an Advance at which there may be work.
func (b *Box) nextStop(began, end time.Time, slots []time.Time) time.Time {
	b.t.Helper()
	now := b.Now()
	stops := append(slices.Clone(slots), b.readTime(sqlNextDue, now), b.readTime(sqlNextTimer, now))

	// A circuit breaker probes once a minute, which would make 43,200 passes of a month's outage. So the gaps between probes
	// grow with the time that has passed.
	if probe := b.readTime(sqlNextProbe, now); !probe.IsZero() {
		leastGap := now.Sub(began) / 4
		stops = append(stops, now.Add(max(probe.Sub(now), leastGap)))
	}

	next := end
	for _, stop := range stops {
		if stop.After(now) && stop.Before(next) {
			next = stop
		}
	}
	return next
}

// readTime runs a query for the first time after now. It returns the zero time if there is none.
func (b *Box) readTime(query string, now time.Time) time.Time {
	b.t.Helper()
	var ms sql.NullInt64
	b.check("read the next due time", b.prepared(query).QueryRow(now.UnixMilli()).Scan(&ms))
	if !ms.Valid {
		return time.Time{}
	}
	return time.UnixMilli(ms.Int64)
}

// nextSlots has the next slot of each periodic ticket.
func (b *Box) nextSlots(now time.Time) (slots []time.Time) {
	b.t.Helper()
	for _, s := range read(b, "the schedules", (*store.Tx).Schedules) {
		slot, err := relay.NextSlot(s, now)
		b.check("read the schedule of "+s.Name, err)
		slots = append(slots, slot)
	}
	return slots
}
