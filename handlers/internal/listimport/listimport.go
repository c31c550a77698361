// Package listimport is the frame in which a shop's list comes in from a spreadsheet, be it of credit limits or of articles.
//
// A file is read into a List. Its Plan is the difference to what the shop has. A person sees that plan and confirms it by
// its digest; the list is then planned anew, and written only if it still makes the same changes. A list with a fault
// changes nothing.
//
// The columns, the rows and the writing are each list's own: see packages creditlist and articlelist.
package listimport

import (
	"context"

	"comanda/handlers/spreadsheet"
	"comanda/store"
)

// List is a file that was read.
type List[P Plan] interface {
	// Preview compares the list with what the shop has, and changes nothing.
	Preview(ctx context.Context, db *store.DB) (P, error)
	// Import plans anew and, if that plan is Confirmed by shown, writes all its changes or none.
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
	Changes       int
	Faults, Notes spreadsheet.Remarks
	Applied       bool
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
	Write bool   // without it the changes are only shown
	Shown string // see Confirmed
	Who   string // for the operator log
}

// Run previews a list or imports it.
func Run[P Plan](ctx context.Context, db *store.DB, list List[P], r Request) (P, error) {
	if r.Write {
		return list.Import(ctx, db, r.Shown, r.Who)
	}
	return list.Preview(ctx, db)
}
