package whole

import (
	"slices"
	"time"
)

// The backups on a stick are numbered in minutes, by a clock of their own that never goes back and never leaps. Thinning
// reads only those numbers, so a wrong clock of the box makes no backup look old.
const (
	minutesOfHour  = 60
	minutesOfDay   = 24 * minutesOfHour
	minutesOfMonth = 30 * minutesOfDay

	longestPause = 45 * minutesOfDay // a longer one between two backups is taken for a clock that was set
)

// minuteAfter is the number of a backup that is made now, after some others, oldest first. Time counts from the one with the
// latest date before now. So a clock that has been behind adds nothing when it is set right.
func minuteAfter(others []onStick, now time.Time) int {
	next := others[len(others)-1].minute + 1
	var from onStick
	for _, b := range others {
		if b.minute >= 0 && !b.madeAt.After(now) && !b.madeAt.Before(from.madeAt) {
			from = b
		}
	}
	passed := now.Unix()/60 - from.madeAt.Unix()/60
	if passed > longestPause {
		return next
	}
	return max(next, from.minute+int(passed))
}

// minuteOfDay is the number of a first backup. With it the days of the numbers end when the shop's do.
func minuteOfDay(t time.Time) int { return t.Hour()*minutesOfHour + t.Minute() }

// worth says why a backup stays. On a full stick those of the least worth go first.
type worth int

const (
	surplus worth = iota // it does not
	withFlaws
	ofToday
	askedFor
	endsMonth
	endsDay
)

// How many backups stay, beside those of the days.
const (
	newestKept = 4
	hoursKept  = 8
	monthsKept = 6
)

// thin returns the worth of each backup of a series, given by their rising numbers. The newest few stay, and the last one
// of each of the latest hours, days and months. Only periods that have a backup count, so a holiday removes none.
func thin(minutes []int, days int) []worth {
	worths := make([]worth, len(minutes))
	rules := []struct {
		period, count int
		worth         worth
	}{
		{1, newestKept, ofToday},
		{minutesOfHour, hoursKept, ofToday},
		{minutesOfMonth, monthsKept, endsMonth},
		{minutesOfDay, days, endsDay},
	}
	for _, rule := range rules {
		left := rule.count
		for i, minute := range slices.Backward(minutes) {
			endsPeriod := i == len(minutes)-1 || minutes[i+1]/rule.period != minute/rule.period
			if endsPeriod && left > 0 {
				worths[i] = rule.worth
				left--
			}
		}
	}
	return worths
}
