package mapping

import (
	"strings"
	"testing"
)

func TestCompileSaysWhere(t *testing.T) {
	for _, c := range []struct {
		rules Rules
		want  string
	}{
		{Rules{}, "map is missing: give a jq expression that makes an order of a body, or a preset that has one"},
		{Rules{Map: "{\n  a: 1,\n  b: .x .y z\n}"}, `map, line 3: unexpected token "z", in: b: .x .y z`},
		{Rules{Map: "if .a then\n  { b: 1 }\n"}, `map, line 2: it ends too early: an end, a bracket or a quote is missing, in: { b: 1 }`},
		{Rules{Map: ".", Ask: ".a\n| lower(.b)"}, `ask, line 2: function not defined: lower/1, in: | lower(.b)`},
		{Rules{Map: ".", Each: ".x | $body"}, `each, line 1: variable not defined: $body; known are $event, $headers, $asked, $with and $url, in: .x | $body`},
		{Rules{Map: "input"}, "map: input(s)/0 is not allowed: the body is ."},
		{Rules{Map: `import "a" as a; .`}, `map: cannot load module: "a": everything stands in the expression itself`},
		{Rules{Map: "skip"}, "map, line 1: function not defined: skip/0, in: skip"},
		{Rules{Map: ".", MinorUnits: "venmo"}, `minor-units "venmo" is not known: use iso, stripe, paypal or adyen`},
		{Rules{Map: ".a b", Each: ".c d"}, "each, line 1: unexpected token \"d\", in: .c d\nmap, line 1: unexpected token \"b\", in: .a b"},
	} {
		m, err := Compile(c.rules)
		if m != nil || err == nil || err.Error() != c.want {
			t.Errorf("%+v:\n got %v\nwant %s", c.rules, err, c.want)
		}
	}
	if _, err := Compile(Rules{Map: `.a | "` + strings.Repeat("é", 500) + `" 5`}); err == nil || len(err.Error()) > 300 {
		t.Error(err)
	}
}
