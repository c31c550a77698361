package e2e

import (
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
)

func TestUnknownLanguageIsRefused(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"prove", "A"}, {"demo"}, {"graph"}} {
		_, stderr, code := e2etest.Run(t, nil, e2etest.BuiltProgram(t), append(args, "--lang", "fr")...)
		if code != 2 || !strings.Contains(stderr, "--lang must be one of") || strings.Count(stderr, "\n") != 1 {
			t.Errorf("%q exits %d: %s", args, code, stderr)
		}
	}
}
