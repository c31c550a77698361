package cli

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"comanda/handlers/acts"
	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/outbox"
)

// actFlags are shared by the acts on tickets.
type actFlags struct {
	Reason string `env:"-" placeholder:"TEXT" help:"Your reason, for the operator log."`
	Yes    bool   `env:"-" help:"Really do it to the tickets whose ids you give. Without this flag several are only previewed."`
	fileFlag
	jsonFlag
}

// act previews or carries out an act, and prints the result for each ticket.
func (s *session) act(ids []int64, f actFlags, a acts.Action) error {
	a.IDs = ids
	do := a.Carry
	preview := len(ids) > 1 && !f.Yes
	if preview {
		do = a.Preview
	}
	r, err := s.runAct(f, acts.MostAtOnce, do)
	if err != nil {
		return err
	}
	if preview {
		return errPreview
	}
	return leftAlone(len(r.Refused))
}

// runAct prints the report of an act or a preview. As text it has so many rows of tickets, and as many of
// released ones and of refusals.
func (s *session) runAct(f actFlags, rows int, do func(context.Context, *store.DB) (acts.Report, error)) (r acts.Report, err error) {
	err = s.withFile(f.DB, func(db *store.DB) (err error) {
		r, err = do(s.ctx, db)
		return err
	})
	var wrong acts.Problem
	switch {
	case errors.As(err, &wrong):
		return r, settings.Usage(wrong)
	case err != nil:
		return r, err
	case f.JSON:
		return r, s.json(r)
	}
	return r, s.report(r, rows)
}

// errPreview ends a command that has only shown what it would do.
var errPreview = errors.New("nothing was done: add --yes to do this")

// leftAlone ends a command whose report has n refusals. It does not repeat their reasons.
func leftAlone(n int) error {
	if n == 0 {
		return nil
	}
	return fmt.Errorf("%d refused; the report says why", n)
}

func (s *session) report(r acts.Report, rows int) error {
	s.printf("%s\n", s.show(r.Text))
	err := s.table(func(row func(...string)) {
		for _, t := range r.Tickets[:min(len(r.Tickets), rows)] {
			cells := []string{"ticket " + strconv.FormatInt(t.ID, 10), t.State, t.Key}
			if t.ResentAs != 0 {
				cells = append(cells, "sent again as ticket "+strconv.FormatInt(t.ResentAs, 10))
			}
			row(cells...)
		}
		for _, t := range r.Releases[:min(len(r.Releases), rows)] {
			row("releases "+strconv.FormatInt(t.ID, 10), outbox.StatusPending, t.Key, t.Effect+" for "+t.AggregateID)
		}
		for _, t := range r.Refused[:min(len(r.Refused), rows)] {
			row("left alone", t.State, t.Why)
		}
	})
	unlisted := max(len(r.Tickets)-rows, 0) + max(len(r.Releases)-rows, 0) + max(len(r.Refused)-rows, 0)
	if unlisted > 0 {
		s.printf("and %d more: --json lists them all\n", unlisted)
	}
	return err
}
