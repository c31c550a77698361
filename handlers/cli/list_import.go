package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/listimport"
	"comanda/store"
	"comanda/store/db"
)

// importFlags are shared by the commands that import a list.
type importFlags struct {
	spreadsheetFlags
	Yes     bool `env:"-" help:"Make the changes. Without it they are only shown."`
	SkipOdd bool `env:"-" help:"Leave out the rows with faults, list them, and take the others."`
}

// listImport is one run of such a command.
type listImport[P listimport.Plan] struct {
	importFlags
	db      string
	asJSON  bool
	columns spreadsheet.Choice
	read    func(spreadsheet.Choice) listimport.List[P]
	json    func(P) error  // prints a plan as JSON
	changes func(P) error  // prints those of a plan without faults
	end     func(P) string // sums such a plan up
}

// run previews the list or imports it, and prints the plan. A list with faults fails.
func (i listImport[P]) run(ctx context.Context, s *session) error {
	if s.program.OwnsProcess {
		defer listimport.LimitMemory()()
	}
	var result listimport.Result[P]
	err := s.open(i.db, db.Options{}, func(db *store.DB) (err error) {
		result, err = listimport.Run(ctx, db, i.read, listimport.Request{Columns: i.columns, Write: i.Yes, Who: who()})
		return err
	})
	if err != nil {
		return err
	}
	summary := result.Plan.Summary()
	switch {
	case i.asJSON:
		err = i.json(result.Plan)
	case len(summary.Faults) > 0:
		err = i.printReading(s, result)
		s.remarks("", summary.Faults)
	default:
		err = cmp.Or(i.changes(result.Plan), i.printReading(s, result))
		s.printf("%s\n", i.end(result.Plan))
	}
	outcome, advice := "nothing was changed", "mend the list and import it again"
	if summary.Saved > 0 {
		outcome = "only " + plural(summary.Saved, "change") + " could be made"
	}
	if len(summary.Faults) == 0 && i.Yes && !summary.Applied {
		return fmt.Errorf("%s would undo an edit that was made during the import, so %s: check the changes that are left, and import it again", i.File, outcome)
	}
	if len(summary.Faults) == 0 {
		return err
	}
	if summary.CanSkip && !i.SkipOdd {
		advice += ", or add --skip-odd to take the other rows"
	}
	return fmt.Errorf("%s has %s, so %s: %s", i.File, plural(len(summary.Faults), "fault"), outcome, advice)
}

// printReading says how the list was understood. It follows the changes, which may be thousands of lines.
func (i listImport[P]) printReading(s *session, result listimport.Result[P]) error {
	err := s.layout(result.Layout)
	if result.Recalled {
		s.printf("note: Columns are as you chose them for an earlier list with these headings. (--column FIELD= has one guessed again)\n")
	}
	summary := result.Plan.Summary()
	s.remarks("odd: ", summary.Odd)
	s.remarks("doubt: ", summary.Doubts)
	if len(summary.Faults) == 0 {
		s.remarks("note: ", summary.Notes)
	}
	return err
}

// layout prints a list's first rows under what each column was taken for.
func (s *session) layout(l listimport.Layout) error {
	const mostUnread = 12 // columns that are shown of a list in which none was understood
	shown := slices.DeleteFunc(slices.Clone(l.Columns), func(c listimport.Column) bool { return c.Field == "" })
	if len(shown) == 0 {
		shown = l.Columns[:min(len(l.Columns), mostUnread)]
	}
	if len(shown) == 0 {
		return nil
	}
	fields, headings := []string{"read as"}, []string{"column"}
	for _, c := range shown {
		fields, headings = append(fields, cmp.Or(c.Field, spreadsheet.None)), append(headings, c.Heading)
	}
	err := s.table(func(row func(...string)) {
		row(fields...)
		row(headings...)
		for _, values := range l.Rows() {
			row(append([]string{""}, values[:len(shown)]...)...)
		}
	})
	if leftOut := l.LeftOut(); len(leftOut) > 0 {
		s.printf("columns left out: %s\n", s.show(strings.Join(leftOut, ", ")))
	}
	return err
}

// oddRows is the part of a last line that counts the rows which were left out for their faults.
func oddRows(faults spreadsheet.Remarks) string {
	if len(faults) == 0 {
		return ""
	}
	return ", " + plural(listimport.CountRows(faults), "odd row") + " left out"
}
