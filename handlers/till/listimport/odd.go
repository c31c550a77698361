package listimport

import (
	"cmp"
	"slices"
	"strings"

	"comanda/handlers/text/spreadsheet"
)

// Places is a set of rows.
type Places map[spreadsheet.Place]bool

// CanSkip reports whether a list of so many rows has faults only in some of them, so that the others could be saved.
// questions are the faults that name one row and concern them all.
func CanSkip(faults spreadsheet.Remarks, rows int, questions ...spreadsheet.Phrase) bool {
	odd := Places{}
	for _, fault := range faults {
		if fault.Place.Line == 0 || slices.Contains(questions, fault.Phrase) {
			return false
		}
		odd[fault.Place] = true
	}
	return 0 < len(odd) && len(odd) < rows
}

// mostRounds bounds the work on a list in which each row that is left out makes another one odd.
const mostRounds = 10

// WithoutOdd plans a list without its odd rows, and returns their faults. It plans again until no fault is left, since a
// row may depend on one that is left out, as for a barcode which that one would have given up. If faults remain, it
// returns the plan of the whole list.
func WithoutOdd[P Plan](plan func(leftOut Places) P) (_ P, odd spreadsheet.Remarks) {
	leftOut := Places{}
	whole := plan(leftOut)
	rest := whole
	for round := 0; round < mostRounds && rest.Summary().CanSkip; round++ {
		for _, fault := range rest.Summary().Faults {
			leftOut[fault.Place] = true
			odd = append(odd, fault)
		}
		rest = plan(leftOut)
	}
	if len(rest.Summary().Faults) > 0 {
		return whole, nil
	}
	SortByPlace(odd)
	return rest, odd
}

// SortByPlace puts remarks into the order of their sheets' names and their lines.
func SortByPlace(all spreadsheet.Remarks) {
	slices.SortStableFunc(all, func(a, b spreadsheet.Remark) int {
		return cmp.Or(strings.Compare(a.Place.Sheet, b.Place.Sheet), a.Place.Line-b.Place.Line)
	})
}

// CountRows is the number of rows that some faults name.
func CountRows(faults spreadsheet.Remarks) int {
	rows := Places{}
	for _, fault := range faults {
		rows[fault.Place] = true
	}
	return len(rows)
}

// OddRows are the rows that faults name, as the file has them, with their faults in a last column. Each sheet that has
// any gives a table, which can be mended and imported.
func (l Layout) OddRows(faults spreadsheet.Remarks, lang string) (tables []spreadsheet.Table) {
	reasons := map[spreadsheet.Place][]string{}
	for _, fault := range faults {
		reasons[fault.Place] = append(reasons[fault.Place], fault.In(lang))
	}
	sheets, _, _ := spreadsheet.Read(l.file.data, l.file.names) // it was read before
	for _, s := range withNames(sheets) {
		odd := slices.DeleteFunc(s.Rows, func(row spreadsheet.Row) bool { return reasons[row.Place] == nil })
		if len(odd) == 0 {
			continue
		}
		t := spreadsheet.Table{Header: append(slices.Clone(s.Header), reasonHeading.In(lang))}
		for _, row := range odd {
			cells := make([]spreadsheet.Cell, len(s.Header))
			beyond := row.Cells[copy(cells, row.Cells):]
			reason := spreadsheet.Text(strings.Join(reasons[row.Place], " "))
			t.Rows = append(t.Rows, slices.Concat(cells, []spreadsheet.Cell{reason}, beyond))
		}
		tables = append(tables, t)
	}
	return tables
}
