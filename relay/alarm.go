package relay

import (
	"time"

	"github.com/robfig/cron/v3"
)

// alarm tells when a schedule is due: by the wall clock or by elapsed time, whichever comes first. So a clock that is
// set back delays nothing, and one that is set forward by a year gives one tick.
type alarm struct {
	schedule cron.Schedule
	next     time.Time     // on the wall clock; zero when the schedule is over
	up       time.Duration // the same moment as uptime
}

// set aims the alarm at the first tick after from; wall and up are the current readings of the clocks.
func (a *alarm) set(from, wall time.Time, up time.Duration) {
	a.next = a.schedule.Next(from.Round(0))
	a.up = up + a.next.Sub(wall)
}

// due reports whether the tick has come, and if so sets the alarm for the next.
func (a *alarm) due(wall time.Time, up time.Duration) bool {
	wall = wall.Round(0) // without Go's monotonic reading
	if a.next.IsZero() {
		return false
	}
	dueByWall := !wall.Before(a.next)
	dueByUptime := up >= a.up
	if !dueByWall && !dueByUptime {
		return false
	}
	from := wall
	period := a.schedule.Next(a.next).Sub(a.next)
	setBackALittle := !dueByWall && a.next.Sub(wall) < period
	if setBackALittle { // this tick is not to come twice
		from = a.next
	}
	a.set(from, wall, up)
	return true
}

// in is the time until the tick, which must exist.
func (a *alarm) in(wall time.Time, up time.Duration) time.Duration {
	return max(time.Millisecond, min(a.next.Sub(wall.Round(0)), a.up-up))
}
