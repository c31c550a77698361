package schedule

import (
	"strings"
	"testing"
	"time"
)

func TestNextSlots(t *testing.T) {
	santiago := zone(t, "America/Santiago") // Sunday, 8 September 2024, began at 01:00
	friday := time.Date(2024, time.September, 6, 12, 0, 0, 0, santiago)
	for spec, want := range map[string]string{
		"0 * * * 0":             "08T01 08T02 08T03",
		"0 * * * 1":             "09T00 09T01 09T02",
		"CRON_TZ=UTC 0 * * * 7": "07T20 07T21 07T22",
		"0 3 * * 1,7":           "08T03 09T03 15T03",
		"0 3 * * SAT-7":         "07T03 08T03 14T03",
		"0 3 * * 1-7/3":         "08T03 09T03 12T03",
		"0 3 * * 2-7/3":         "10T03 13T03 17T03",
	} {
		schedule, err := Parse(spec)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for at := schedule.Next(friday); len(got) < 3; at = schedule.Next(at) {
			got = append(got, at.Format("02T15"))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %s, want %s", spec, got, want)
		}
	}
}

func TestParseSchedule(t *testing.T) {
	for _, good := range []string{"@every 10s", "@every 1ms", "*/5 * * * *", "@hourly"} {
		if _, err := Parse(good); err != nil {
			t.Errorf("%q: %v", good, err)
		}
	}
	for _, bad := range []string{"", "TZ=UTC", "CRON_TZ=Mars/Olympus * * * * *", "often", "0 0 30 2 *", "@every -1s x"} {
		if _, err := Parse(bad); err == nil || strings.Contains(err.Error(), "runtime error") {
			t.Errorf("%q: %v, want a sentence", bad, err)
		}
	}
}
