package platform

import (
	"os"
	"testing"
	"time"
)

func TestWatermarkIsRestoredOnlyWithoutItsOriginal(t *testing.T) {
	path := newFile(t, "shop.db", "")
	SetWatermark(path, 9)
	restored := sidecarPrefix(path) + "7"
	noError(t, os.WriteFile(restored, nil, 0o600))
	noError(t, os.Chtimes(restored, time.Time{}, time.Now().Add(-time.Hour)))
	if IdentityOf(restored).BornAt < time.Now().Add(-time.Hour).UnixNano() {
		t.Skip("the temporary folder keeps no birth times, or sets them back")
	}
	if IsWatermarkRestored(path) {
		t.Error("a copy beside the original counts")
	}
	noError(t, Remove(sidecarPrefix(path)+"9"))
	if !IsWatermarkRestored(path) {
		t.Error("a copy passes for the original")
	}
	SetWatermark(path, 7)
	if IsWatermarkRestored(path) {
		t.Error("the copy has outlasted a new watermark")
	}
}
