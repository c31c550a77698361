package spreadsheet

import (
	"archive/zip"
	"cmp"
	"errors"
	"regexp"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

// readXLSX reads the parts itself, since excelize holds each of them whole, at up to a hundred times its size.
func readXLSX(data []byte, names []string) ([]Sheet, Remarks, Remarks) {
	r := bookReader{texts: maxUnzipped}
	err := r.read(data, names)
	if limit, is := errors.AsType[overLimit](err); is {
		return nil, nil, Remarks{limit.Remark}
	} else if err != nil {
		return nil, nil, fault(badWorkbook)
	}
	return r.sheets, r.notes, nil
}

type bookReader struct {
	*archive
	tabs        []tab
	from1904    bool
	shared      []string
	texts       budget // of all cells: a shared text counts each time that a cell shows it
	rows, cells int
	sheets      []Sheet
	notes       Remarks
}

// tab is a sheet as the workbook lists it.
type tab struct {
	name, part string
	hidden     bool
}

func (r *bookReader) read(data []byte, names []string) (err error) {
	if r.archive, err = openArchive(data); err != nil {
		return err
	}
	if err := r.readBook(); err != nil {
		return err
	}
	for _, t := range r.tabs {
		if t.hidden {
			r.notes.Add(Place{Sheet: t.name}, hiddenSheet.With())
			continue
		}
		s := sheetReader{bookReader: r}
		if len(r.tabs) > 1 {
			s.at.Sheet = t.name
		}
		if err := r.walk(t.part, s.visit); err != nil {
			return err
		}
		if len(s.filled) > 0 {
			sheet := newSheet(s.at.Sheet, s.filled, names)
			sheet.from1904 = r.from1904
			r.sheets = append(r.sheets, sheet)
		}
	}
	return nil
}

// readBook reads the list of sheets and the shared texts.
func (r *bookReader) readBook() error {
	_, top, _ := r.related("/") // without it the usual name is tried
	book := cmp.Or(top["officeDocument"], "/xl/workbook.xml")
	parts, byType, err := r.related(book)
	if err != nil {
		return err
	}
	err = r.walk(book, func(e element) error {
		switch e.Name.Local {
		case "workbookPr":
			r.from1904 = r.from1904 || e.attr("date1904") == "1" || e.attr("date1904") == "true"
		case "sheet":
			name := []rune(e.attr("name")) // every remark repeats it
			r.tabs = append(r.tabs, tab{string(name[:min(len(name), 100)]), parts[e.attr("id")], cmp.Or(e.attr("state"), "visible") != "visible"})
		}
		if len(r.tabs) > maxParts {
			return over(tooManyParts, maxParts)
		}
		return nil
	})
	shared := cmp.Or(byType["sharedStrings"], "/xl/sharedstrings.xml")
	if err != nil || r.parts[shared] == nil {
		return err
	}
	return r.walk(shared, func(e element) error {
		if e.Name.Local != "si" {
			return nil
		}
		if r.shared = append(r.shared, unescaped(e.text)); len(r.shared) > maxShared {
			return over(tooManyTexts, maxShared)
		}
		return nil
	})
}

// sheetReader makes rows of the elements of one sheet.
type sheetReader struct {
	*bookReader
	at        Place
	column    int      // of the last cell, from 1 on
	values    []string // of the row that is being read
	fractions []int    // those of them that are stored as numbers, with a point or an exponent
	filled    []Row
}

func (s *sheetReader) visit(e element) error {
	switch e.Name.Local {
	case "c":
		return s.cell(e)
	case "row":
		s.endRow(e)
	}
	if s.rows > headerRows+maxRows || s.cells > maxCells {
		return over(TooManyRows, maxRows, maxCells)
	}
	return nil
}

func (s *sheetReader) cell(e element) (err error) {
	s.column++
	if e.attr("r") != "" {
		s.column, _, err = excelize.CellNameToCoordinates(e.attr("r"))
	}
	if err != nil || s.column <= len(s.values) || s.column > excelize.MaxColumns { // cells stand in their order
		return zip.ErrFormat
	}
	value, err := s.value(e)
	if err != nil || value == "" {
		return err
	}
	if cmp.Or(e.attr("t"), "n") == "n" && strings.ContainsAny(value, ".eE") {
		s.fractions, value = append(s.fractions, s.column-1), asShown(value)
	}
	s.values = append(append(s.values, make([]string, s.column-1-len(s.values))...), value)
	return s.texts.take(uint64(len(value)))
}

func (s *sheetReader) value(e element) (string, error) {
	if e.attr("t") != "s" || e.text == "" {
		return unescaped(e.text), nil
	}
	i, err := strconv.Atoi(strings.TrimSpace(e.text))
	if err != nil || i < 0 || i >= len(s.shared) {
		return "", zip.ErrFormat
	}
	return s.shared[i], nil
}

func (s *sheetReader) endRow(e element) {
	line, _ := strconv.Atoi(e.attr("r")) // a row may leave it out
	s.at.Line = cmp.Or(line, s.at.Line+1)
	if row, filled := newRow(s.at, s.values); filled {
		for _, i := range s.fractions {
			row.Cells[i] = Number(s.values[i])
		}
		s.filled, s.rows = append(s.filled, row), s.rows+1
	}
	s.cells += len(s.values)
	s.column, s.values, s.fractions = 0, s.values[:0], s.fractions[:0]
}

// escape is how a workbook writes a character that XML can't hold: _x000D_ for a carriage return.
var escape = regexp.MustCompile(`_x[0-9a-fA-F]{4}_`)

func unescaped(text string) string {
	if !strings.Contains(text, "_x") {
		return text
	}
	return escape.ReplaceAllStringFunc(text, func(s string) string {
		code, _ := strconv.ParseInt(s[2:6], 16, 32) // they are hex digits
		return string(rune(code))
	})
}

// asShown rounds a stored float to the digits that a spreadsheet shows: 2154.0999999999999 was typed as 2154.1.
func asShown(stored string) string {
	f, err := strconv.ParseFloat(stored, 64)
	if err != nil {
		return stored
	}
	f, _ = strconv.ParseFloat(strconv.FormatFloat(f, 'g', exactDigits, 64), 64)
	return strconv.FormatFloat(f, 'f', -1, 64)
}
