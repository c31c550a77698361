package spreadsheet

import (
	"archive/zip"
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// limits reads a list of customers and limits into one line, faults included.
func limits(file string) string {
	sheets, _, faults := Read([]byte(file), []string{"cliente", "limite"})
	var all []string
	for _, s := range sheets {
		limit := s.Find("limite")
		for _, row := range s.Rows {
			m, bad := s.Numbers("", limit...).Read(row.Cell(limit...), "")
			faults.Add(row.Place, append(row.Faults, bad...)...)
			if !row.IsTotal() {
				all = append(all, row.Cell(s.Find("cliente")...).Text+"="+m.Amount)
			}
		}
	}
	for _, f := range faults {
		all = append(all, f.In("en"))
	}
	return strings.Join(all, " ")
}

func xlsx(tables ...Table) string {
	var b bytes.Buffer
	must(0, WriteXLSX(&b, tables...))
	return b.String()
}

func TestFilesAsSaved(t *testing.T) {
	const clean = "Cliente,Límite\nDoña,9000.50\nTotal Play,1200\n"
	header := []string{"Cliente", "Límite"}
	for name, file := range map[string]string{
		"clean":        clean,
		"BOM and CRLF": BOM + strings.ReplaceAll(clean, "\n", "\r\n"),
		"old Mac":      strings.ReplaceAll(clean, "\n", "\r"),
		"UTF-16":       must(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(clean, ",", "\t"))),
		"sep":          "sep=|\n" + strings.ReplaceAll(clean, ",", "|"),
		"title, total": "Clientes, enero, 2026\n;\nCLIENTE ;LIMITE (MXN)\nDoña;$ 9.000,50\n;\n\nTotal Play;1.200\nTotal:;10.200,50",
		"typed":        "limite, cliente\n\"9,000.50\", Doña,\n  \n\"1,200\", Total Play,",
		"two sheets": xlsx(Table{"A", header, [][]Cell{{Text("Doña"), Text("9.000,50")}}},
			Table{"B", header, [][]Cell{{}, {Text("Total Play"), Number("1200.000")}}}),
	} {
		if got := limits(file); got != "Doña=9000.5 Total Play=1200" {
			t.Errorf("%s: %s", name, got)
		}
	}
	mixed := xlsx(Table{"A", header, [][]Cell{{Text("a"), Number("1.234")}, {Text("b"), Text("9.000")}, {Text("c"), Text("5,50")}}})
	if got := limits(mixed); got != "a=1.234 b=9000 c=5.5" || asShown("2154.0999999999999") != "2154.1" {
		t.Errorf("numbers beside texts: %s", got)
	}
}

func TestAnotherEncodingMustBeChosen(t *testing.T) {
	const clean = "Cliente,Límite\nDoña,9000.50\n"
	for encoding, file := range map[string]string{
		"windows-1252": must(charmap.Windows1252.NewEncoder().String(clean)),
		"macintosh":    must(charmap.Macintosh.NewEncoder().String(clean)),
		"cp850":        must(charmap.CodePage850.NewEncoder().String(clean)),
		"utf-16be":     "\x00a\x00,\x001",
	} {
		if _, _, faults := Read([]byte(file), nil); !faults.Has(NotUTF8) || !NeedsEncoding([]byte(file)) {
			t.Errorf("%s is read without a choice: %v", encoding, faults)
		}
		if text, ok := ToUTF8([]byte(file), encoding); !ok || (string(text) != clean && string(text) != "a,1") {
			t.Errorf("%s gives %q", encoding, text)
		}
	}
	for _, file := range []string{clean, "\xff\xfea\x00", "%PDF\xe2\xe3", xlsx(Table{Header: []string{"Límite"}})} {
		if NeedsEncoding([]byte(file)) {
			t.Errorf("%.20q needs an encoding", file)
		}
	}
}

func TestRefusalsNameTheCause(t *testing.T) {
	var large bytes.Buffer
	w := zip.NewWriter(&large)
	must(w.CreateRaw(&zip.FileHeader{Name: "xl/worksheets/sheet1.xml", UncompressedSize64: maxUnzipped + 1}))
	must(0, w.Close())
	for want, file := range map[string]string{
		"is empty":                 " \n",
		"more than 10 MB":          strings.Repeat("a", MaxBytes+1),
		"50 MB when unzipped":      large.String(),
		"100000 rows":              strings.Repeat("1\n", maxRows+1),
		"2000000 cells":            strings.Repeat(",", maxCells+1),
		"old .xls":                 "\xd0\xcf\x11\xe0",
		"damaged workbook":         xlsx(Table{})[:900],
		"a PDF":                    "%PDF-1.7",
		"line 2: A quotation":      "limite,cliente\n1,\"La Luz\n2,Ana\n",
		"line 4: The row has more": "sep=,\ncliente,limite\n\nAna,9,000.00\n",
	} {
		if got := limits(file); !strings.Contains(got, want) {
			t.Errorf("%q does not say %q", got, want)
		}
	}
}

func column(cells string) (s Sheet, first Cell) {
	for c := range strings.SplitSeq(cells, "|") {
		s.Rows = append(s.Rows, Row{Cells: []Cell{Text(c)}})
	}
	return s, s.Rows[0].Cells[0]
}

// The first cell is read, and the others are its column. ? is an ambiguous one, ! any other fault.
func TestNumbers(t *testing.T) {
	for cells, want := range map[string]string{
		"9,000.00": "9000", "$ 9.000,00": "9000", "1\u00a0234,5 €": "1234.5EUR", "1'000,000.10": "1000000.1", "$500 M.N.": "500",
		"(12.50)": "-12.5", "12.50-": "-12.5", "−$3 usd": "-3USD", "0.125": "0.125", ".5": "0.5", "１２": "12", "1.2E+03": "1200",
		"999999999999999.99": "999999999999999.99", "9,000|1.50": "9000", "9.000|1,50": "9000", "9.000|1.000.000": "9000", "1.250|0.125": "1.25",
		"9,000": "?", "9.000|500": "?", "9.000|1.50": "?", "9,000|1.50|1,50": "?",
		"": "!", "n/a": "!", "5 mil": "!", "5k": "!", "10%": "!", "1,23,4": "!", "1-2": "!", "1.2E+15": "!", "USD 5 MXN": "!",
	} {
		s, first := column(cells)
		m, faults := s.Numbers("", 0).Read(first, "")
		if got := outcome(map[bool]string{true: "-"}[m.Negative]+m.Amount+m.Currency, faults); got != want {
			t.Errorf("%q is %s, want %s", cells, got, want)
		}
	}
	s, first := column("9.000")
	if m, faults := s.Numbers(Comma, 0).Read(first, "mxn"); fmt.Sprint(m, faults) != "{9000 false MXN} []" {
		t.Errorf("with a chosen mark: %v %v", m, faults)
	}
}

func outcome(value string, faults Remarks) string {
	if faults.Has(AmbiguousNumber) || faults.Has(AmbiguousDate) {
		return "?"
	} else if faults != nil {
		return "!"
	}
	return value
}

func TestDates(t *testing.T) {
	for want, all := range map[string][]string{
		"2026-03-02 06:00": {"2026-03-02", "2026/3/2", "20260302", "02/03/2026|31/03/2026", "3/2/26|3/31/26", "2-mar-26", "March 2, 2026", "lunes, 2 de marzo de 2026", "46083"},
		"2026-03-02 19:30": {"2026-03-02T19:30:00Z", "2026-03-02T15:30:00.000-04:00", "2026-03-02 13:30", "2 Mar 2026 1:30 p. m.", "46083.5625", "2026-03-02 19:30:00 UTC"},
		"?":                {"02/03/2026", "02/03/2026|31/03/2026|03/31/2026"},
		"!":                {"2026-02-30", "ayer", "12", "2026-03-02 25:00"},
	} {
		for _, cells := range all {
			s, first := column(cells)
			at, _, faults := s.Dates("", 0).Read(first, time.FixedZone("", -6*3600))
			if got := outcome(at.UTC().Format("2006-01-02 15:04"), faults); got != want {
				t.Errorf("%q is %s, want %s", cells, got, want)
			}
		}
	}
}

func TestWrittenTextIsNoFormula(t *testing.T) {
	table := Table{"Day", []string{"=a"}, [][]Cell{{Text("=1+1"), Text("+1"), Text("-1"), Text("@a;=b"), Number("-1200.50"),
		Number("999999999999999.99"), Time(time.Date(2026, 3, 2, 23, 30, 0, 0, time.FixedZone("", -6*3600)))}}}
	var b bytes.Buffer
	if err := WriteCSV(&b, table); err != nil || b.String() != "'=a\n'=1+1,'+1,'-1,'@a;'=b,-1200.50,999999999999999.99,2026-03-02 23:30:00\n" {
		t.Errorf("CSV: %q, %v", &b, err)
	}
	book := must(excelize.OpenReader(strings.NewReader(xlsx(table))))
	if got := fmt.Sprint(must(book.GetRows("Day"))); got != "[[=a] [=1+1 +1 -1 @a;=b -1,200.50 999999999999999.99 2026-03-02 23:30:00]]" {
		t.Errorf("xlsx: %s", got)
	}
	if formula := must(book.GetCellFormula("Day", "A2")); formula != "" {
		t.Errorf("A2 has the formula %s", formula)
	}
}
