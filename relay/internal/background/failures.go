package background

import (
	"log/slog"
	"time"

	"comanda/schema/translate"
)

// Failures tracks consecutive failed passes, mostly caused by the disk. It logs them once, and spaces the retries up to
// longestBackoff apart, independently of the schedule.
type Failures struct {
	Log *slog.Logger

	failures int
	since    time.Time
	said     string
}

// longestBackoff bounds Failures.Wait.
const longestBackoff = 10 * time.Second

// Failed records a failed pass.
func (t *Failures) Failed(err error) {
	t.failures++
	if t.failures == 1 {
		t.since = time.Now()
	}
	if text := translate.Text(err); text != t.said && t.failures <= 3 { // errors that alternate must not fill the log
		t.said = text
		t.Log.Warn("pass failed; it is tried again, and this is said once", "error", err)
		return
	}
	t.Log.Debug("pass failed", "error", err, "failures", t.failures)
}

// Passed records a good pass.
func (t *Failures) Passed() {
	if t.failures > 0 {
		t.Log.Info("passes succeed again", "failures", t.failures, "after", time.Since(t.since).Round(time.Millisecond))
	}
	t.failures, t.said = 0, ""
}

// Wait is the backoff: one second, doubling with each failure; 0 without failures.
func (t *Failures) Wait() time.Duration {
	if t.failures == 0 {
		return 0
	}
	return min(longestBackoff, time.Second<<min(t.failures-1, 10))
}
