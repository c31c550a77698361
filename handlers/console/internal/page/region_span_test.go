package page

import (
	"testing"
	"time"
)

func TestSpanOfADayWithoutMidnight(t *testing.T) {
	santiago, err := time.LoadLocation("America/Santiago")
	if err != nil {
		t.Fatal(err)
	}
	chile := Region{Day: "02-01-2006", Hours: hours24}
	for _, typed := range []string{"06-09-2026", "6-9-2026", "2026-09-06"} {
		first, next, _ := chile.Span(typed, santiago)
		if got := first.Format(time.RFC3339) + " " + next.Format(time.RFC3339); got != "2026-09-06T01:00:00-03:00 2026-09-07T00:00:00-03:00" {
			t.Errorf("%s spans %s", typed, got)
		}
	}
}
