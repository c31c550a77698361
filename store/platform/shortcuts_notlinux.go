//go:build !linux

package platform

import (
	"context"
	"errors"
	"os"
	"time"
)

// Only Linux has these calls. Each caller has a slower way to the same result.

func sizeWithoutTimes(string, FileID) (size int64, same bool) { return 0, false }

func fallocate(*os.File, int64) error { return errors.ErrUnsupported }

// WatchWrites returns nil, so the caller polls. kqueue would open the file, and Windows may report a write only when the
// file is closed.
func WatchWrites(context.Context, string) <-chan struct{} { return nil }

// WatchDatabase returns false, for the same reasons.
func WatchDatabase(context.Context, string, func()) bool { return false }

// PIDNamespace returns "", so the end of another process shows only by its missing heartbeats.
func PIDNamespace() string { return "" }

// SleepBriefly is time.Sleep.
func SleepBriefly(d time.Duration) { time.Sleep(d) }
