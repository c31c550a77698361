package driver

import (
	"sync/atomic"
	"time"
)

// clock is a machine's wall clock and its boot clock. They move together, or comanda would take Advance for a clock that
// was set, and shift its due times.
type clock struct {
	began   time.Time
	skipped atomic.Int64 // a time.Duration

	runsSince time.Time // by the real clock; zero if it stands still
}

func newClock(began time.Time) *clock {
	if began.IsZero() {
		began = time.Now()
	}
	return &clock{began: began.Truncate(time.Millisecond)} // as the file has its times
}

func (c *clock) elapsed() time.Duration {
	skipped := time.Duration(c.skipped.Load())
	if c.runsSince.IsZero() {
		return skipped
	}
	return skipped + time.Since(c.runsSince)
}

func (c *clock) now() time.Time { return c.began.Add(c.elapsed()) }

func (c *clock) boot() (name string, ms int64) {
	return "comandatest", (time.Hour + c.elapsed()).Milliseconds()
}

// moveTo returns the time that it has skipped. It leaves a clock that has passed t as it is.
func (c *clock) moveTo(t time.Time) time.Duration {
	skip := max(0, t.Sub(c.now()))
	c.skipped.Add(int64(skip))
	return skip
}
