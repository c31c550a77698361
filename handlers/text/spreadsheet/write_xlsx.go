package spreadsheet

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/xuri/excelize/v2"
)

// widthRows is how many of a sheet's first rows decide the widths of its columns.
const widthRows = 500

// WriteXLSX writes a workbook with a sheet for each table. Headers are bold and stay in view.
func WriteXLSX(w io.Writer, tables ...Table) error {
	streams := make([]Stream, len(tables))
	for i, t := range tables {
		streams[i] = t.stream()
	}
	return StreamXLSX(w, streams...)
}

// StreamXLSX is WriteXLSX for streams, which it reads in their order. Rows beyond a sheet's limit go on in another sheet.
// Nothing is written to w before the last row is read.
func StreamXLSX(w io.Writer, streams ...Stream) error {
	return streamXLSX(w, excelize.TotalRows, streams)
}

func streamXLSX(w io.Writer, mostRows int, streams []Stream) error {
	book := &workbook{File: excelize.NewFile(), styles: map[string]int{}, mostRows: mostRows}
	defer book.Close()
	for i, s := range streams {
		s.Name = cmp.Or(s.Name, fmt.Sprint("Sheet", i+1))
		if err := book.add(s); err != nil {
			return fmt.Errorf("write sheet %q: %w", s.Name, err)
		}
	}
	return book.Write(w)
}

type workbook struct {
	*excelize.File
	styles   map[string]int // by number format
	mostRows int            // of a sheet, with its header
	sheets   int
}

// sheet is one that is being written. It keeps its first rows back until the widths are known.
type sheet struct {
	book  *workbook
	name  string
	first [][]Cell // the header comes first
	out   *excelize.StreamWriter
	rows  int // written
}

func (b *workbook) add(from Stream) error {
	s, part := &sheet{book: b, name: from.Name, first: [][]Cell{from.header()}}, 1
	for row, err := range from.Rows {
		if err == nil && s.rows+len(s.first) == b.mostRows {
			err, part = s.end(), part+1
			s = &sheet{book: b, name: fmt.Sprint(from.Name, " ", part), first: [][]Cell{from.header()}}
		}
		if err == nil {
			err = s.add(row)
		}
		if err != nil {
			return err
		}
	}
	return s.end()
}

func (s *sheet) add(row []Cell) error {
	if s.out != nil {
		return s.write(row)
	}
	if s.first = append(s.first, row); len(s.first) < widthRows {
		return nil
	}
	return s.begin()
}

func (s *sheet) end() error {
	if s.out == nil {
		if err := s.begin(); err != nil {
			return err
		}
	}
	return s.out.Flush()
}

func (s *sheet) begin() (err error) {
	s.book.sheets++
	if s.book.sheets == 1 {
		err = s.book.SetSheetName("Sheet1", s.name)
	} else {
		_, err = s.book.NewSheet(s.name)
	}
	if err == nil {
		s.out, err = s.book.NewStreamWriter(s.name)
	}
	if err != nil {
		return err
	}
	widths := map[int]int{}
	for _, row := range s.first {
		for x, c := range row {
			widths[x] = max(widths[x], utf8.RuneCountInString(c.Text))
		}
	}
	err = s.out.SetPanes(&excelize.Panes{Freeze: true, YSplit: 1, TopLeftCell: "A2", ActivePane: "bottomLeft"})
	for x := range len(widths) {
		err = errors.Join(err, s.out.SetColWidth(x+1, x+1, float64(min(widths[x]+5, 60))))
	}
	for _, row := range s.first {
		err = errors.Join(err, s.write(row))
	}
	s.first = nil
	return err
}

func (s *sheet) write(row []Cell) (err error) {
	s.rows++
	cells := make([]any, len(row))
	for x, c := range row {
		if c.Text == "" {
			continue
		}
		if cells[x], err = s.book.cell(c, s.rows == 1); err != nil {
			return err
		}
	}
	return s.out.SetRow("A"+strconv.Itoa(s.rows), cells)
}

func (b *workbook) cell(c Cell, bold bool) (cell excelize.Cell, err error) {
	whole, fraction, _ := strings.Cut(strings.TrimPrefix(c.Text, "-"), ".")
	format := "@"
	switch {
	case c.kind == number && len(whole)+len(fraction) <= exactDigits:
		format = strings.TrimSuffix("#,##0."+strings.Repeat("0", len(fraction)), ".")
		cell.Value, err = strconv.ParseFloat(c.Text, 64) // so few digits are written again as they are
	case c.kind == date:
		length := min(len(c.Text), len(time.DateTime))
		format = "yyyy-mm-dd hh:mm:ss"[:length]
		cell.Value, err = time.Parse(time.DateTime[:length], c.Text)
	default:
		cell.Value = c.Text
	}
	key := format
	if bold {
		key += " bold"
	}
	if _, known := b.styles[key]; !known && err == nil {
		b.styles[key], err = b.NewStyle(&excelize.Style{CustomNumFmt: new(format), Font: &excelize.Font{Bold: bold}})
	}
	cell.StyleID = b.styles[key]
	return cell, err
}
