package schedule

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

// This file has two corrections to the cron package.

var rangeToSeven = regexp.MustCompile(`^(\w+)-7(?:/([1-9]\d*))?$`)

// withSundayAsZero rewrites the weekday 7, which crontab allows and the cron package refuses.
func withSundayAsZero(spec string) string {
	fields := strings.Fields(spec)
	if len(fields) < 5 {
		return spec
	}
	var days []string
	for part := range strings.SplitSeq(fields[len(fields)-1], ",") {
		days = append(days, weekdaysOf(part)...)
	}
	fields[len(fields)-1] = strings.Join(days, ",")
	return strings.Join(fields, " ")
}

// weekdaysOf spells out a range that ends with 7. It leaves anything else to the parser.
func weekdaysOf(part string) (days []string) {
	if part == "7" {
		return []string{"0"}
	}
	match := rangeToSeven.FindStringSubmatch(strings.ToLower(part))
	if match == nil {
		return []string{part}
	}
	first := max(slices.Index(strings.Fields("0 1 2 3 4 5 6 7"), match[1]), slices.Index(strings.Fields("sun mon tue wed thu fri sat"), match[1]))
	if first < 0 {
		return []string{part}
	}
	step, _ := strconv.Atoi(cmp.Or(match[2], "1")) // too many digits give the largest number
	for day := first; day <= 7; day += min(step, 8) {
		days = append(days, strconv.Itoa(day%7))
	}
	return days
}

// hourly is a cron spec for every hour. The cron package loses a day that has no midnight, as when summer time begins then.
// So it is asked for one fixed offset at a time.
type hourly struct{ spec cron.SpecSchedule }

// Next returns the first time after t, in the location of t, or zero.
func (h hourly) Next(t time.Time) time.Time {
	from := t.Truncate(time.Second).Add(time.Second)
	if h.spec.Location != time.Local { // which means the location of t
		from = from.In(h.spec.Location)
	}
	for {
		fixed := h.spec
		fixed.Location = time.FixedZone(from.Zone())
		next := fixed.Next(from.Add(-time.Second))
		change := nextZoneChange(from)
		if next.IsZero() || change.IsZero() || next.Before(change) {
			return next.In(t.Location())
		}
		from = change
	}
}

// nextZoneChange is the end of a time's offset, or earlier. It is zero if there is none.
func nextZoneChange(at time.Time) time.Time {
	_, change := at.ZoneBounds()
	// Beyond a zone's listed changes, Go ends every year after 365 days. On a leap year's last day that end has passed.
	if !change.IsZero() && !change.After(at) {
		return change.Add(24 * time.Hour)
	}
	return change
}
