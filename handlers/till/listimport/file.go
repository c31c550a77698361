package listimport

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	"comanda/handlers/text/spreadsheet"
)

// Sheet is a sheet in which each column with a value has a name of its own, so that a person can choose it.
type Sheet struct {
	spreadsheet.Sheet
	Headless bool // no row names the columns, so their names are a spreadsheet's letters
}

// File is the sheets of a list.
type File struct {
	Sheets []Sheet

	data   []byte   // from which the sheets can be read again
	names  []string // by which their headers were found
	chosen spreadsheet.Choice
	key    string // under which a choice for these headings is remembered; "" if there are no headings
}

// Read returns the sheets of a file, and begins its report. kind tells one kind of list from another, and names are those
// of the columns by which a header is found.
func Read(data []byte, kind string, names []string, chosen spreadsheet.Choice) (File, Report) {
	names = slices.Concat(names, chosen.Names())
	sheets, notes, faults := spreadsheet.Read(data, names)
	f := File{Sheets: withNames(sheets), data: data, names: names, chosen: chosen, key: keyOf(kind, sheets)}
	return f, Report{Faults: faults, Notes: notes}
}

func withNames(sheets []spreadsheet.Sheet) (all []Sheet) {
	for _, s := range sheets {
		named := Sheet{Sheet: s, Headless: s.Header == nil}
		named.Header = namesOf(s)
		all = append(all, named)
	}
	return all
}

// keyOf passes over the heading that OddRows adds, so that mended rows are read as their list was.
func keyOf(kind string, sheets []spreadsheet.Sheet) string {
	var headings []string
	for _, s := range sheets {
		for _, h := range s.Header {
			if h != "" && h != reasonHeading.EN && h != reasonHeading.ES {
				headings = append(headings, h)
			}
		}
	}
	if headings == nil {
		return ""
	}
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "list of %s: %q", kind, headings)))
}

// mostLettered is how many columns without a heading can be chosen: A to Z, and AA to ZZ.
const mostLettered = 26 * 27

// namesOf names a column without a heading by its letter, and adds the letter to a heading that stands twice.
func namesOf(s spreadsheet.Sheet) []string {
	names := slices.Clone(s.Header)
	for _, row := range s.Rows {
		if row.Faults != nil {
			continue
		}
		for i, c := range row.Cells[:min(len(row.Cells), mostLettered)] {
			if c.Text == "" {
				continue
			}
			for len(names) <= i {
				names = append(names, "")
			}
			if names[i] == "" {
				names[i] = letterOf(i)
			}
		}
	}
	taken := map[string]bool{}
	for i, name := range names {
		if name != "" && taken[name] {
			names[i] += " (" + letterOf(i) + ")"
		}
		taken[name] = true
	}
	return names
}

func letterOf(column int) string {
	last := string(rune('A' + column%26))
	if column < 26 {
		return last
	}
	return letterOf(column/26-1) + last
}

// ChoiceFor is what a person has chosen, less the columns that only other sheets have.
func (f File) ChoiceFor(s Sheet) spreadsheet.Choice {
	chosen := maps.Clone(f.chosen)
	maps.DeleteFunc(chosen, func(_, name string) bool {
		has := func(s Sheet) bool { return s.columnOf(name) >= 0 }
		return name == "" || (!has(s) && slices.ContainsFunc(f.Sheets, has))
	})
	return chosen
}

// columnOf is the index of the column that a choice names, or -1.
func (s Sheet) columnOf(name string) int {
	found := spreadsheet.Columns{}
	s.Choose(found, spreadsheet.Choice{"": name})
	if len(found[""]) == 0 {
		return -1
	}
	return found[""][0]
}

// ChosenTwice has a fault for each column that is chosen for more than one field.
func (s Sheet) ChosenTwice(chosen spreadsheet.Choice) (faults spreadsheet.Remarks) {
	times := map[int]int{}
	for _, field := range slices.Sorted(maps.Keys(chosen)) {
		i := s.columnOf(chosen[field])
		times[i]++
		if i >= 0 && times[i] == 2 {
			faults = append(faults, chosenTwice.With(s.Header[i]))
		}
	}
	return faults
}
