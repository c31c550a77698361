// Package schedule reads cron expressions and finds their slots, also across changes of daylight saving time.
package schedule

import (
	"fmt"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

// Parse reads a cron expression or descriptor ("@every 10s"). The parser panics on some
// input that it can't read; that is an error here.
func Parse(spec string) (s cron.Schedule, err error) {
	defer func() {
		if p := recover(); p != nil {
			s, err = nil, fmt.Errorf("schedule %q can't be read", spec)
		}
	}()
	if s, err = cron.ParseStandard(withSundayAsZero(spec)); err != nil {
		return nil, fmt.Errorf("schedule %q can't be read: %w", spec, err)
	}
	if standsStill(spec) {
		return nil, fmt.Errorf("schedule %q does not go forward", spec)
	}
	if hasNoTimeOfDay(s) || s.Next(time.Now()).IsZero() {
		return nil, fmt.Errorf("schedule %q never comes round", spec)
	}
	return onTheWall(s), nil
}

// hasNoTimeOfDay reports whether the minutes or hours are an empty list, ",". Next would try five years of them one by one.
func hasNoTimeOfDay(s cron.Schedule) bool {
	spec, isSpec := s.(*cron.SpecSchedule)
	return isSpec && (spec.Minute == 0 || spec.Hour == 0)
}

// standsStill reports whether spec is an interval of zero or less, which the parser would take for one second.
func standsStill(spec string) bool {
	every, ok := strings.CutPrefix(spec, "@every ")
	if !ok {
		return false
	}
	interval, err := time.ParseDuration(strings.TrimSpace(every))
	if err != nil {
		return false
	}
	return interval <= 0
}

// Daily is due once on every date in loc, at that local hour and minute. A time that a clock change skips is due right
// after the change; one that occurs twice is due the first time. A date that the zone skips has no run.
func Daily(hour, minute int, loc *time.Location) cron.Schedule {
	return daily{hour, minute, loc}
}

type daily struct {
	hour, minute int
	loc          *time.Location
}

// Next returns the first time after t, in the location of t.
func (d daily) Next(t time.Time) time.Time {
	year, month, day := t.In(d.loc).Date()
	for ; ; day++ {
		wall := time.Date(year, month, day, d.hour, d.minute, 0, 0, time.UTC)
		if at, ok := moment(wall, d.loc); ok && at.After(t) {
			return at.In(t.Location())
		}
	}
}

// onTheWall applies the rules of Daily to a cron spec that names hours. A spec for every hour needs none, since it is
// due again within the hour: see hourly.
func onTheWall(s cron.Schedule) cron.Schedule {
	const everyHour = 1 << 63 // how the parser notes a star
	spec, ok := s.(*cron.SpecSchedule)
	if !ok {
		return s
	}
	if spec.Hour&everyHour != 0 {
		return hourly{*spec}
	}
	loc := spec.Location
	shown := *spec
	shown.Location = time.UTC
	return wall{&shown, loc}
}

// wall is a cron spec that is matched against the local wall clock.
type wall struct {
	shown *cron.SpecSchedule
	loc   *time.Location // time.Local means the location of Next's argument, as in the cron package
}

// Next returns the first time after t, in the location of t, or zero.
func (w wall) Next(t time.Time) time.Time {
	loc := w.loc
	if loc == time.Local {
		loc = t.Location()
	}
	year, month, day := t.In(loc).Date()
	hour, minute, second := t.In(loc).Clock()
	next := time.Date(year, month, day, hour, minute, second, 0, time.UTC)
	for {
		next = w.shown.Next(next)
		if next.IsZero() {
			return next
		}
		if at, ok := moment(next, loc); ok && at.After(t) {
			return at.In(t.Location())
		}
	}
}

// moment returns the first instant at which the clock of loc shows wall or later; wall's own zone is ignored and must
// be UTC. If that falls on a later date, it returns the last second of wall's date. false means that loc skips the
// date.
func moment(wall time.Time, loc *time.Location) (at time.Time, ok bool) {
	at = firstShown(wall, loc)
	if sameDate(at, wall) {
		return at, true
	}
	at = at.Add(-time.Second)
	return at, sameDate(at, wall)
}

// firstShown walks from one change of the clock to the next: no zone is a day away from UTC.
func firstShown(wall time.Time, loc *time.Location) time.Time {
	at := wall.Add(-24 * time.Hour).In(loc)
	for {
		_, offset := at.Zone()
		change := nextZoneChange(at)
		shown := wall.Add(-time.Duration(offset) * time.Second).In(loc)
		switch {
		case !shown.After(at): // the change itself went past it
			return at
		case change.IsZero() || shown.Before(change):
			return shown
		}
		at = change
	}
}

func sameDate(a, b time.Time) bool {
	aYear, aMonth, aDay := a.Date()
	bYear, bMonth, bDay := b.Date()
	return aYear == bYear && aMonth == bMonth && aDay == bDay
}
