package cli

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"text/tabwriter"
)

const (
	blockBytes = 1 << 20 // of a list that are held before they are printed
	cellBytes  = 48      // that tabwriter needs for a cell, beside its text
)

// stream prints a list of any length in blocks, as a table or as a JSON array. Columns are aligned within each block. A
// list that fails within its first block prints nothing, and a later failure leaves the JSON array open.
type stream[T any] struct {
	s      *session
	asJSON bool
	head   []string
	cells  func(T) []string

	rows  int
	held  int // bytes
	json  bytes.Buffer
	table *tabwriter.Writer
	out   *bufio.Writer
}

func newStream[T any](s *session, asJSON bool, head []string, cells func(T) []string) *stream[T] {
	out := bufio.NewWriterSize(s.program.Stdout, blockBytes)
	return &stream[T]{s: s, asJSON: asJSON, head: head, cells: cells, table: newTable(out), out: out}
}

func (l *stream[T]) add(one T) error {
	if l.asJSON {
		if err := l.element(one); err != nil {
			return err
		}
	} else {
		if l.rows == 0 {
			l.line(l.head)
		}
		l.line(l.cells(one))
	}
	l.rows++
	if l.held < blockBytes {
		return nil
	}
	return l.flush()
}

func (l *stream[T]) element(one T) error {
	text, err := l.s.jsonText(one, "  ")
	if err != nil {
		return err
	}
	before := ",\n  "
	if l.rows == 0 {
		before = "[\n  "
	}
	l.json.WriteString(before)
	l.json.Write(bytes.TrimSuffix(text, []byte("\n")))
	l.held = l.json.Len()
	return nil
}

func (l *stream[T]) line(cells []string) {
	n, _ := fmt.Fprintln(l.table, l.s.tableLine(cells)) // l.out keeps an error for flush
	l.held += n + cellBytes*len(cells)
}

func (l *stream[T]) flush() error {
	l.held = 0
	_, err := l.json.WriteTo(l.out)
	if err := cmp.Or(err, l.table.Flush(), l.out.Flush()); err != nil {
		return fmt.Errorf("the answer can't be written: %w", err)
	}
	return nil
}

// end prints the last block. An empty table is the line none.
func (l *stream[T]) end(none ...string) error {
	switch {
	case l.asJSON && l.rows == 0:
		l.json.WriteString("[]\n")
	case l.asJSON:
		l.json.WriteString("\n]\n")
	case l.rows == 0:
		l.line(none)
	}
	return l.flush()
}
