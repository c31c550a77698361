package testrun

import (
	"runtime"
	"testing"
)

// OnlyOn skips a test on other operating systems, and says why. system is "linux", or "unix" for all but Windows. needs
// names what the others lack, such as "/proc".
func OnlyOn(t testing.TB, system, needs string) {
	t.Helper()
	var isHere bool
	switch system {
	case "linux":
		isHere = runtime.GOOS == "linux"
	case "unix":
		isHere = runtime.GOOS != "windows"
	default:
		t.Fatalf("unknown system %q: want linux or unix", system)
	}
	if !isHere {
		t.Skipf("runs only on %s: it needs %s", system, needs)
	}
}
