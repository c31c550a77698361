// Package listimport is the frame in which a shop's list comes in from a spreadsheet, be it of credit limits or of articles.
//
// A file is read into a List. Its Layout shows what each column was taken for, and a person may choose otherwise, which is
// remembered for those headings. Its Plan is the difference to what the shop has. A person sees that plan and confirms it
// by its digest; the list is then planned anew, and written only if it still makes the same changes. A list with a fault
// changes nothing, unless the person has its odd rows left out. A doubt refuses nothing.
//
// The columns, the rows and the writing are each list's own: see packages creditlist and articlelist.
package listimport

import (
	"context"
	"maps"

	"comanda/handlers/text/spreadsheet"
	"comanda/store"
)

// List is a file that was read.
type List[P Plan] interface {
	Layout() Layout
	// Preview compares the list with what the shop has, and changes nothing.
	Preview(ctx context.Context, db *store.DB) (P, error)
	// Import plans anew and, if that plan is Confirmed by shown, writes its changes.
	Import(ctx context.Context, db *store.DB, shown, who string) (P, error)
}

// Plan is the difference between a list and what the shop has.
type Plan interface {
	// Digest is the same for two plans only if they make the same changes.
	Digest() string
	Summary() Summary
}

// Summary is what the plans of all lists have in common.
type Summary struct {
	Changes               int
	Faults, Doubts, Notes spreadsheet.Remarks
	Odd                   spreadsheet.Remarks // the faults of the rows that are left out
	Saved                 int                 // the changes that were made by an import that is not Applied as a whole
	CanSkip               bool                // see the function
	Applied               bool
}

// Confirmed reports whether a plan may be written. shown is the Digest of the plan that a person has seen, or "" for any
// plan.
func Confirmed(p Plan, shown string) bool {
	summary := p.Summary()
	if len(summary.Faults) > 0 {
		return false
	}
	// A form that is sent twice finds its changes made, which is no conflict.
	if summary.Changes == 0 {
		return true
	}
	return shown == "" || shown == p.Digest()
}

// Request is what a person wants of a list.
type Request struct {
	Columns spreadsheet.Choice // a field that it lacks has its remembered column, and one with "" is guessed
	Write   bool               // without it the changes are only shown
	Shown   string             // see Confirmed
	Who     string             // for the operator log
}

// Result is what became of a request.
type Result[P Plan] struct {
	Plan     P
	Layout   Layout
	Recalled bool // some columns are as they were chosen for an earlier list
}

// Run previews a list or imports it. read reads the file with a choice of columns, which an import remembers.
func Run[P Plan](ctx context.Context, db *store.DB, read func(spreadsheet.Choice) List[P], r Request) (out Result[P], err error) {
	list := read(r.Columns)
	file := list.Layout().file
	kept, err := file.recall(ctx, db)
	if err != nil {
		return out, err
	}
	chosen, recalled := file.over(kept)
	if recalled {
		list = read(chosen)
	}
	out = Result[P]{Layout: list.Layout(), Recalled: recalled}
	if !r.Write {
		out.Plan, err = list.Preview(ctx, db)
		return out, err
	}
	isNewChoice := file.key != "" && !maps.Equal(chosen, kept)
	if isNewChoice {
		plan, err := list.Preview(ctx, db) // it is dropped before Import makes another
		if err != nil {
			return out, err
		}
		if !Confirmed(plan, r.Shown) {
			out.Plan = plan
			return out, nil
		}
		// Before the first piece: an interrupted import is repeated, and other columns would undo what it has saved.
		if err := file.remember(ctx, db, chosen); err != nil {
			return out, err
		}
	}
	out.Plan, err = list.Import(ctx, db, r.Shown, r.Who)
	return out, err
}
