package offsite

import (
	"testing"
	"time"
)

func TestInterval(t *testing.T) {
	for megabytes, hours := range map[int64]time.Duration{0: 1, 36: 1, 37: 2, 100: 4, 240: 12, 241: 24, 5000: 24} {
		if got := interval(megabytes * 1e6); got != hours*time.Hour {
			t.Errorf("%d MB: %v, want %d hours", megabytes, got, hours)
		}
	}
}

// A shop that wants an upload each minute, by closings or retries, gets as many as fit into any 24 hours, and no more.
func TestBudget(t *testing.T) {
	for megabytes, wantOfDay := range map[int64]int{5: 192, 300: 3, 500: 1, 990: 1, 3000: 1} {
		bytes := megabytes * 1e6
		var sent budget
		var times []time.Time
		start := time.UnixMilli(0)
		for now := start; now.Before(start.Add(3 * day)); now = now.Add(time.Minute) {
			if !sent.roomAt(now, bytes, allowance(bytes)).After(now) {
				sent = sent.with(now, bytes)
				times = append(times, now)
			}
		}
		if len(times) != 3*wantOfDay {
			t.Errorf("%d MB: %d uploads in three days, want %d", megabytes, len(times), 3*wantOfDay)
		}
		for i := wantOfDay; i < len(times); i++ {
			if times[i].Sub(times[i-wantOfDay]) < day {
				t.Fatalf("%d MB: upload %d is one too many within a day", megabytes, i)
			}
		}
	}
}
