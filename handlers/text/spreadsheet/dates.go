package spreadsheet

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"comanda/store/shop"
)

// The orders of a date that a person can choose.
const (
	DayFirst   = "dmy"
	MonthFirst = "mdy"
)

// Dates reads the dates of a column.
type Dates struct {
	order    string
	from1904 bool
}

// Dates learns whether the columns' dates begin with the day. chosen is DayFirst, MonthFirst or "", and counts where
// their cells don't tell.
func (s Sheet) Dates(chosen string, columns ...int) Dates {
	var dayFirst, monthFirst bool
	for _, row := range s.Rows {
		day, _ := splitClock(row.Cell(columns...).Text)
		dmy, mdy := dayReadings(day)
		dayFirst, monthFirst = dayFirst || (mdy.IsZero() && !dmy.IsZero()), monthFirst || (dmy.IsZero() && !mdy.IsZero())
	}
	if dayFirst && !monthFirst {
		chosen = DayFirst
	} else if monthFirst && !dayFirst {
		chosen = MonthFirst
	}
	return Dates{chosen, s.from1904}
}

// Read reads a date, in zone unless it names its own offset. timed is false for a day without a time.
func (d Dates) Read(c Cell, zone *time.Location) (t time.Time, timed bool, faults Remarks) {
	if serial, err := strconv.ParseFloat(strings.Replace(c.Text, ",", ".", 1), 64); err == nil {
		switch {
		case serial > 30_000 && serial < 80_000: // a spreadsheet's days, 1982 to 2119
			days, part := math.Modf(serial)
			if d.from1904 {
				days += 1462
			}
			return time.Date(1899, 12, 30+int(days), 0, 0, int(math.Round(part*86400)), 0, zone), part != 0, nil
		case serial > 1e9 && serial < 4e9:
			return time.Unix(int64(serial), 0), true, nil
		}
	}
	day, clock := splitClock(c.Text)
	dmy, mdy := dayReadings(day)
	switch {
	case dmy.IsZero() && mdy.IsZero():
		return t, false, fault(noDate, c.Text)
	case dmy.IsZero() || mdy.IsZero() || dmy.Equal(mdy) || d.order == DayFirst:
		t = cmp.Or(dmy, mdy)
	case d.order == MonthFirst:
		t = mdy
	default:
		return t, false, fault(AmbiguousDate, c.Text)
	}
	seconds := 0
	if clock != nil {
		seconds, zone = readClock(clock, zone)
	}
	return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, seconds, 0, zone), seconds != 0, nil
}

// The groups are hour, minute, second, a or p, the zone's name, and the offset's sign, hours and minutes.
var clockPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`[t ]([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:[.,]\d+)?)? ?(?:([ap])\.? ?m\.?)? ?([a-z]*)\.? ?(?:([-+])(\d\d?):?(\d\d)?)?(?: [a-z]+)?$`)
})

func splitClock(s string) (day string, clock []string) {
	s = shop.Fold(s)
	if clock = clockPattern().FindStringSubmatch(s); clock != nil {
		s = strings.TrimSuffix(s, clock[0])
	}
	return s, clock
}

func readClock(clock []string, zone *time.Location) (seconds int, _ *time.Location) {
	n := func(i int) int {
		n, _ := strconv.Atoi(clock[i]) // an absent group is 0
		return n
	}
	hour := n(1)
	if clock[4] != "" {
		hour %= 12
	}
	if clock[4] == "p" {
		hour += 12
	}
	switch offset := n(7)*3600 + n(8)*60; {
	case clock[6] == "-":
		zone = time.FixedZone("", -offset)
	case clock[6] == "+", clock[5] == "z", clock[5] == "utc", clock[5] == "gmt":
		zone = time.FixedZone("", offset)
	}
	return hour*3600 + n(2)*60 + n(3), zone
}

var (
	monthNames = strings.Fields("jan feb mar apr may jun jul aug sep oct nov dec ene feb mar abr may jun jul ago sep oct nov dic")
	// Words of a long date that say nothing more.
	fillers = strings.Fields("de del of at a las monday tuesday wednesday thursday friday saturday sunday mon tue wed thu fri sat sun " +
		"lunes martes miercoles jueves viernes sabado domingo")
)

// dayReadings returns the day if it comes first, and if the month does; zero where there is no such day. A date that
// begins with its year or names its month has the same reading twice.
func dayReadings(s string) (dmy, mdy time.Time) {
	parts := slices.DeleteFunc(strings.Fields(Words(s)), func(w string) bool { return slices.Contains(fillers, w) })
	if len(parts) == 1 && len(parts[0]) == 8 {
		parts = []string{parts[0][:4], parts[0][4:6], parts[0][6:]}
	}
	if len(parts) != 3 {
		return dmy, mdy
	}
	named := -1
	for i, p := range parts[:2] {
		if month := slices.Index(monthNames, p[:min(len(p), 3)]); month >= 0 {
			named, parts[i] = i, strconv.Itoa(month%12+1)
		}
	}
	day := func(y, m, d int) time.Time {
		year := parts[y]
		if len(year) == 2 {
			year = "20" + year
		}
		t, _ := time.Parse("2006-1-2", fmt.Sprintf("%s-%s-%s", year, parts[m], parts[d])) // zero for an impossible day
		return t
	}
	switch {
	case len(parts[0]) == 4:
		dmy = day(0, 1, 2)
	case named >= 0:
		dmy = day(2, named, 1-named)
	default:
		return day(2, 1, 0), day(2, 0, 1)
	}
	return dmy, dmy
}
