package db

import (
	"strings"
	"testing"
	"time"
)

func TestFaultOfAServerAsksForNoRestart(t *testing.T) {
	for says, state := range map[string]WriterState{
		"write lock":   {Doing: Locked},
		"standby":      {Doing: Syncing},
		"out of reach": {Doing: Working, Unreached: time.Minute},
	} {
		state.For, state.OnServer = time.Minute, true
		if cause, detail, wedged := state.Stall(time.Second); cause == "" || wedged || !strings.Contains(detail, says) {
			t.Errorf("%q: %q, wedged %v; want %q", cause, detail, wedged, says)
		}
	}
}
