package cli

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"comanda/handlers/internal/tickets/runview"
	"comanda/schema/workflow"
	"comanda/store"
)

// periodFlags bound the starts of runs.
type periodFlags struct {
	Since runview.FilterValue `env:"-" placeholder:"TIME" help:"Take only runs that started since then: an age such as 2h or 7d, or a time such as 2030-01-31T09:00, in UTC unless it has a zone."`
	Until runview.FilterValue `env:"-" placeholder:"TIME" help:"Take only runs that started before then."`
}

func (f periodFlags) period() runview.Period {
	return runview.Period{Since: string(f.Since), Until: string(f.Until)}
}

type runRerunCmd struct {
	ID        int64               `arg:"" optional:"" name:"id" help:"The run's number."`
	State     runview.FilterValue `env:"-" placeholder:"STATE" help:"Take the runs in this state, in place of a number: rolled_back, failed, cancelled or completed."`
	Workflow  runview.FilterValue `env:"-" placeholder:"NAME" help:"Take only those of this workflow."`
	Aggregate runview.FilterValue `env:"-" placeholder:"ID" help:"Take only those with this aggregate_id."`
	periodFlags
	Previewed string `env:"-" placeholder:"MARK" help:"The confirmation token that the preview has printed. Without it nothing is done."`
	fileFlag
	jsonFlag
}

func (c *runRerunCmd) Run(s *session) error {
	act := runview.Rerun{ID: c.ID, State: workflow.State(c.State), Workflow: string(c.Workflow), AggregateID: string(c.Aggregate),
		Period: c.period(), Zone: time.UTC, Who: who(), Previewed: c.Previewed}
	var r runview.RerunReport
	err := s.withFile(c.DB, func(db *store.DB) (err error) {
		r, err = act.Do(s.ctx, db)
		return err
	})
	if err != nil {
		return usageOf(err)
	}
	text := fmt.Sprint("runs started again: ", len(r.Runs))
	if r.Preview {
		text = fmt.Sprint("runs that would start again, with all their steps: ", len(r.Runs))
	}
	if err := s.told(c.JSON, r, text, func(row func(...string)) { rerunRows(r, row) }); err != nil {
		return err
	}
	if r.Preview && len(r.Runs) > 0 {
		return errors.New("nothing was done: add --previewed " + r.Previewed + " to do this")
	}
	refused := slices.DeleteFunc(r.Refused, func(one runview.RerunOne) bool { return one.Objection == runview.RerunBefore })
	return leftAlone(len(refused))
}

func rerunRows(r runview.RerunReport, row func(...string)) {
	if r.HasDoubts() {
		row("after a restore", "the lost database may have rerun some, so the new runs count as restored, and may wait for you")
	}
	for _, step := range r.Repeats {
		name := "step " + step.Step + " of " + step.Workflow
		if step.IsSignal {
			row(name, "needs a new signal, sent to the new key")
			continue
		}
		if step.Standing > 0 {
			row(name, fmt.Sprintf("HAPPENS TWICE: %d done or in doubt, and not undone", step.Standing))
		}
		if step.Undone > 0 {
			row(name, fmt.Sprintf("happens again: %d done and undone", step.Undone))
		}
	}
	for _, one := range r.Runs[:min(len(r.Runs), matchingRows)] {
		row(fmt.Sprint("run ", one.ID), "new key "+one.NewKey)
	}
	for _, one := range r.Refused[:min(len(r.Refused), matchingRows)] {
		row(fmt.Sprint("run ", one.ID), "left alone: "+one.Why)
	}
	if max(len(r.Runs), len(r.Refused)) > matchingRows {
		row("and more", "--json lists them all")
	}
}
