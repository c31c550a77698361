package relay

import (
	"log/slog"
	"time"
)

// failedPasses tracks consecutive failed passes, mostly caused by the disk. It logs them once, and spaces the retries up to
// longestPassBackoff apart, independently of the schedule.
type failedPasses struct {
	log      *slog.Logger
	failures int
	since    time.Time
	said     string
}

const longestPassBackoff = 10 * time.Second

// failed records a failed pass.
func (t *failedPasses) failed(err error) {
	t.failures++
	if t.failures == 1 {
		t.since = time.Now()
	}
	if text := err.Error(); text != t.said && t.failures <= 3 { // errors that alternate must not fill the log
		t.said = text
		t.log.Warn("pass failed; it is tried again, and this is said once", "error", err)
		return
	}
	t.log.Debug("pass failed", "error", err, "failures", t.failures)
}

// passed records a good pass.
func (t *failedPasses) passed() {
	if t.failures > 0 {
		t.log.Info("passes succeed again", "failures", t.failures, "after", time.Since(t.since).Round(time.Millisecond))
	}
	t.failures, t.said = 0, ""
}

// wait is the backoff: one second, doubling with each failure; 0 without failures.
func (t *failedPasses) wait() time.Duration {
	if t.failures == 0 {
		return 0
	}
	return min(longestPassBackoff, time.Second<<min(t.failures-1, 10))
}
