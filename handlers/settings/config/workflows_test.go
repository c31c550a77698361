package config

import (
	"strings"
	"testing"
)

func TestWrongKeysOfAWorkflow(t *testing.T) {
	const step = "\n[[workflow.w.step]]\nname = 'a'\neffect = 'do'\n"
	const notWhole = "line 2: workflow w: max-runs must be a whole number of at least 1"
	for keys, want := range map[string]string{
		"max-runs = 0":                           notWhole,
		"max-runs = -1":                          notWhole,
		"max-runs = '5'":                         notWhole,
		"max-runs = 2.5":                         notWhole,
		"max-runs = 1_000_001":                   "line 2: workflow w: max-runs must be a number from 1 to 1000000",
		"max-runs = 4_294_967_297":               "line 2: workflow w: max-runs must be a number from 1 to 1000000", // 1 in 32 bits
		"max-runs-by = '.input.a'":               "line 2: workflow w: max-runs-by needs max-runs",
		"exclusive = 'queue'\nmax-runs = 1":      "line 3: workflow w: max-runs and exclusive both",
		"again = '.input'\nmax-runs = 1":         "line 3: workflow w: max-runs excludes again",
		"max-runs = 1\nmax-runs-by = '.steps.a'": "line 3: workflow w: max-runs-by",
		"on-end-input = true":                    "line 2: workflow w: on-end-input needs on-end",
		"on-end-input = '.input'":                "line 2: workflow w: on-end-input must be true or false",
	} {
		_, err := Read(write(t, "[workflow.w]\n"+keys+step), flags)
		if err == nil {
			t.Errorf("%s: it is accepted", keys)
			continue
		}
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", keys, err, want)
		}
	}
}
