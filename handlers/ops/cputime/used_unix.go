//go:build unix

package cputime

import (
	"syscall"
	"testing"
	"time"
)

// Used is the CPU time that this process has used in user mode.
func Used(t testing.TB) time.Duration {
	t.Helper()
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		t.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano())
}
