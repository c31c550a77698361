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
	case err != nil:
		return Period{}, fmt.Errorf("%q is no date: write it like 2026-11-30, or as yesterday", date)
	case day.Year() < 1970 || day.Year() > 9000:
		return Period{}, fmt.Errorf("%q is no date of the years 1970 to 9000: check its year", date)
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

// Range is the span of a period that Through has made.
const Range = "range"

// mostYears bounds a period, whose steps each cost a read.
const mostYears = 50

// Through is the period from p's beginning to the end of a date, which is written as for PeriodOf.
func (p Period) Through(date string, now time.Time) (Period, error) {
	last, err := PeriodOf(Day, date, now)
	switch {
	case err != nil:
		return p, err
	case last.From.Before(p.From):
		return p, fmt.Errorf("the period would end on %s, before its beginning on %s: swap the dates", last.FirstDay(), p.FirstDay())
	case last.From.Equal(p.From):
		return last, nil
	case last.From.After(p.From.AddDate(mostYears, 0, 0)):
		return p, fmt.Errorf("a period may have %d years at most", mostYears)
	}
	return Period{Range, p.From, last.To}, nil
}

// days is how many the period has.
func (p Period) days() int {
	return int(calendarDay(p.To).Sub(calendarDay(p.From)) / (24 * time.Hour))
}

// Before is the month or the year before, and for any other period as many days.
func (p Period) Before() Period {
	first := calendarDay(p.From)
	switch p.Span {
	case Year:
		first = first.AddDate(-1, 0, 0)
	case Month:
		first = first.AddDate(0, -1, 0)
	default:
		first = first.AddDate(0, 0, -p.days())
	}
	return Period{p.Span, beginning(first, p.From.Location()), p.From}
}

// Earlier is the moment of the period before that corresponds to one of this period. The 31st of March gives the end of February.
func (p Period) Earlier(t time.Time) time.Time {
	earlier := t.AddDate(0, 0, -p.days())
	switch p.Span {
	case Year:
		earlier = t.AddDate(-1, 0, 0)
	case Month:
		earlier = t.AddDate(0, -1, 0)
	}
	if earlier.After(p.From) {
		return p.From
	}
	return earlier
}

// Hour is a step of a day.
const Hour = "hour"

// Step is the span of the period's steps: Hour, Day, Month or Year.
func (p Period) Step() string {
	switch {
	case p.Span == Day:
		return Hour
	case p.days() <= 62:
		return Day
	case p.days() <= 3*366:
		return Month
	}
	return Year
}

// Bounds cuts the period into its steps, in Unix milliseconds. The first and the last may be shorter than the others.
func (p Period) Bounds() (all []int64) {
	for t := p.From; t.Before(p.To); {
		all = append(all, t.UnixMilli())
		day := calendarDay(t)
		switch p.Step() {
		case Hour:
			t = t.Add(time.Hour)
		case Day:
			t = beginning(day.AddDate(0, 0, 1), t.Location())
		case Month:
			t = beginning(day.AddDate(0, 1, 1-day.Day()), t.Location())
		default:
			t = beginning(day.AddDate(0, 0, 1-day.YearDay()).AddDate(1, 0, 0), t.Location())
		}
	}
	return append(all, p.To.UnixMilli())
}
