package tomldoc

import (
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"
)

// Span is where a header or a key stands in a text.
type Span struct {
	Path  []string // from the top: "source", Item(0), "name" for the first source's name
	Under int      // how many keys of Path are those of the table around it, and so are not written here

	Header bool
	Inline bool // it is a key of an inline table

	Line              int // of Start, from 1 on
	Start, Value, End int // in bytes: its key, its value and the end of that. A header has no value, and ends with its key.
}

// Spans lists the headers and keys of a text in their order, up to its first fault.
func Spans(text string) []Span {
	blank := strings.Repeat(" ", len(byteOrderMark)) // so that the offsets hold
	f := spanFinder{text: strings.Replace(text, byteOrderMark, blank, 1), items: map[string]int{}, line: 1}
	var parser unstable.Parser
	parser.Reset([]byte(f.text))
	var table []string
	for parser.NextExpression() {
		e := parser.Expression()
		if e.Kind == unstable.KeyValue {
			f.addPair(table, e, false)
		} else {
			table = f.addHeader(e)
		}
	}
	return f.spans
}

type spanFinder struct {
	text  string
	spans []Span
	items map[string]int // how many [[tables]] of a path there were so far

	counted, line int // the offset up to which lines were counted, and the line there
}

// addHeader returns the path of the table that a header begins. Below [[tables]] it leads through the last of them.
func (f *spanFinder) addHeader(e *unstable.Node) []string {
	s, keys := f.keyOf(e)
	s.Header = true
	for i, key := range keys {
		s.Path = append(s.Path, key)
		soFar := strings.Join(s.Path, "\x00")
		if e.Kind == unstable.ArrayTable && i == len(keys)-1 {
			f.items[soFar]++
		}
		if n := f.items[soFar]; n > 0 {
			s.Path = append(s.Path, Item(n-1))
		}
	}
	f.spans = append(f.spans, s)
	return s.Path
}

// addPair adds a key, and those of the inline table behind it.
func (f *spanFinder) addPair(table []string, e *unstable.Node, inline bool) {
	s, keys := f.keyOf(e)
	s.Path = slices.Concat(table, keys)
	s.Under = len(table)
	s.Inline = inline
	s.Value = len(f.text) - len(strings.TrimLeft(f.text[s.End:], " \t="))
	s.End = int(e.Raw.Offset + e.Raw.Length)
	f.spans = append(f.spans, s)
	for inner := e.Value().Children(); inner.Next(); {
		if inner.Node().Kind == unstable.KeyValue {
			f.addPair(s.Path, inner.Node(), true)
		}
	}
}

// keyOf returns where a dotted key stands, and its parts.
func (f *spanFinder) keyOf(e *unstable.Node) (s Span, keys []string) {
	for key := e.Key(); key.Next(); {
		raw := key.Node().Raw
		if len(keys) == 0 {
			s.Start = int(raw.Offset)
		}
		s.End = int(raw.Offset + raw.Length)
		keys = append(keys, string(key.Node().Data))
	}
	if s.Start > f.counted {
		f.line += strings.Count(f.text[f.counted:s.Start], "\n")
		f.counted = s.Start
	}
	s.Line = f.line
	return s, keys
}
