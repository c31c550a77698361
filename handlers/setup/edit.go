package setup

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"
)

// assignment gives a key a string, a bool or a list. nil removes the key.
type assignment struct {
	key   string
	value any
}

func (a assignment) line() string { return a.key + " = " + literal(a.value) }

// literal writes a value as TOML. Go quotes printable text as TOML does, and forms take no other.
func literal(value any) string {
	switch v := value.(type) {
	case string:
		return strconv.Quote(v)
	case []any:
		var all []string
		for _, one := range v {
			all = append(all, literal(one))
		}
		return "[" + strings.Join(all, ", ") + "]"
	}
	return plain(value)
}

// span is where a header or a key stands in the text, in bytes.
type span struct {
	path              []string
	header, inline    bool
	start, value, end int
}

// spans lists the headers and keys of a text, up to its first fault.
func spans(text string) (all []span) {
	text = strings.Replace(text, byteOrderMark, "   ", 1)
	var parser unstable.Parser
	parser.Reset([]byte(text))
	var under []string
	items := map[string]int{}
	for parser.NextExpression() {
		e := parser.Expression()
		if e.Kind == unstable.KeyValue {
			all = append(all, pairSpans(text, under, e, false)...)
			continue
		}
		s := keySpan(nil, e)
		if e.Kind == unstable.ArrayTable && len(s.path) == 1 {
			items[s.path[0]]++
		}
		if n := items[s.path[0]]; n > 0 {
			s.path = slices.Insert(s.path, 1, item(n-1))
		}
		s.header, under = true, s.path
		all = append(all, s)
	}
	return all
}

func keySpan(under []string, e *unstable.Node) span {
	s := span{path: slices.Clone(under)}
	for key := e.Key(); key.Next(); {
		raw := key.Node().Raw
		if s.end == 0 {
			s.start = int(raw.Offset)
		}
		s.path, s.end = append(s.path, string(key.Node().Data)), int(raw.Offset+raw.Length)
	}
	return s
}

// pairSpans are the spans of a key and of its inline table.
func pairSpans(text string, under []string, e *unstable.Node, inline bool) []span {
	s := keySpan(under, e)
	s.value = len(text) - len(strings.TrimLeft(text[s.end:], " \t="))
	s.end, s.inline = int(e.Raw.Offset+e.Raw.Length), inline
	all := []span{s}
	for inner := e.Value().Children(); inner.Next(); {
		if inner.Node().Kind == unstable.KeyValue {
			all = append(all, pairSpans(text, s.path, inner.Node(), true)...)
		}
	}
	return all
}

// keyOf returns a span's key among the table's values; false if it belongs to another table.
func (t table) keyOf(s span) (string, bool) {
	if n := len(t.path); len(s.path) >= n && slices.Equal(s.path[:n], t.path) {
		return strings.Join(s.path[n:], "-"), true
	}
	if !strings.HasPrefix(s.path[0], t.kind+"-") {
		return "", false
	}
	return strings.Join(s.path, "-")[len(t.kind)+1:], true
}

// locate finds a key of the table, or for "" its header.
func (t table) locate(all []span, key string) int {
	return slices.IndexFunc(all, func(s span) bool {
		k, ours := t.keyOf(s)
		return ours && k == flat(key) && s.header == (key == "")
	})
}

// edit makes assignments in a text. The result is read back, so a layout that this file does not know gives ErrByHand.
func (t table) edit(text string, all []assignment) (string, error) {
	want := maps.Clone(t.values)
	if !strings.HasSuffix(text, "\n") && text != "" {
		text += newline(text)
	}
	if s, found := t.single(text); found {
		open, end := strings.LastIndex(text[:s.start], "["), s.end+strings.Index(text[s.end:], "]")+1
		text = text[:open] + t.header() + text[end:]
	}
	for _, a := range all {
		text = t.assign(text, a)
		want[flat(a.key)] = plain(a.value)
		if a.value == nil {
			delete(want, flat(a.key))
		}
	}
	if d, err := decode(text); err != nil || !maps.Equal(d.table(t.path...).values, want) {
		return "", ErrByHand
	}
	return text, nil
}

// single finds the header [refund], which must become [[refund]] if t is a second gateway.
func (t table) single(text string) (span, bool) {
	for _, s := range spans(text) {
		if t.name == "" && s.header && slices.Equal(s.path, []string{t.kind}) {
			return s, true
		}
	}
	return span{}, false
}

func (t table) assign(text string, a assignment) string {
	all, nl := spans(text), newline(text)
	i, header := t.locate(all, a.key), t.locate(all, "")
	switch {
	case i >= 0 && a.value != nil:
		return text[:all[i].value] + literal(a.value) + text[all[i].end:]
	case i >= 0 && !all[i].inline:
		return cut(text, all[i])
	case a.value == nil:
		return text
	case header < 0:
		return text + nl + t.header() + nl + a.line() + nl
	}
	end := all[header].end
	for i := header + 1; i < len(all) && !all[i].header; i++ {
		end = max(end, all[i].end)
	}
	end = lineEnd(text, end)
	return text[:end] + a.line() + nl + text[end:]
}

// remove takes the table's headers and keys out of a text.
func (t table) remove(text string) (string, error) {
	for _, s := range slices.Backward(spans(text)) {
		if _, ours := t.keyOf(s); ours && !s.inline {
			text = cut(text, s)
		}
	}
	if d, err := decode(text); err != nil || (len(t.values) > 0 && maps.Equal(d.table(t.path...).values, t.values)) {
		return "", ErrByHand
	}
	return text, nil
}

// cut removes a span's lines. A comment behind it stays.
func cut(text string, s span) string {
	end := lineEnd(text, s.end)
	if comment := strings.IndexByte(text[s.end:end], '#'); comment >= 0 {
		end = s.end + comment
	}
	return text[:strings.LastIndexByte(text[:s.start], '\n')+1] + text[end:]
}

func lineEnd(text string, from int) int {
	_, rest, _ := strings.Cut(text[from:], "\n")
	return len(text) - len(rest)
}

func newline(text string) string {
	if strings.Contains(text, "\r\n") {
		return "\r\n"
	}
	return "\n"
}
