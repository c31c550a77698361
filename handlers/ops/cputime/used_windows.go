package cputime

import (
	"testing"
	"time"

	"golang.org/x/sys/windows"
)

// Used is the CPU time that this process has used in user mode.
func Used(t testing.TB) time.Duration {
	t.Helper()
	var created, exited, kernel, user windows.Filetime
	if err := windows.GetProcessTimes(windows.CurrentProcess(), &created, &exited, &kernel, &user); err != nil {
		t.Fatal(err)
	}
	ticks := int64(user.HighDateTime)<<32 | int64(user.LowDateTime)
	return time.Duration(ticks) * 100 * time.Nanosecond
}
