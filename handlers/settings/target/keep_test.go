package target

import (
	"testing"
	"time"
)

func TestKeep(t *testing.T) {
	for text, want := range map[string]time.Duration{"": 0, "7d": 7 * day, "36500d": 36500 * day, "90m": 90 * time.Minute, "0s": time.Millisecond, "0d": time.Millisecond} {
		if got, err := (Config{Keep: text}).KeptFor(); got != want || err != nil {
			t.Errorf("%q is %s (%v), want %s", text, got, err, want)
		}
	}
	for _, text := range []string{"7", "d", "-1d", "-1h", "1.5d", "7 days", "for ever", "36501d", "99999999999d", "876001h"} {
		if faults := (Config{Keep: text}).Check(); len(faults) != 1 || faults[0].Key != "keep" {
			t.Errorf("%q: %v", text, faults)
		}
	}
}
