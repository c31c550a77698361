package report

import (
	"fmt"
	"testing"
	"time"
)

func TestPeriodsFollowTheZone(t *testing.T) {
	for _, c := range [][4]string{
		{"America/Mexico_City", Day, "", "2026-11-30T00:00:00-06:00 24h0m0s 24"},
		{"Asia/Kathmandu", Day, "yesterday", "2026-11-30T00:00:00+05:45 24h0m0s 24"},
		{"America/Santiago", Day, "2024-09-08", "2024-09-08T01:00:00-03:00 23h0m0s 23"},
		{"America/Havana", Day, "2024-11-03", "2024-11-03T00:00:00-04:00 25h0m0s 25"},
		{"Europe/Madrid", Week, "2024-10-27", "2024-10-21T00:00:00+02:00 169h0m0s 7"},
		{"Pacific/Kiritimati", Month, "2024-02-29", "2024-02-01T00:00:00+14:00 696h0m0s 29"},
	} {
		zone, err := time.LoadLocation(c[0])
		if err != nil {
			t.Fatal(err)
		}
		p, err := PeriodOf(c[1], c[2], time.Date(2026, 12, 1, 3, 0, 0, 0, time.UTC).In(zone))
		if got := fmt.Sprintf("%s %v %d", p.From.Format(time.RFC3339), p.To.Sub(p.From), len(p.Bounds())-1); err != nil || got != c[3] {
			t.Errorf("%v: %s, %v", c, got, err)
		}
	}
}
