package jq_test

import (
	"slices"
	"strings"
	"testing"

	"comanda/schema/jq"
)

func TestPathsIn(t *testing.T) {
	// needed lists the paths that must not be null, with ? after one in a branch. direct lists those that a Go workflow is checked by.
	for _, c := range []struct{ source, needed, direct string }{
		{`.a | {n: .b}`, "a.b", "a"},
		{`.a | .b | .c`, "a.b.c", "a"},
		{`{n: .a | .b, m: (.c | .d) + 1}`, "a.b c.d", "a c"},
		{`(.a | .b).c | "\(.d)"`, "a.b.c.d", "a"},
		{`. | .a`, "a", ""},
		{`.a."b-c".d, .a["b-c"], .["e"].f`, "a.b-c.d a.b-c e.f", "a a"},
		{`.a | {b, "c-d", $run}`, "a.b a.c-d", "a"},
		{`.a | .b | tostring`, "a.b", "a"},
		{`.a | . + 1 | tostring`, "a", "a"},

		{`.a[0] | .b`, "a", "a"},
		{`.a["\(1)"].b`, "a", "a"},
		{`.a + {b: 1} | .b`, "a", "a"},
		{`.a | map(.b)`, "a", "a"},
		{`.a | select(has("b")) | .b`, "a", "a"},
		{`.a | .b = 1 | .b`, "a", "a"},
		{`.a as $x | .b`, "a", "a"},
		{`.a | $run | .b`, "a", "a"},
		{`def f: .b; .a | f | .c`, "a", "a"},

		{`.a | .b // 1, .c?, .d == null`, "", "a"},
		{`(.a | .b) // (.c | .d)?`, "", "a c"},
		{`.a? | .b`, "", "a"},
		{`.a | .b | . // 1`, "", "a"},
		{`.a | if has("b") then .b else 0 end`, "a.b?", "a"},
		{`.a | if .b then .b.c else 0 end`, "a.b? a.b.c?", "a"},
		{`.a | if .b then .c else 0 end`, "a.b a.c?", "a"},
		{`.a | .b and .b.c`, "a.b? a.b.c?", "a"},
		{`.a > 0 and .a < 9`, "a a?", "a a"},
		{`if .a > 1 then .a else 0 end`, "a a?", "a a"},
		{`.a | {b} | del(.[] | nulls)`, "a.b?", "a"},
		{`(.a | {b}) | del(.[] | nulls)`, "a.b?", "a"},
		{`(.a | tonumber? // 0), (.b | strings // "x"), (.c | values | ascii_downcase), (.d | select(. != null))`, "", "a b c d"},
		{`(.a | tonumber), (.b | select(. > 0))`, "a b", "a b"},
	} {
		paths := jq.Analyze(c.source).Paths
		var needed, direct []string
		for _, path := range paths {
			text := strings.Join(path.Names, ".")
			if path.InBranch {
				text += "?"
			}
			if !path.ExpectsNull {
				needed = append(needed, text)
			}
			if path.Direct > 0 {
				direct = append(direct, strings.Join(path.Names[:path.Direct], "."))
			}
		}
		if !slices.Equal(needed, strings.Fields(c.needed)) || !slices.Equal(direct, strings.Fields(c.direct)) {
			t.Errorf("%s: needed %q and direct %q, want %q and %q", c.source, needed, direct, c.needed, c.direct)
		}
	}
}
