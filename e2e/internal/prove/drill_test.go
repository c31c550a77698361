package prove

import (
	"testing"
	"time"
)

// A report fits in one line, which says so when its figures come from tmpfs.
func TestDrillLine(t *testing.T) {
	r := DrillReport{Kills: 312, Cuts: 4120, Sync: SyncReport{Median: 4100 * time.Microsecond, P99: 31 * time.Millisecond}}
	if got, want := r.String(), "312 kills · 4,120 power cuts · 0 lost · 0 doubled · this disk syncs in 4.1 ms (p99 31 ms)"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	r.Volatile, r.Corrupt, r.Lost = true, 1, 2
	if got, want := r.String(), "312 kills · 4,120 power cuts · 2 lost · 0 doubled · 1 damaged · 0 in part · this disk syncs in 4.1 ms (p99 31 ms) · on tmpfs"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if r.held() {
		t.Error("a drill that has lost something held")
	}
	if s := syncReport([]time.Duration{time.Microsecond, 2 * time.Microsecond, time.Millisecond}); !s.TooFast || s.P99 != 2*time.Microsecond {
		t.Errorf("%+v", s)
	}
}
