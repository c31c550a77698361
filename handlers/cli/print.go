package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// json prints one document, indented, with no HTML escaping. It reads the same wherever it goes; control characters for a
// terminal are spelled out.
func (s *session) json(v any) error {
	text, err := s.jsonText(v, "")
	s.out.Write(text)
	return err
}

// jsonText is v as json prints it, with prefix before every line but the first.
func (s *session) jsonText(v any, prefix string) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent(prefix, "  ")
	if err := e.Encode(v); err != nil {
		return nil, fmt.Errorf("the answer can't be written as JSON: %w", err)
	}
	text := b.Bytes()
	if s.program.Terminal {
		text = spellOut(text)
	}
	return text, nil
}

// spellOut writes invisible characters of a JSON text as \uXXXX. They can only stand inside strings, so the document stays
// the same. Characters below a space are layout, since the encoder has escaped those in strings.
func spellOut(text []byte) []byte {
	spell := func(r rune) bool { return r >= 0x7f && hides(r, true) }
	if !bytes.ContainsFunc(text, spell) {
		return text
	}
	var b bytes.Buffer
	for _, r := range string(text) {
		switch high, low := utf16.EncodeRune(r); {
		case !spell(r):
			b.WriteRune(r)
		case r > 0xFFFF:
			fmt.Fprintf(&b, `\u%04x\u%04x`, high, low)
		default:
			fmt.Fprintf(&b, `\u%04x`, r)
		}
	}
	return b.Bytes()
}

// table prints aligned rows; every cell is made visible.
func (s *session) table(fill func(row func(...string))) error {
	w := newTable(&s.out)
	fill(func(cells ...string) { fmt.Fprintln(w, s.tableLine(cells)) })
	return w.Flush()
}

func newTable(w io.Writer) *tabwriter.Writer { return tabwriter.NewWriter(w, 0, 8, 2, ' ', 0) }

func (s *session) tableLine(cells []string) string {
	for i, cell := range cells {
		cells[i] = s.show(cell)
	}
	return strings.TrimRight(strings.Join(cells, "\t"), "\t")
}

// printf prints a line of its own making; values in it are made visible by the caller.
func (s *session) printf(format string, args ...any) { fmt.Fprintf(&s.out, format, args...) }

// show is a value as it may be printed.
func (s *session) show(value string) string { return visible(value, s.program.Terminal) }

// visible spells out characters that a terminal would obey instead of showing: control characters always, and for a
// terminal also the marks that turn the direction of writing or hide characters.
func visible(s string, terminal bool) string {
	if !strings.ContainsFunc(s, func(r rune) bool { return hides(r, terminal) }) && utf8.ValidString(s) {
		return s
	}
	var b strings.Builder
	for i, r := range s {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(s[i:], "\uFFFD"):
			fmt.Fprintf(&b, `\x%02x`, s[i])
		case hides(r, terminal):
			quoted := strconv.QuoteRuneToASCII(r)
			b.WriteString(quoted[1 : len(quoted)-1])
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

func hides(r rune, terminal bool) bool {
	if unicode.IsControl(r) || r == '\u2028' || r == '\u2029' {
		return true
	}
	return terminal && unicode.In(r, unicode.Cf, unicode.Co, unicode.Cs)
}

// instant is a time in Unix milliseconds as ISO 8601 text in UTC.
func instant(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z") }

func instantOr(ms *int64, none string) string {
	if ms == nil {
		return none
	}
	return instant(*ms)
}

func textOr(s *string, none string) string {
	if s == nil {
		return none
	}
	return *s
}

// plural is "1 effect", "3 effects".
func plural(n int, one string) string {
	if n == 1 {
		return "1 " + one
	}
	return strconv.Itoa(n) + " " + one + "s"
}
