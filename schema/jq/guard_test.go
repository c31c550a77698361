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
		`.a[4] = (1, 2)`, `.a - [2], [(5, 6) - (.n, 1)], (.n -= 1), [(1, 2) < (.n, 0)], .a == .a`, `.s - .a`, `path(.a[] | select(. > (1 + 0)))`, `error(.o)`, `.s | error`,
		`.a | sort, sort_by(-.), group_by(1), unique, unique_by(1), min, max, min_by(-.), max_by(-.)`, `.a | contains([1]), inside([1]), format("csv"), IN(1, .), IN(.[]; 3)`,
		`[(6, 8) / (1, 2)], "a,b" / ",", (.n /= 2), 1 / 0`, `.s / 1`, `[.a, [4]] | transpose, index(4), indices([[4]])`, `.a | flatten(-1)`, `path(.a | .[index(2)])`,
		`"a1B2" | explode, split("1"), split("b"; "i"), [splits("\\d")], [scan("\\d"), scan("b"; "i")], rindex("B"), ("[1]" | fromjson)`, `.s | gsub("("; "")`,
		`"a1B2" | gsub("(?<d>\\d)"; "<" + .d), gsub("b"; "x"; "i"), sub("a"; "x", "y"; null), [match("\\d"; "g").offset], capture("(?<a>a)"; null)`, `.s | scan("x"; 1)`,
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

// The input of each is small, and its value would take 8 MB or more. So would the copy of a tree, which some only walk.
func TestOneInstructionKeepsToTheMemory(t *testing.T) {
	const text, rows = `"1," * 250000 | `, `[range(1000)] as $row | [$row[] | $row] | `
	const tree = `reduce range(21) as $i ({}; {a: ., b: .}) | `
	bounds := Bounds{Results: 1, Memory: 4 << 20}
	for _, source := range []string{
		`"x" * 8000000`, rows + `add`, rows + `add(.[])`, rows + `flatten`, rows + `flatten(1)`, rows + `transpose`,
		`[] | .[500000] = 1`, tree + `. * .`, tree + `. == . | 1`, tree + `[., .] | sort`, tree + `[.] - [.]`, tree + `contains(.) | 1`, tree + `IN(.) | 1`,
		text + `explode`, text + `indices("1")`, text + `index("1")`, text + `rindex("1")`, text + `"[" + . + "1]" | fromjson`,
		text + `split("")`, text + `. / ""`, text + `. /= ""`, text + `split(","; null)`, text + `splits(",")`, text + `scan("1")`,
		text + `gsub("1"; "")`, text + `sub("1"; ""; "gi")`, text + `match("1"; "gm")`, text + `capture("1"; "g")`,
	} {
		p := compiled(t, "try ("+source+" | length) catch 0")
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := p.Run(t.Context(), bounds, nil)
		runtime.ReadMemStats(&after)
		allocated := int64(after.TotalAlloc - before.TotalAlloc)
		if !errors.Is(err, ErrMemory) || allocated > bounds.Memory {
			t.Errorf("%s: %v, after %d bytes", source, err, allocated)
		}
	}
	if _, err := compiled(t, text+`gsub("2"; "") | split("2")`).Run(t.Context(), bounds, nil); err != nil {
		t.Errorf("a long text without a match: %v", err)
	}
}

func TestMemoryOfOthersFailsNoRun(t *testing.T) {
	var others [][]byte
	allocate := gojq.WithFunction("others_allocate", 0, 0, func(input any, _ []any) any {
		if len(others) < 3 {
			others = append(others, make([]byte, 16<<20))
			time.Sleep(2 * time.Millisecond) // the heap is read once a millisecond
		}
		return input
	})
	p, err := Compile(`others_allocate | last(range(100))`, nil, allocate)
	if err != nil {
		t.Fatal(err)
	}
	runtime.GC()
	if _, err := p.Run(t.Context(), Bounds{Results: 1, Memory: 4 << 20, Collect: true}, nil); err != nil {
		t.Error(err)
	}
}
