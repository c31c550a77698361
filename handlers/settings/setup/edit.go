package setup

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/settings/tomldoc"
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

// keyOf returns a span's key among the table's values; false if it belongs to another table.
func (t table) keyOf(s tomldoc.Span) (string, bool) {
	if n := len(t.path); len(s.Path) >= n && slices.Equal(s.Path[:n], t.path) {
		return tomldoc.Name(s.Path[n:]...), true
	}
	if !strings.HasPrefix(s.Path[0], t.kind+"-") {
		return "", false
	}
	return tomldoc.Name(s.Path...)[len(t.kind)+1:], true
}

// locate finds a key of the table, or for "" its header.
func (t table) locate(all []tomldoc.Span, key string) int {
	return slices.IndexFunc(all, func(s tomldoc.Span) bool {
		k, ours := t.keyOf(s)
		return ours && k == flat(key) && s.Header == (key == "")
	})
}

// edit makes assignments in a text. The result is read back, so a layout that this file does not know gives ErrByHand.
func (t table) edit(text string, all []assignment) (string, error) {
	want := maps.Clone(t.values)
	if !strings.HasSuffix(text, "\n") && text != "" {
		text += newline(text)
	}
	if s, found := t.single(text); found {
		open, end := strings.LastIndex(text[:s.Start], "["), s.End+strings.Index(text[s.End:], "]")+1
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
func (t table) single(text string) (tomldoc.Span, bool) {
	for _, s := range tomldoc.Spans(text) {
		if t.name == "" && s.Header && slices.Equal(s.Path, []string{t.kind}) {
			return s, true
		}
	}
	return tomldoc.Span{}, false
}

func (t table) assign(text string, a assignment) string {
	all, nl := tomldoc.Spans(text), newline(text)
	i, header := t.locate(all, a.key), t.locate(all, "")
	switch {
	case i >= 0 && a.value != nil:
		return text[:all[i].Value] + literal(a.value) + text[all[i].End:]
	case i >= 0 && !all[i].Inline:
		return cut(text, all[i])
	case a.value == nil:
		return text
	case header < 0:
		return text + nl + t.header() + nl + a.line() + nl
	}
	end := all[header].End
	for i := header + 1; i < len(all) && !all[i].Header; i++ {
		end = max(end, all[i].End)
	}
	end = lineEnd(text, end)
	return text[:end] + a.line() + nl + text[end:]
}

// remove takes the table's headers and keys out of a text.
func (t table) remove(text string) (string, error) {
	for _, s := range slices.Backward(tomldoc.Spans(text)) {
		if _, ours := t.keyOf(s); ours && !s.Inline {
			text = cut(text, s)
		}
	}
	if d, err := decode(text); err != nil || (len(t.values) > 0 && maps.Equal(d.table(t.path...).values, t.values)) {
		return "", ErrByHand
	}
	return text, nil
}

// cut removes a span's lines. A comment behind it stays.
func cut(text string, s tomldoc.Span) string {
	end := lineEnd(text, s.End)
	if comment := strings.IndexByte(text[s.End:end], '#'); comment >= 0 {
		end = s.End + comment
	}
	return text[:strings.LastIndexByte(text[:s.Start], '\n')+1] + text[end:]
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
