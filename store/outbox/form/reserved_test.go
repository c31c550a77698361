package form

import (
	"strings"
	"testing"
)

func TestStepKeysDifferAndAreBounded(t *testing.T) {
	long := strings.Repeat("k", 1000)
	hashed := strings.Split(StepKey(long, "a", 0, false), ":")[1]
	seen := map[string]bool{}
	for _, run := range []string{"r", "r:a", "r%3Aa", "r:a:0", long, long[1:], hashed, strings.Repeat(":", 100)} {
		for _, step := range []string{"a", "undo", strings.Repeat("s", 40)} {
			for _, key := range []string{StepKey(run, step, 0, false), StepKey(run, step, 999, false), StepKey(run, step, 999, true)} {
				if seen[key] || len(key) >= 170 || !IsStepKey(key) {
					t.Errorf("%q is doubled, too long, or no step's", key)
				}
				seen[key] = true
				if CheckKey(Ticket{AggregateID: "ana", EffectType: "mail", Key: key}, "mail") == nil {
					t.Errorf("an application may take %q", key)
				}
			}
		}
	}
}
