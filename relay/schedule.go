package relay

import (
	"time"

	"github.com/robfig/cron/v3"

	"comanda/schema/schedule"
)

// ParseSchedule reads a cron expression or descriptor ("@every 10s").
func ParseSchedule(spec string) (s cron.Schedule, err error) { return schedule.Parse(spec) }

// Nightly is the schedule of the file's upkeep: 03:30 local time, when shops are closed.
func Nightly() cron.Schedule { return Daily(3, 30, time.Local) }

// Daily is due once on every date in loc, at that local hour and minute. A time that a clock change skips is due right
// after the change; one that occurs twice is due the first time. A date that the zone skips has no run.
func Daily(hour, minute int, loc *time.Location) cron.Schedule {
	return schedule.Daily(hour, minute, loc)
}
