package listimport

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"comanda/handlers/text/spreadsheet"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/views"
)

// How much of a sheet a preview shows.
const (
	firstRows  = 5
	firstRunes = 40
)

// Column is a column of a list, with what it was taken for.
type Column struct {
	Heading string   `json:"heading"`
	Field   string   `json:"field,omitempty"` // "" if it is left out
	First   []string `json:"first"`           // its values in the first rows; long ones are cut
}

// Layout is how a file was understood. Of several sheets it shows the first that was read, or else the widest.
type Layout struct {
	Header  []string
	Columns []Column // those that are read come first

	file File // without its sheets, whose cells take many times the memory of the file
}

// Layout describes a sheet of which these columns are read. fields has all their fields, in the order in which they are shown.
func (f File) Layout(s Sheet, fields []string, read spreadsheet.Columns) Layout {
	f.Sheets = nil
	l := Layout{Header: s.Header, file: f}
	shown := map[int]bool{}
	for _, field := range fields {
		for _, i := range read[field] {
			if !shown[i] {
				l.Columns = append(l.Columns, s.column(i, field))
			}
			shown[i] = true
		}
	}
	for i, heading := range s.Header {
		if heading != "" && !shown[i] {
			l.Columns = append(l.Columns, s.column(i, ""))
		}
	}
	return l
}

func (s Sheet) column(index int, field string) Column {
	c := Column{Heading: s.Header[index], Field: field, First: []string{}}
	for _, row := range s.Rows[:min(len(s.Rows), firstRows)] {
		value := []rune(row.Cell(index).Text)
		if len(value) > firstRunes {
			value = append(value[:firstRunes], '…')
		}
		c.First = append(c.First, string(value))
	}
	return c
}

// Chosen has the columns that a person has chosen, now or for an earlier list with these headings.
func (l Layout) Chosen() spreadsheet.Choice { return l.file.chosen }

// Found has the heading of each field's first column.
func (l Layout) Found() map[string]string {
	found := map[string]string{}
	for _, c := range slices.Backward(l.Columns) {
		if c.Field != "" {
			found[c.Field] = c.Heading
		}
	}
	return found
}

// LeftOut has the headings of the columns that are not read.
func (l Layout) LeftOut() (headings []string) {
	for _, c := range l.Columns {
		if c.Field == "" {
			headings = append(headings, c.Heading)
		}
	}
	return headings
}

// Rows are the first rows, with their values in the order of Columns.
func (l Layout) Rows() (rows [][]string) {
	for _, c := range l.Columns {
		for i, value := range c.First {
			if i == len(rows) {
				rows = append(rows, nil)
			}
			rows[i] = append(rows[i], value)
		}
	}
	return rows
}

// recall returns the choice that is remembered for the file's headings.
func (f File) recall(ctx context.Context, db *store.DB) (kept spreadsheet.Choice, err error) {
	if f.key == "" {
		return nil, nil
	}
	var text string
	err = db.ViewOptimistic(ctx, func(tx *outbox.Tx) (err error) {
		text, err = views.In(tx).StatementLayout(f.key)
		return err
	})
	if err != nil {
		return nil, err
	}
	_ = json.Unmarshal([]byte(text), &kept) // without one, the columns are guessed
	return kept, nil
}

// over lays the present choice over a remembered one. A field that is chosen as "" is guessed again, and a column that is
// chosen now loses its remembered field.
func (f File) over(kept spreadsheet.Choice) (all spreadsheet.Choice, recalled bool) {
	all = spreadsheet.Choice{}
	for field, name := range kept {
		_, chosenNow := f.chosen[field]
		if !chosenNow && !slices.Contains(f.chosen.Names(), spreadsheet.Key(name)) {
			all[field] = name
		}
	}
	recalled = len(all) > 0
	maps.Copy(all, f.chosen)
	maps.DeleteFunc(all, func(_, name string) bool { return name == "" })
	return all, recalled
}

func (f File) remember(ctx context.Context, db *store.DB, chosen spreadsheet.Choice) error {
	text, _ := json.Marshal(chosen) // texts always can be
	return db.Update(ctx, func(tx *outbox.Tx) error { return views.In(tx).KeepListColumns(f.key, string(text)) })
}
