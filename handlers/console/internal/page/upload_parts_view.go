package page

import (
	"cmp"

	"comanda/handlers/till/listimport"
)

func (l *Language) decimalOptions(chosen string) []selectOption {
	return []selectOption{
		{Label: l.Say("upload.by_file")},
		{Value: "point", Label: l.Say("upload.point"), IsSelected: chosen == "point"},
		{Value: "comma", Label: l.Say("upload.comma"), IsSelected: chosen == "comma"},
	}
}

// columnField asks which column of a list has one field.
type columnField struct {
	Name    string
	Label   string
	Options []selectOption
}

func (l *Language) columnFields(c ColumnChoice) (fields []columnField) {
	for _, field := range c.Fields {
		fields = append(fields, columnField{Name: "column_" + field, Label: l.Say(c.Words + field), Options: l.columnOptions(c, field)})
	}
	return fields
}

func (l *Language) columnOptions(c ColumnChoice, field string) []selectOption {
	const noColumn = "-"
	chosen := c.Chosen[field]
	found := c.Found[field]

	automatic := selectOption{Label: l.Say("upload.by_file")}
	if chosen == "" {
		automatic.Label += ": " + cmp.Or(Visible(found), "–")
	}
	options := []selectOption{automatic}
	for _, heading := range c.Header {
		if heading != "" {
			options = append(options, selectOption{Value: heading, Label: Visible(heading), IsSelected: chosen != "" && heading == found})
		}
	}
	return append(options, selectOption{Value: noColumn, Label: l.Say("upload.no_column"), IsSelected: chosen == noColumn})
}

// listSample is the first rows of a list.
type listSample struct {
	Columns []sampleColumn
	Rows    [][]string
	LeftOut []leftOutColumn
}

type sampleColumn struct {
	Field    string // what it was taken for
	Heading  string
	IsUnread bool
}

type leftOutColumn struct {
	Separator string
	Heading   string
}

// listSample returns nil for a list without columns.
func (l *Language) listSample(c ColumnChoice, layout listimport.Layout) *listSample {
	if len(layout.Columns) == 0 {
		return nil
	}
	sample := &listSample{Rows: layout.Rows()}
	for _, column := range layout.Columns {
		shown := sampleColumn{Field: l.Say("import.unread"), Heading: column.Heading, IsUnread: column.Field == ""}
		if !shown.IsUnread {
			shown.Field = l.Say(c.Words + column.Field)
		}
		sample.Columns = append(sample.Columns, shown)
	}
	for i, heading := range layout.LeftOut() {
		sample.LeftOut = append(sample.LeftOut, leftOutColumn{Separator: separatorBefore(i), Heading: heading})
	}
	return sample
}

// ShowsOddRows reports whether the list of odd rows is open: when it is short, or all that is left to see.
func (l ListView[P]) ShowsOddRows() bool { return l.Done != "" || l.OddRows <= 5 }
