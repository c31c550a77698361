package outbox

import "testing"

func TestRateMarkCountsOnlyWhileItIsTrue(t *testing.T) {
	const noted = 1_000_000
	marked := Target{Mode: "real", rateSetting: "20/s", rateNotedAt: noted}
	offline := marked
	offline.OfflineSince = new(int64)
	for name, c := range map[string]struct {
		target Target
		now    int64
		want   string
	}{
		"a minute old":           {marked, noted + 60_000, "20/s"},
		"its relay has died":     {marked, noted + 180_000, ""},
		"the clock was set back": {marked, noted - 180_000, ""},
		"the target is offline":  {offline, noted, ""},
	} {
		if got := c.target.HeldByRate(c.now); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
