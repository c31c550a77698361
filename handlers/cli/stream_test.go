package cli

import (
	"bytes"
	"strings"
	"testing"
)

// A long list is printed before its end, and reads like one that was printed at once.
func TestStream(t *testing.T) {
	cells := []string{strings.Repeat("a", blockBytes/2), "<b>"}
	rows := [][]string{cells, cells, cells}
	for _, asJSON := range []bool{false, true} {
		var got bytes.Buffer
		s := &session{program: Program{Stdout: &got}}
		out := newStream(s, asJSON, []string{"x", "y"}, func(row []string) []string { return row })
		for _, row := range rows {
			if err := out.add(row); err != nil {
				t.Fatal(err)
			}
		}
		if got.Len() < blockBytes {
			t.Errorf("json %t: %d bytes were printed before the end", asJSON, got.Len())
		}
		if asJSON {
			_ = s.json(rows)
		} else {
			_ = s.table(func(row func(...string)) { row("x", "y"); row(cells...); row(cells...); row(cells...) })
		}
		if err := out.end(); err != nil || got.String() != s.out.String() {
			t.Errorf("json %t: %d bytes, want %d: %v", asJSON, got.Len(), s.out.Len(), err)
		}
	}
}
