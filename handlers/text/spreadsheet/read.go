package spreadsheet

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"comanda/store/shop"
)

// The limits of a file. Rows and cells are counted over all sheets, and a title and a header come on top of the rows.
const (
	MaxBytes    = 10 << 20
	maxUnzipped = 50 << 20
	maxRows     = 100_000
	maxCells    = 2_000_000
	headerRows  = 50 // the header stands among so many filled rows
)

// Row is a row with at least one value.
type Row struct {
	Place
	Cells  []Cell
	Faults Remarks // its cells have slipped against the header
}

// Cell returns the first of the columns that has a value.
func (r Row) Cell(columns ...int) Cell {
	for _, i := range columns {
		if i < len(r.Cells) && r.Cells[i].Text != "" {
			return r.Cells[i]
		}
	}
	return Cell{}
}

var totalLabel = regexp.MustCompile(`^(grand? |sub ?|suma )?(total(s|es)?|sum|sumas?)( general|( de)? (credito|clientes|limites|reembolsos|credit|refunds)| mxn| usd| eur| \d+ \w+)?$`)

// IsTotal reports whether the row's first words, currencies aside, are a label such as "Total". "Total Play" is none.
func (r Row) IsTotal() bool {
	for _, c := range r.Cells {
		if isWords(c) && currencyCode(c.Text) == "" {
			return totalLabel.MatchString(Words(c.Text))
		}
	}
	return false
}

func isWords(c Cell) bool { return c.kind == text && strings.ContainsFunc(c.Text, unicode.IsLetter) }

// Sheet is a table that was read. Header is empty if no row looks like one.
type Sheet struct {
	Name     string // "" if it is the only one
	Header   []string
	Rows     []Row // below the header
	from1904 bool  // its dates count days from 1904
}

// Find returns the columns with one of the names, those of earlier names first. Names are as Key returns them. A
// header's remark in brackets is optional: "limite" finds "Límite (MXN)".
func (s Sheet) Find(names ...string) (columns []int) {
	byKey := map[string][]int{}
	for i, h := range s.Header {
		for _, key := range headerKeys(h) {
			byKey[key] = append(byKey[key], i)
		}
	}
	for _, name := range names {
		for _, i := range byKey[name] {
			if !slices.Contains(columns, i) {
				columns = append(columns, i)
			}
		}
	}
	return columns
}

func headerKeys(header string) []string {
	before, within, _ := strings.Cut(header, "(")
	keys := []string{Key(header), Key(before)}
	if strings.Contains(within, "_") { // "Tipo de operación (TRANSACTION_TYPE)"
		keys = append(keys, Key(within))
	}
	if code := HeaderCurrency(header); code != "" {
		keys = append(keys, strings.TrimSuffix(keys[0], strings.ToLower(code)))
	}
	return keys
}

// Words returns the folded letters and digits of a text, with one space for any other characters between them.
func Words(s string) string {
	return strings.Join(strings.FieldsFunc(shop.Fold(s), func(r rune) bool {
		return !unicode.In(r, unicode.L, unicode.M, unicode.N)
	}), " ")
}

// Key is the form in which columns' names are compared: "Límite de crédito" and "LIMITE_CREDITO" are "limitecredito".
func Key(name string) string {
	return strings.Join(slices.DeleteFunc(strings.Fields(Words(name)), func(w string) bool {
		return w == "de" || w == "del" || w == "la" || w == "en" || w == "of"
	}), "")
}

// Read reads a CSV or xlsx file, told apart by content. names are the columns that the caller knows, as Key returns
// them; they tell the header from a title, and the separator from a decimal comma.
func Read(data []byte, names []string) (sheets []Sheet, notes, faults Remarks) {
	switch {
	case len(data) > MaxBytes:
		faults = fault(TooLarge, MaxBytes>>20)
	case isXLS(data):
		faults = fault(oldWorkbook)
	case isXLSX(data):
		sheets, notes, faults = readXLSX(data, names)
	default:
		sheets, faults = readCSV(data, names)
	}
	if len(sheets) == 0 && faults == nil {
		faults = fault(emptyFile)
	}
	return sheets, notes, faults
}

func isXLS(data []byte) bool  { return bytes.HasPrefix(data, []byte("\xd0\xcf\x11\xe0")) }
func isXLSX(data []byte) bool { return bytes.HasPrefix(data, []byte("PK\x03\x04")) }

// findHeader returns the row with the most known names, and their count. Without two of them in a row it returns the
// first of the widest rows that hold only words, or -1.
func findHeader(rows []Row, names []string) (index, known int) {
	index, widest := -1, 1
	for i, row := range rows[:min(len(rows), headerRows)] {
		var hits, words, others int
		for _, c := range row.Cells {
			if isWords(c) && len(c.Text) < 200 {
				words++
				if slices.ContainsFunc(headerKeys(c.Text), func(key string) bool { return slices.Contains(names, key) }) {
					hits++
				}
			} else if strings.ContainsAny(c.Text, "0123456789") {
				others++
			}
		}
		if hits > max(known, 1) {
			index, known = i, hits
		} else if known == 0 && others == 0 && words > widest {
			index, widest = i, words
		}
	}
	return index, known
}

// newSheet drops the rows above the header, and the header's repeats.
func newSheet(name string, rows []Row, names []string) Sheet {
	s := Sheet{Name: name, Rows: rows}
	if at, _ := findHeader(rows, names); at >= 0 {
		for _, c := range rows[at].Cells {
			s.Header = append(s.Header, strings.Join(strings.Fields(c.Text), " "))
		}
		s.Rows = slices.DeleteFunc(rows[at+1:], func(r Row) bool { return slices.Equal(r.Cells, rows[at].Cells) })
	}
	return s
}

// newRow trims the values; false means that all are empty.
func newRow(at Place, values []string) (row Row, filled bool) {
	row = Row{Place: at, Cells: make([]Cell, len(values))}
	for i, v := range values {
		v = strings.TrimFunc(v, func(r rune) bool { return unicode.IsSpace(r) || r == 0 || r == 0x1a || unicode.Is(unicode.Cf, r) })
		if len(v) > 2 && strings.HasPrefix(v, `="`) && strings.HasSuffix(v, `"`) { // an export keeps leading zeros so
			v = v[2 : len(v)-1]
		}
		if len(v) > 1 && v[0] == '\'' && strings.ContainsRune("=+-@0123456789", rune(v[1])) {
			v = v[1:]
		}
		row.Cells[i].Text, filled = v, filled || v != ""
	}
	return row, filled
}

var rounded = regexp.MustCompile(`^\d([.,]\d+)?E\+\d\d$`)

// CheckID finds a long number that Excel has saved as 8.8153E+15.
func CheckID(id string) Remarks {
	if rounded.MatchString(id) {
		return fault(roundedID, id)
	}
	return nil
}

var (
	garbled       = regexp.MustCompile(`\x{FFFD}|[ÃÂ][\x{80}-\x{BF}‘“‰š]|[a-zA-Z][¤¥¢£¡‚‡]|[a-z]Ž|[a-zA-Z][–—?][a-z]|\?\?`)
	failedFormula = regexp.MustCompile(`^#(N/[AD]|[¡¿]?[\p{Lu}/0]+[!?])$`)
)

// IsGarbled finds the traces of a wrong encoding: Doña as DoÃ±a, Do¤a, Do–a or Do?a.
func IsGarbled(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII || r == '?' }) && garbled.MatchString(text)
}

// IsFailedFormula finds #N/A, #REF!, #¿NOMBRE? and their like.
func IsFailedFormula(text string) bool { return failedFormula.MatchString(text) }
