package db

import (
	"strings"
	"testing"
	"time"

	"comanda/schema/health"
)

func TestFaultOfAServerAsksForNoRestart(t *testing.T) {
	for says, state := range map[string]WriterState{
		"write lock":   {Doing: Locked},
		"standby":      {Doing: Syncing},
		"out of reach": {Doing: Working, Unreached: time.Minute},
	} {
		state.For, state.OnServer = time.Minute, true
		all := state.Problems(time.Second)
		if len(all) == 0 || all[0].Level == health.Wedged || !strings.Contains(all[0].String(), says) {
			t.Errorf("%q, of which %q wedged; want %q", all, all.AtLeast(health.Wedged), says)
		}
	}
}
