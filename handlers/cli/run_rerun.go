package cli

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"comanda/handlers/acts/runview"
	"comanda/store"
)

type runRerunCmd struct {
	ID int64 `arg:"" optional:"" name:"id" help:"The run's number. In its place, give a filter with --state."`
	actFilterFlags
	IgnoreLaterRuns bool `env:"-" help:"Have the filter also take a run whose aggregate has a later or overlapping run of its workflow. Both may then take effect."`
	KeepDone        bool `env:"-" xor:"done" help:"Keep the steps that stay done, which is the default."`
	NoKeepDone      bool `env:"-" xor:"done" help:"Repeat the steps that stay done too, so that they take effect twice."`

	Previewed string `env:"-" placeholder:"MARK" help:"The confirmation token that the preview has printed. Without it nothing is done."`
	fileFlag
	jsonFlag
}

func (c *runRerunCmd) Run(s *session) error {
	act := runview.Rerun{ID: c.ID, Filter: c.filter(), IgnoreLaterRuns: c.IgnoreLaterRuns, Zone: time.UTC, Who: who(), Previewed: c.Previewed}
	act.RepeatDone = c.NoKeepDone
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
	if r.Preview && !act.RepeatDone {
		text = fmt.Sprint("runs that would start again, keeping what is done: ", len(r.Runs))
	}
	if err := s.told(c.JSON, r, text, func(row func(...string)) { rerunRows(r, row) }); err != nil {
		return err
	}
	if r.Preview && len(r.Runs) > 0 {
		return errors.New("nothing was done: add --previewed " + r.Previewed + " to do this")
	}
	refused := len(r.Refused) - r.LeftOut[runview.RerunBefore]
	if c.ID == 0 { // a filter is meant to leave these out
		refused -= r.LeftOut[runview.RerunLaterRun] + r.LeftOut[runview.RerunCancelled]
	}
	return leftAlone(refused)
}

func rerunRows(r runview.RerunReport, row func(...string)) {
	for _, group := range r.Failures[:min(len(r.Failures), matchingRows)] {
		row(plural(int(group.N), "run")+" of "+group.Workflow, group.String())
	}
	for _, objection := range slices.Sorted(maps.Keys(r.LeftOut)) {
		row(plural(r.LeftOut[objection], "run")+" left out", runview.RerunObjections[objection])
	}
	hasLaterRun, hasCancellation := r.Warnings()
	if hasLaterRun {
		row("WARNING", "the aggregate has a later or overlapping run of this workflow, so its work may be done TWICE")
	}
	if hasCancellation {
		row("WARNING", "the application has CANCELLED this run, and a rerun may do what its customer no longer wants")
	}
	if r.HasDoubts() {
		row("after a restore", "the lost database may have rerun some, so the new runs count as restored, and may need attention")
	}
	for _, step := range r.Repeats {
		name := "step " + step.Step + " of " + step.Workflow
		if step.IsSignal {
			row(name, "needs a new signal, which may name the first run's key")
			continue
		}
		if step.IsOnEnd() {
			row("on-end of "+step.Workflow, "is told of the new run's end too")
			continue
		}
		if step.Kept > 0 {
			row(name, fmt.Sprintf("is kept: %d done, and not repeated", step.Kept))
		}
		if step.Standing > 0 {
			row(name, fmt.Sprintf("HAPPENS TWICE: %d done or in doubt, and not undone", step.Standing))
		}
		if step.Undone > 0 {
			row(name, fmt.Sprintf("happens again: %d done and undone", step.Undone))
		}
	}
	if r.ProposesKeepDone {
		row("steps that stay done", "without --no-keep-done a rerun keeps them, or is refused")
	}
	for _, one := range r.Runs[:min(len(r.Runs), matchingRows)] {
		row(fmt.Sprint("run ", one.ID), "new key "+one.NewKey)
	}
	for _, one := range r.Refused[:min(len(r.Refused), matchingRows)] {
		why := one.Why
		if one.Step != "" {
			why += " (step " + one.Step + ")"
		}
		row(fmt.Sprint("run ", one.ID), "left alone: "+why)
	}
	if max(len(r.Runs), len(r.Refused), len(r.Failures)) > matchingRows {
		row("and more", "--json lists them all")
	}
}
