package spreadsheet

import (
	"encoding/csv"
	"fmt"
	"io"
	"iter"
	"regexp"
	"strings"
	"time"
	"unicode"
)

// The media types of the two formats.
const (
	TypeCSV  = "text/csv; charset=utf-8"
	TypeXLSX = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"
)

// BOM tells Excel that a CSV file is UTF-8. A download begins with it; output for a pipe does not.
const BOM = "\ufeff"

// exactDigits is how many digits a spreadsheet's number holds without rounding.
const exactDigits = 15

type kind uint8

const (
	text kind = iota
	number
	date
)

// Cell is one value of a sheet. The zero Cell is empty.
type Cell struct {
	Text string // a number as "-1234.50", a date as "2026-01-31" or "2026-01-31 18:05:00"
	kind kind
}

var plainDecimal = regexp.MustCompile(`^-?\d+(\.\d+)?$`)

// Text is a cell that no spreadsheet takes for a formula.
func Text(s string) Cell { return Cell{Text: s} }

// Number is a cell that can be summed, from decimal text such as "-1234.50". Other text stays text.
func Number(decimal string) Cell {
	if !plainDecimal.MatchString(decimal) {
		return Text(decimal)
	}
	return Cell{decimal, number}
}

// Count is a whole number.
func Count[N int | int64](n N) Cell { return Number(fmt.Sprint(n)) }

// Day is the day of t in t's zone.
func Day(t time.Time) Cell { return Cell{t.Format(time.DateOnly), date} }

// Time is t as a clock in t's zone shows it.
func Time(t time.Time) Cell { return Cell{t.Format(time.DateTime), date} }

// Table is a sheet to write.
type Table struct {
	Name   string // of the tab in xlsx: at most 31 characters, none of :\/?*[]
	Header []string
	Rows   [][]Cell
}

// Stream is a Table whose rows are read one by one, since they may not fit the memory. An error ends them.
type Stream struct {
	Name   string
	Header []string
	Rows   iter.Seq2[[]Cell, error]
}

func (t Table) stream() Stream {
	return Stream{t.Name, t.Header, func(yield func([]Cell, error) bool) {
		for _, row := range t.Rows {
			if !yield(row, nil) {
				return
			}
		}
	}}
}

func (s Stream) header() []Cell {
	header := make([]Cell, len(s.Header))
	for i, name := range s.Header {
		header[i] = Text(name)
	}
	return header
}

// WriteCSV writes t with commas and decimal points. Text that a spreadsheet would run gets a leading apostrophe.
func WriteCSV(w io.Writer, t Table) error { return StreamCSV(w, t.stream()) }

// StreamCSV is WriteCSV for a stream. After an error, w may have a part of the rows.
func StreamCSV(w io.Writer, s Stream) error {
	out := csv.NewWriter(w)
	_ = out.Write(csvFields(s.header())) // out keeps its error
	for row, err := range s.Rows {
		if err == nil {
			err = out.Write(csvFields(row))
		}
		if err != nil {
			return fmt.Errorf("write CSV: %w", err)
		}
	}
	out.Flush()
	return out.Error()
}

func csvFields(row []Cell) []string {
	fields := make([]string, len(row))
	for i, c := range row {
		fields[i] = c.Text
		if c.kind == text {
			fields[i] = withoutFormulas(c.Text)
		}
	}
	return fields
}

// withoutFormulas also guards the text after a semicolon, a tab or a line break, where a
// spreadsheet with other regional settings begins a new cell.
func withoutFormulas(s string) string {
	var out strings.Builder
	begins := true
	for _, r := range s {
		if begins && strings.ContainsRune("=+-@", r) {
			out.WriteByte('\'')
		}
		out.WriteRune(r)
		begins = strings.ContainsRune(";\t\r\n", r) || (begins && (r == '"' || unicode.IsSpace(r)))
	}
	return out.String()
}
