package jq

import (
	"fmt"
	"strings"
	"testing"
	_ "time/tzdata" // the zones of the tests, whatever the machine knows
)

func runCronNext(t *testing.T, after, spec, zone any) ([]any, error) {
	program := compiled(t, `. as [$after, $spec, $zone] | $after | cron_next($spec; $zone)`)
	return program.Run(t.Context(), Bounds{Results: 1}, []any{after, spec, zone})
}

func TestCronNext(t *testing.T) {
	for _, c := range []struct{ after, spec, zone, want string }{
		{"2030-01-31T12:00:00Z", "0 9 * * *", "Europe/Madrid", "2030-02-01T08:00:00Z"},
		{"2030-01-31T08:00:00Z", "0 9 * * *", "Europe/Madrid", "2030-02-01T08:00:00Z"}, // strictly after
		{"2030-01-31t07:59:59.999z", "0 9 * * *", "Europe/Madrid", "2030-01-31T08:00:00Z"},
		{"2030-01-31T01:00:00-06:00", "0 9 * * *", "UTC", "2030-01-31T09:00:00Z"}, // the input's offset is not the zone
		{"2030-01-31T12:00:00Z", "0 9 * * 7", "Etc/GMT+6", "2030-02-03T15:00:00Z"},
		{"2030-01-31T12:00:00Z", "@hourly", "Asia/Kathmandu", "2030-01-31T12:15:00Z"},
		{"2030-01-31T12:03:00Z", "@every 10m", "Asia/Kathmandu", "2030-01-31T12:10:00Z"},
		{"2030-01-31T12:00:00Z", "0 0 29 2 *", "UTC", "2032-02-29T00:00:00Z"},
		{"2027-03-13T12:00:00Z", "30 2 * * *", "America/New_York", "2027-03-14T07:00:00Z"}, // 02:30 is skipped
		{"2027-11-07T05:30:00Z", "30 1 * * *", "America/New_York", "2027-11-08T06:30:00Z"}, // 01:30 occurs twice
		{"2027-11-07T05:30:00Z", "30 * * * *", "America/New_York", "2027-11-07T06:30:00Z"},
	} {
		results, err := runCronNext(t, c.after, c.spec, c.zone)
		if err != nil {
			t.Fatalf("%v: %v", c, err)
		}
		if results[0] != c.want {
			t.Errorf("%v: got %v", c, results[0])
		}
	}
}

func TestCronNextRefusesBadInput(t *testing.T) {
	const noon, daily = "2030-01-31T12:00:00Z", "0 9 * * *"
	huge := strings.Repeat("1,", 1<<19)
	for i, c := range []struct {
		after, spec, zone any
		want              string
	}{
		{1896091200.0, daily, "UTC", "RFC 3339"},
		{"2030-01-31T12:00:00", daily, "UTC", "RFC 3339"},
		{huge, daily, "UTC", "RFC 3339"},
		{"9999-12-31T12:00:00Z", daily, "UTC", "found no slot"},
		{"2096-03-01T00:00:00Z", "0 0 29 2 *", "UTC", "found no slot"}, // the parser looks five years ahead, and 2100 is no leap year
		{noon, nil, "UTC", "must be a string"},
		{noon, "", "UTC", "can't be read"},
		{noon, "0 25 * * *", "UTC", "can't be read"},
		{noon, "0 0 30 2 *", "UTC", "never comes round"},
		{noon, ", * * * *", "UTC", "never comes round"},
		{noon, "@every 0s", "UTC", "does not go forward"},
		{noon, huge + "1 * * * *", "UTC", "may have 1024"},
		{noon, "CRON_TZ=Asia/Tokyo " + daily, "UTC", "second argument"},
		{noon, daily, "Mars/Olympus", "the zone must be"},
		{noon, daily, "Local", "the zone must be"},
		{noon, daily, "localtime", "the zone must be"},
		{noon, daily, "", "the zone must be"},
		{noon, daily, nil, "the zone must be"},
		{noon, daily, huge, "the zone must be"},
	} {
		_, err := runCronNext(t, c.after, c.spec, c.zone)
		message := fmt.Sprint(err)
		if !strings.Contains(message, c.want) || len(message) > 300 {
			t.Errorf("case %d: got %.400s, want %q", i, message, c.want)
		}
	}
}
