package mapping

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"comanda/schema/jq"
	"comanda/store/lab/testrun"
)

// An expression without an end ends all the same, by time or by memory, whichever comes first on this machine.
func TestEndlessExpressions(t *testing.T) {
	testrun.Slow(t, "waits in real time")
	ended := regexp.MustCompile(`^map (did not end within 1 s|took more than 128 MiB of memory|would make a text or an array of more than 32 MiB)`)
	for _, expression := range []string{
		`last(repeat(1))`, `[range(1e12)]`, `"x" * 1e12`, `def f: 1 + f; f`, `[range(1e9) | "x" * 100000]`, `reduce range(60) as $i ("x"; . + .)`,
	} {
		if got := mapped(t, expression, `{}`); !ended.MatchString(got) {
			t.Errorf("%s: %s", expression, got)
		}
	}
}

// The inbox tries a delivery again after an ErrLimit, since the machine may have been busy.
func TestLimits(t *testing.T) {
	for bound, want := range map[error]string{jq.ErrTime: "x did not end within 1 s", jq.ErrMemory: "x took more than 128 MiB"} {
		if err := (&expression{name: "x"}).failure(bound, 1); !errors.Is(err, ErrLimit) || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %v", want, err)
		}
	}
}
