package runs

import (
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/internal/tickets/runview"
	"comanda/store"
)

// lettersInRow is how much of a user's text a row shows.
const lettersInRow = 80

// Row is a run in the part runtable.
type Row struct {
	Run                            store.Run
	Href, Aggregate, Key, Duration string
	Fault                          *store.RunFault // in the visitor's words
	At                             *store.RunFault // likewise; nil if Fault says where the run stands
}

// NewRows keeps the order of the runs.
func NewRows(l *page.Language, runs []runview.Listed) (rows []Row) {
	for _, r := range runs {
		rows = append(rows, Row{
			Run:       r.Run,
			Href:      page.RunPath(r.ID),
			Aggregate: page.CutTo(page.Visible(r.AggregateID), lettersInRow),
			Key:       page.CutTo(page.Visible(r.Key), lettersInRow),
			Duration:  l.Duration(time.Duration(r.DurationMS) * time.Millisecond),
			Fault:     wordFault(l, r.Fault, lettersInRow),
			At:        wordPosition(l, r),
		})
	}
	return rows
}

func wordPosition(l *page.Language, r runview.Listed) *store.RunFault {
	if r.At == nil || (r.Fault != nil && r.Fault.Cause == r.At.Cause) {
		return nil
	}
	return wordFault(l, &store.RunFault{Step: r.At.Step, IsUndo: r.At.IsUndo, Cause: r.At.Cause}, lettersInRow)
}

func wordFault(l *page.Language, fault *store.RunFault, mostLetters int) *store.RunFault {
	if fault == nil {
		return nil
	}
	worded := *fault
	worded.Cause = l.RunCause(fault.Cause)
	worded.Message = page.CutTo(page.Visible(fault.Message), mostLetters)
	return &worded
}
