//go:build linux || darwin || windows

package platform

import (
	"testing"
	"time"
)

func TestBootClockAdvancesWithinOneBoot(t *testing.T) {
	boot, before := BootClock()
	time.Sleep(50 * time.Millisecond) // more than two ticks of Windows
	_, after := BootClock()
	if boot == "" || boot != readBootID() || after <= before {
		t.Errorf("boot %q at %d ms, then %q at %d ms", boot, before, readBootID(), after)
	}
}

func TestTemporaryFolderIsMeasured(t *testing.T) {
	dir := tempDir(t)
	usage, err := UsageOf(dir)
	noError(t, err)
	if usage.Free == 0 || usage.Free > usage.Total || usage.Filesystem == "" {
		t.Errorf("its usage is %+v", usage)
	}
	if !SameDisk(dir, tempDir(t)) {
		t.Error("its neighbour is on another disk")
	}
}
