package runs

import (
	"time"

	"comanda/handlers/acts/runview"
	"comanda/handlers/console/internal/page"
	"comanda/store/runs"
)

// lettersInRow is how much of a user's text a row shows.
const lettersInRow = 80

// Row is a run in the part runtable.
type Row struct {
	Run                            runs.Run
	Href, Aggregate, Key, Duration string
	Output                         string           // in short
	Causes                         []*runs.RunFault // where it stands and why it has failed, in the visitor's words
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
			Output:    page.Visible(r.ShortOutput),
			Causes:    wordCauses(l, r),
		})
	}
	return rows
}

func wordCauses(l *page.Language, r runview.Listed) (causes []*runs.RunFault) {
	faultSaysWhere := r.At != nil && r.Fault != nil && r.Fault.Cause == r.At.Cause
	if r.At != nil && !faultSaysWhere {
		position := &runs.RunFault{Step: r.At.Step, IsUndo: r.At.IsUndo, Cause: r.At.Cause}
		causes = append(causes, wordFault(l, position, lettersInRow))
	}
	if r.Fault != nil {
		causes = append(causes, wordFault(l, r.Fault, lettersInRow))
	}
	return causes
}

func wordFault(l *page.Language, fault *runs.RunFault, mostLetters int) *runs.RunFault {
	if fault == nil {
		return nil
	}
	worded := *fault
	worded.Cause = l.RunCause(fault.Cause)
	worded.Message = page.CutTo(page.Visible(fault.Message), mostLetters)
	return &worded
}
