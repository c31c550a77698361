package jq

import (
	"errors"
	"strings"
	"testing"
)

func TestDeepExpressionsAreRefused(t *testing.T) {
	nested := func(open, inner, close string) func(int) string {
		return func(n int) string { return strings.Repeat(open, n) + inner + strings.Repeat(close, n) }
	}
	for name, c := range map[string]struct {
		source func(n int) string
		most   int
		want   error
	}{
		"brackets":  {nested("[", ".", "]"), maxLevels, errTooDeep},
		"objects":   {nested("{a:", ".", "}"), maxLevels, errTooDeep},
		"signs":     {nested("-", "1", ""), maxLevels, errTooDeep},
		"a sum":     {nested("1+", "1", ""), maxLevels, errTooDeep},
		"pipes":     {nested(".|", ".", ""), maxLevels, errTooDeep},
		"a path":    {nested(".a", "", ""), maxLevels, errTooDeep},
		"a pattern": {func(n int) string { return ". as " + nested("[", "$x", "]")(n) + " | $x" }, maxLevels, errTooDeep},
		"functions": {nested("def f: ", ".", "; f"), maxLevels, errTooDeep},
		"a list":    {nested("1,", "1", ""), maxParts, errTooLong},
		"elif":      {func(n int) string { return "if . then 1 " + strings.Repeat("elif . then 1 ", n) + "end" }, maxParts, errTooLong},
		"a text":    {func(n int) string { return `"` + strings.Repeat(`\(1)`, n) + `"` }, maxParts, errTooLong},
	} {
		if _, err := Parse(c.source(c.most - 3)); err != nil {
			t.Errorf("%s within the limit: %v", name, err)
		}
		source := c.source(c.most + 3)
		_, compiled := Compile(source, nil)
		_, checked := CompileChecked(source, nil, nil)
		_, guessing := CompileGuessingOrder(source, nil, true)
		for _, err := range []error{compiled, checked, guessing} {
			if !errors.Is(err, c.want) {
				t.Errorf("%s beyond the limit: %v", name, err)
			}
		}
	}
	tooDeep := nested("[", ".a, now", "]")(maxLevels + 1)
	if Uses(tooDeep, "now") || len(Analyze(tooDeep).Paths) > 0 {
		t.Error("an expression that is too deep was walked")
	}
}
