package jq

import (
	"errors"
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/itchyny/gojq"
)

// Each of these would take 48 MB or more in one instruction. It ends before, try or no try.
func TestOneInstructionIsBounded(t *testing.T) {
	input, _ := Decode([]byte(`{"n": 3000000}`))
	const shared = `("x" * 100000) as $x | [range(500) | $x] | `
	for _, source := range []string{
		`"0123456789abcdef" * .n`, `{a: [.n * "0123456789abcdef"]}`, `def f: "\("0123456789abcdef" * .n)"; f`, `.n as $n | "0123456789abcdef" | . *= $n`,
		`.n as $n | [] | .[$n] = 1`, `.n as $n | {} | .a[$n].b |= 1`, `.n as $n | [] | .[$n] += 1`, `.n as $n | null | setpath([$n]; 1)`, `.n as $n | [] | pick(.[$n])`,
		`[range(500)] | join("x" * 100000)`, shared + `join("")`, shared + `add`, shared + `tojson`, shared + `"\(.)"`, shared + `@csv`, shared + `@base64`,
	} {
		p := compiled(t, "try ("+source+" | length) catch 0")
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := p.Run(t.Context(), Bounds{Results: 1, Time: time.Minute}, input)
		runtime.ReadMemStats(&after)
		if took := after.TotalAlloc - before.TotalAlloc; !errors.Is(err, ErrValue) || took > 4<<20 {
			t.Errorf("%s: %v, after %d bytes", source, err, took)
		}
	}
}

// Within the bound an expression gives what gojq itself gives, errors included.
func TestGuardsChangeNoResult(t *testing.T) {
	input, _ := Decode([]byte(`{"a": [1, 2, 3], "s": "x", "n": 2.50, "o": {"k": {"v": 1}}}`))
	for _, source := range []string{
		`[(1, 2) * (3, 4) * 2 + 1]`, `.s * 3, .s * -1, "" * 1e18, .o * {k: {w: 2}}, .n * 1e30`, `.s * .s`, `.n *= (2, 3)`, `.a[] |= . * 2`, `.a[1:] = [9]`, `.a[-1] += 1`,
		`(.a[] | select(. > 1)) |= empty`, `.a[.a[0]] = (7, 8)`, `.x.y //= 1`, `(.s, .n) = 0`, `.s[0] |= 1`, `(1 | .) |= 2`, `.. |= .`, `[setpath(["a", 5], ["b"]; 1, 2)]`,
		`pick(.a[1], .o.k)`, `.a | join(",", "-"), add, @csv, @sh, "\(.)", @base64 "\(.)"`, `.n | tostring, tojson`, `.o | join(1)`, `[.a, [.a]] | flatten, flatten(1), add(.[])`,
		`def add: 5; def join(s): 6; add, join(1)`, `with_entries(.value |= type)`, `del(.a[0])`,
	} {
		results, err := compiled(t, source).Run(t.Context(), Bounds{Results: 9, Time: time.Minute}, input)
		if err != nil {
			results = append(results, err)
		}
		var want []any
		query, _ := gojq.Parse(source)
		all := query.Run(input)
		for v, more := all.Next(); more; v, more = all.Next() {
			want = append(want, v)
			if _, failed := v.(error); failed {
				break
			}
		}
		if fmt.Sprint(results) != fmt.Sprint(want) {
			t.Errorf("%s gives %v, want %v", source, results, want)
		}
	}
}
