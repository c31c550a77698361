package spreadsheet

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/xuri/excelize/v2"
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

func (t Table) withHeader() [][]Cell {
	header := make([]Cell, len(t.Header))
	for i, name := range t.Header {
		header[i] = Text(name)
	}
	return append([][]Cell{header}, t.Rows...)
}

// WriteCSV writes t with commas and decimal points. Text that a spreadsheet would run gets a leading apostrophe.
func WriteCSV(w io.Writer, t Table) error {
	out := csv.NewWriter(w)
	for _, row := range t.withHeader() {
		fields := make([]string, len(row))
		for i, c := range row {
			fields[i] = c.Text
			if c.kind == text {
				fields[i] = withoutFormulas(c.Text)
			}
		}
		if err := out.Write(fields); err != nil {
			return fmt.Errorf("write CSV: %w", err)
		}
	}
	out.Flush()
	return out.Error()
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
		begins = strings.ContainsRune(";\t\r\n", r) || begins && (r == '"' || unicode.IsSpace(r))
	}
	return out.String()
}

// WriteXLSX writes a workbook with a sheet for each table. Headers are bold and stay in view.
func WriteXLSX(w io.Writer, tables ...Table) error {
	book := workbook{excelize.NewFile(), map[string]int{}}
	defer book.Close()
	for i, t := range tables {
		if err := book.add(i, t); err != nil {
			return fmt.Errorf("write sheet %q: %w", t.Name, err)
		}
	}
	return book.Write(w)
}

type workbook struct {
	*excelize.File
	styles map[string]int // by number format
}

func (b workbook) add(index int, t Table) (err error) {
	if t.Name == "" {
		t.Name = fmt.Sprint("Sheet", index+1)
	}
	if index == 0 {
		err = b.SetSheetName("Sheet1", t.Name)
	} else {
		_, err = b.NewSheet(t.Name)
	}
	if err != nil {
		return err
	}
	widths := map[int]int{}
	for y, row := range t.withHeader() {
		for x, c := range row {
			widths[x] = max(widths[x], utf8.RuneCountInString(c.Text))
			if err := b.set(t.Name, x, y, c); err != nil {
				return err
			}
		}
	}
	bold, err := b.NewStyle(&excelize.Style{Font: &excelize.Font{Bold: true}})
	for x := range len(widths) {
		column, _ := excelize.ColumnNumberToName(x + 1)
		err = errors.Join(err, b.SetColWidth(t.Name, column, column, float64(min(widths[x]+5, 60))))
	}
	return errors.Join(err, b.SetRowStyle(t.Name, 1, 1, bold),
		b.SetPanes(t.Name, &excelize.Panes{Freeze: true, YSplit: 1, TopLeftCell: "A2", ActivePane: "bottomLeft"}))
}

func (b workbook) set(sheet string, x, y int, c Cell) error {
	at, err := excelize.CoordinatesToCellName(x+1, y+1)
	if err != nil || c.Text == "" {
		return err
	}
	whole, fraction, _ := strings.Cut(strings.TrimPrefix(c.Text, "-"), ".")
	format := "@"
	switch {
	case c.kind == number && len(whole)+len(fraction) <= exactDigits:
		format = strings.TrimSuffix("#,##0."+strings.Repeat("0", len(fraction)), ".")
		err = b.SetCellDefault(sheet, at, c.Text)
	case c.kind == date:
		length := min(len(c.Text), len(time.DateTime))
		format = "yyyy-mm-dd hh:mm:ss"[:length]
		t, bad := time.Parse(time.DateTime[:length], c.Text)
		err = errors.Join(bad, b.SetCellValue(sheet, at, t))
	default:
		err = b.SetCellStr(sheet, at, c.Text)
	}
	if _, known := b.styles[format]; !known && err == nil {
		b.styles[format], err = b.NewStyle(&excelize.Style{CustomNumFmt: &format})
	}
	return errors.Join(err, b.SetCellStyle(sheet, at, at, b.styles[format]))
}
