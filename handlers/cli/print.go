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

	"comanda/handlers/text/terminal"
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
	return terminal.VisibleJSON(b.Bytes(), s.program.Terminal), nil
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

// data is where CSV and other formats without escapes go. A file or a pipe gets their values as they are.
func (s *session) data() io.Writer {
	if s.program.Terminal {
		return s.program.Stdout
	}
	return terminal.Unguarded(s.program.Stdout)
}

// printf prints a line of its own making; values in it are made visible by the caller.
func (s *session) printf(format string, args ...any) { fmt.Fprintf(&s.out, format, args...) }

// show is a value as it may be printed.
func (s *session) show(value string) string { return terminal.Visible(value, s.program.Terminal) }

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

// told prints a report: as JSON, or its sentence and a row for each thing.
func (s *session) told(asJSON bool, report any, text string, rows func(row func(...string))) error {
	if asJSON {
		return s.json(report)
	}
	s.printf("%s\n", s.show(text))
	return s.table(rows)
}

func textOrDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}
