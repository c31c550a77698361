//go:build unix

package platform

import "time"

// Stopwatch returns a function that tells the time since this call, to a microsecond.
func Stopwatch() (elapsed func() time.Duration) {
	began := time.Now()
	return func() time.Duration { return time.Since(began) }
}

// AwakeNow reads a clock for intervals that stands still while the machine sleeps, as Go's does here.
func AwakeNow() time.Time { return time.Now() }
