package report

import (
	"fmt"
	"time"
)

// The spans of a period. A week begins on Monday.
const (
	Day   = "day"
	Week  = "week"
	Month = "month"
)

// Period is a run of whole days in a time zone.
type Period struct {
	Span string    `json:"period"`
	From time.Time `json:"from"`
	To   time.Time `json:"to"` // the first moment after it
}

// PeriodOf returns the period around a date, in now's zone. The date is like 2026-11-30, "yesterday", or "" for today.
func PeriodOf(span, date string, now time.Time) (Period, error) {
	day, err := time.Parse(time.DateOnly, date)
	switch {
	case date == "", date == "today", date == "hoy":
		day = calendarDay(now)
	case date == "yesterday", date == "ayer":
		day = calendarDay(now).AddDate(0, 0, -1)
	case err != nil || day.Year() < 1970 || day.Year() > 9000:
		return Period{}, fmt.Errorf("%q is no date: write it like 2026-11-30, or as yesterday", date)
	}
	next := day.AddDate(0, 0, 1)
	switch span {
	case Day:
	case Week:
		day = day.AddDate(0, 0, -(int(day.Weekday())+6)%7)
		next = day.AddDate(0, 0, 7)
	case Month:
		day = day.AddDate(0, 0, 1-day.Day())
		next = day.AddDate(0, 1, 0)
	default:
		return Period{}, fmt.Errorf("%q is no period: say day, week or month", span)
	}
	return Period{span, beginning(day, now.Location()), beginning(next, now.Location())}, nil
}

// calendarDay is t's date at midnight in UTC, where every day has 24 hours.
func calendarDay(t time.Time) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC)
}

// beginning is the first moment of a calendarDay in a zone. Midnight won't do: Santiago skips it, and Havana has two.
func beginning(day time.Time, zone *time.Location) time.Time {
	t := day.Add(-15 * time.Hour).In(zone)
	for calendarDay(t).Before(day) {
		t = t.Add(15 * time.Minute)
	}
	return t
}

// Last is the period's last second.
func (p Period) Last() time.Time { return p.To.Add(-time.Second) }

// FirstDay is the period's first date, as PeriodOf reads it.
func (p Period) FirstDay() string { return p.From.Format(time.DateOnly) }

// LastDay is its last date.
func (p Period) LastDay() string { return p.Last().Format(time.DateOnly) }

// bounds cuts a day into hours, and a longer period into days, in Unix milliseconds.
func (p Period) bounds() (all []int64) {
	for t := p.From; t.Before(p.To); {
		all = append(all, t.UnixMilli())
		if p.Span == Day {
			t = t.Add(time.Hour)
		} else {
			t = beginning(calendarDay(t).AddDate(0, 0, 1), t.Location())
		}
	}
	return append(all, p.To.UnixMilli())
}
