package systemd

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"
)

func TestLongStartKeepsAskingForTime(t *testing.T) {
	socket := manager(t, "", "")
	var log bytes.Buffer
	progress, done := NewService().starting(slog.New(slog.NewTextHandler(&log, nil)), 5*time.Millisecond)
	progress("step 2 of 3")
	for range 3 {
		if got := heard(t, socket); got != "EXTEND_TIMEOUT_USEC=90000000\nSTATUS=step 2 of 3" {
			t.Errorf("heard %q", got)
		}
	}
	done()
	progress("after the start")
	if strings.Count(log.String(), "step 2 of 3") < 3 || strings.Contains(log.String(), "after the start") {
		t.Error(log.String())
	}
}

func TestAStopAsksForItsTime(t *testing.T) {
	socket := manager(t, "", "")
	NewService().Stopping(10 * time.Minute)
	for _, want := range []string{"STOPPING=1", "EXTEND_TIMEOUT_USEC=690000000"} {
		if got := heard(t, socket); got != want {
			t.Errorf("heard %q, want %q", got, want)
		}
	}
}
