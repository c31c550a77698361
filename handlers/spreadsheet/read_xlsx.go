package spreadsheet

import (
	"archive/zip"
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

var (
	errUnzipped = errors.New("too large when unzipped")
	errRows     = errors.New("too many rows or cells")
)

func readXLSX(data []byte, names []string) ([]Sheet, Remarks, Remarks) {
	r := bookReader{fractions: map[string]bool{}}
	err := r.survey(data)
	if err == nil {
		err = r.read(data, names)
	}
	switch {
	case errors.Is(err, errUnzipped):
		return nil, nil, fault(tooLargeUnzipped, maxUnzipped>>20)
	case errors.Is(err, errRows):
		return nil, nil, fault(TooManyRows, maxRows, maxCells)
	case err != nil:
		return nil, nil, fault(badWorkbook)
	}
	return r.sheets, r.notes, nil
}

type bookReader struct {
	fractions   map[string]bool // the values with a point or an exponent that are stored as numbers
	rows, cells int
	sheets      []Sheet
	notes       Remarks
}

// survey does what excelize's stream of rows leaves out: it notices broken XML, and tells the number 1.234 from the
// text. archive/zip refuses a part that is longer than it declares.
func (r *bookReader) survey(data []byte) error {
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return err
	}
	left := uint64(maxUnzipped)
	for _, part := range archive.File {
		if part.UncompressedSize64 > left {
			return errUnzipped
		}
		left -= part.UncompressedSize64
	}
	err = zip.ErrFormat // unless it has a sheet
	for _, part := range archive.File {
		if name := strings.ToLower(part.Name); strings.Contains(name, "sheet") && path.Ext(name) == ".xml" {
			if err = r.surveySheet(part); err != nil {
				break
			}
		}
	}
	return err
}

func (r *bookReader) surveySheet(part *zip.File) error {
	in, err := part.Open()
	if err != nil {
		return err
	}
	defer in.Close()
	var numeric, inValue bool
	for d := xml.NewDecoder(in); ; {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		switch t := token.(type) {
		case xml.StartElement:
			if inValue = t.Name.Local == "v"; t.Name.Local == "c" {
				numeric = !slices.ContainsFunc(t.Attr, func(a xml.Attr) bool { return a.Name.Local == "t" && a.Value != "n" })
			}
		case xml.CharData:
			if numeric && inValue && bytes.ContainsAny(t, ".eE") {
				r.fractions[string(t)] = true
			}
		}
	}
}

func (r *bookReader) read(data []byte, names []string) error {
	// Equal limits keep excelize from writing customers' data to temporary files.
	book, err := excelize.OpenReader(bytes.NewReader(data), excelize.Options{UnzipSizeLimit: maxUnzipped, UnzipXMLSizeLimit: maxUnzipped})
	if err != nil {
		return err
	}
	defer book.Close()
	props, err := book.GetWorkbookProps()
	if err != nil {
		return err
	}
	tabs := book.GetSheetList()
	for _, tab := range tabs {
		if shown, err := book.GetSheetVisible(tab); err == nil && !shown {
			r.notes.Add(Place{Sheet: tab}, hiddenSheet.With())
			continue
		}
		name := tab
		if len(tabs) == 1 {
			name = ""
		}
		rows, err := r.readRows(book, tab, name)
		if err != nil {
			return err
		}
		if len(rows) > 0 {
			s := newSheet(name, rows, names)
			s.from1904 = props.Date1904 != nil && *props.Date1904
			r.sheets = append(r.sheets, s)
		}
	}
	return nil
}

func (r *bookReader) readRows(book *excelize.File, tab, name string) (rows []Row, err error) {
	stream, err := book.Rows(tab)
	if err != nil {
		return nil, err
	}
	defer stream.Close()
	for line := 1; stream.Next(); line++ {
		values, err := stream.Columns(excelize.Options{RawCellValue: true})
		if err != nil {
			return nil, err
		}
		row, filled := newRow(Place{name, line}, values)
		for i, v := range values {
			if r.fractions[v] {
				row.Cells[i] = Number(asShown(v))
			}
		}
		if filled {
			rows, r.rows = append(rows, row), r.rows+1
		}
		if r.cells += len(values); r.rows > headerRows+maxRows || r.cells > maxCells {
			return nil, errRows
		}
	}
	return rows, stream.Error()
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
