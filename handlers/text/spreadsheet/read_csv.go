package spreadsheet

import (
	"encoding/csv"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
)

var separatorLine = regexp.MustCompile(`(?i)^"?sep=([,;|:\t])"?[,;\t ]*\n`)

func readCSV(data []byte, names []string) ([]Sheet, Remarks) {
	content, err := decode(data, "")
	if isOtherFormat(content) {
		return nil, fault(noTable)
	}
	if err != nil {
		return nil, fault(NotUTF8)
	}
	// A file that was joined from several may have several marks.
	text := strings.NewReplacer("\r\n", "\n", "\r", "\n", BOM, "").Replace(string(content))
	if max(strings.Count(text, ","), strings.Count(text, ";"), strings.Count(text, "\t"), strings.Count(text, "|")) > maxCells {
		return nil, fault(TooManyRows, maxRows, maxCells)
	}
	var separator rune
	if m := separatorLine.FindStringSubmatch(text); m != nil {
		separator, text = rune(m[1][0]), text[len(m[0])-1:]
	} else {
		separator = findSeparator(text[:min(len(text), 64<<10)], names)
	}
	rows, faults := split(text, separator, headerRows+maxRows+1)
	s := newSheet("", rows, names)
	if len(rows) > headerRows+maxRows || len(s.Rows) > maxRows {
		faults = fault(TooManyRows, maxRows, maxCells)
	}
	if faults != nil || len(rows) == 0 {
		return nil, faults
	}
	s.findWideRows()
	return []Sheet{s}, nil
}

// isOtherFormat finds a PDF, a web page and a binary file.
func isOtherFormat(content []byte) bool {
	head := strings.TrimSpace(string(content[:min(len(content), 2048)]))
	return strings.HasPrefix(head, "%PDF") || strings.HasPrefix(head, "<") || strings.ContainsAny(head, "\x01\x02\x03\x04\x05\x06\x07\x08")
}

// findSeparator returns the separator that gives the header the most known names, or else the most rows of its width.
// If none gives a header, the first row stands for it.
func findSeparator(text string, names []string) rune {
	best, most := ',', 0
	headless, mostCells := ',', 0
	for _, separator := range "\t;,|" {
		rows, _ := split(text, separator, 2*headerRows)
		at, known := findHeader(rows, names)
		alike := 0
		for _, row := range rows {
			if len(row.Cells) == len(rows[max(at, 0)].Cells) {
				alike++
			}
		}
		if at >= 0 && known*1000+alike > most {
			best, most = separator, known*1000+alike
		}
		if at < 0 && alike > 0 && len(rows[0].Cells) > 1 && alike*len(rows[0].Cells) > mostCells {
			headless, mostCells = separator, alike*len(rows[0].Cells)
		}
	}
	if most == 0 {
		return headless
	}
	return best
}

func newReader(text string, separator rune, lazy bool) *csv.Reader {
	r := csv.NewReader(strings.NewReader(text))
	r.Comma, r.FieldsPerRecord, r.LazyQuotes, r.TrimLeadingSpace = separator, -1, lazy, separator != '\t'
	return r
}

// split forgives stray quotation marks within a line, but not one that would swallow the following lines.
func split(text string, separator rune, most int) (rows []Row, faults Remarks) {
	text = quoteWhole(text, string(separator))
	for r := newReader(text, separator, true); len(rows) < most; {
		from := r.InputOffset()
		values, err := r.Read()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, fault(noTable)
		}
		line, _ := r.FieldPos(0)
		raw := strings.Trim(text[from:r.InputOffset()], "\n")
		swallowsCells := strings.ContainsRune(values[len(values)-1], separator) && !strings.HasSuffix(raw, `"`)
		if strings.Contains(raw, "\n") || swallowsCells {
			if _, err := newReader(raw, separator, false).Read(); err != nil {
				faults.Add(Place{Line: line}, openQuote.With())
			}
		}
		if row, filled := newRow(Place{Line: line}, values); filled && !strings.HasPrefix(values[0], "```") {
			rows = append(rows, row)
		}
	}
	return rows, faults
}

// quoteWhole puts quotation marks around a cell that only begins with a quoted word, as `"Doña" mole` does in a list that
// quotes no cell. A reader would look for that cell's end in the following ones. No well-formed file has such a cell.
func quoteWhole(text, separator string) string {
	if !strings.Contains(text, `"`) {
		return text
	}
	var out strings.Builder
	for line := range strings.Lines(text) {
		cells := strings.Split(strings.TrimSuffix(line, "\n"), separator)
		for i, cell := range cells {
			if !strings.HasPrefix(cell, `"`) || strings.Contains(cell, `""`) || strings.Count(cell, `"`)%2 != 0 {
				continue
			}
			cells[i] = strings.TrimRight(cell, " ")
			if !strings.HasSuffix(cells[i], `"`) {
				cells[i] = `"` + strings.ReplaceAll(cells[i], `"`, `""`) + `"`
			}
		}
		out.WriteString(strings.Join(cells, separator))
		out.WriteByte('\n')
	}
	return out.String()
}

// findWideRows finds rows in which a separator has cut a value, as in 9,000.00 without quotation marks. Without a header,
// the first row gives the width.
func (s Sheet) findWideRows() {
	width, named := len(s.Header), len(s.Header)
	for named > 0 && s.Header[named-1] == "" {
		named--
	}
	if s.Header == nil {
		width = len(s.Rows[0].Cells)
	}
	someFit := slices.ContainsFunc(s.Rows, func(r Row) bool { return len(r.Cells) == width })
	for i, r := range s.Rows {
		if len(r.Cells) > width && (someFit || slices.ContainsFunc(r.Cells[named:], func(c Cell) bool { return c.Text != "" })) {
			s.Rows[i].Faults = fault(wideRow)
		}
	}
}
