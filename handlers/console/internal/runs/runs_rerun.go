package runs

import (
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"comanda/handlers/acts/runview"
	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// rerunPath takes "id" and a run's id, or the filters of the list.
func rerunPath(pairs ...any) string { return "/runs/rerun?" + string(page.QueryWith(pairs...)) }

// readRerunOf returns the zero value unless a rerun has started.
func readRerunOf(tx *outbox.Tx, run runs.Run) (runs.Run, error) {
	rerun, err := runs.In(tx).RunByKey(run.RerunKey())
	if errors.Is(err, outbox.ErrNotFound) {
		return runs.Run{}, nil
	}
	return rerun, err
}

func rerunOffers(v *page.Visit, run, rerun runs.Run) []runOffer {
	standsAlone := run.ParentID == 0 && run.NextID == 0
	switch {
	case rerun.ID != 0:
		return []runOffer{{Label: v.Lang.Say("rerun.open_new"), Href: page.RunPath(rerun.ID)}}
	case v.MayOperate() && run.State.Ended() && standsAlone:
		return []runOffer{{Label: v.Lang.Say("rerun.offer"), Href: rerunPath("id", run.ID)}}
	}
	return nil
}

// rerunView is the preview of a rerun.
type rerunView struct {
	Twice, Again, Signals, Kept  []runs.RepeatedStep
	KeepsDone                    bool
	KeepDoneHref                 string                 // the preview of a rerun that keeps what is done; or ""
	RepeatDoneHref               string                 // the preview of one that does not; or ""
	Failures                     []runview.FailureGroup // in the visitor's words
	HasLaterRun, HasCancellation bool
	TellsOnEnd                   bool
	IgnoreLaterHref              string // the preview with the runs that were left out for a later one; or ""
	LeftAlone                    []string
	HasDoubts                    bool
	NewRun                       *link  // of a single run that was rerun before
	Previewed                    string // "" if no run would start
	Action, BackHref             string
}

const (
	ignoreLaterRuns = "ignore_later_runs"
	keepDone        = "keep_done"
)

// readRerun also returns the page that the visitor came from.
func (c *Pages) readRerun(v *page.Visit) (act runview.Rerun, back string, err error) {
	list, err := readFilters(v)
	act = runview.Rerun{Filter: list.filter(), IgnoreLaterRuns: v.QueryParam(ignoreLaterRuns) == "1", Zone: c.Zone, Who: v.Who()}
	act.RepeatDone = v.QueryParam(keepDone) == "0"
	if v.QueryParam("id") == "" {
		return act, ListPath(list.filters()...), err
	}
	act.ID = page.RowID(v.QueryParam("id"))
	return act, page.RunPath(act.ID), err
}

// previewRerun is GET /runs/rerun?id=7, and GET /runs/rerun?state=rolled_back&since=2h.
func (c *Pages) previewRerun(v *page.Visit) error {
	act, back, err := c.readRerun(v)
	if err != nil {
		return err
	}
	report, err := act.Do(v.Request().Context(), c.DB)
	if err != nil {
		return page.ActRefusal(err)
	}
	view := rerunView{LeftAlone: objectionsOf(v.Lang, report), HasDoubts: report.HasDoubts(), Action: v.Request().URL.RequestURI(), BackHref: back}
	view.HasLaterRun, view.HasCancellation = report.Warnings()
	for _, group := range report.Failures[:min(len(report.Failures), page.PageRows)] {
		group.RunFault = *wordFault(v.Lang, &group.RunFault, 2*lettersInRow)
		view.Failures = append(view.Failures, group)
	}
	if report.LeftOut[runview.RerunLaterRun] > 0 {
		view.IgnoreLaterHref = previewWith(v, ignoreLaterRuns, "1")
	}
	view.KeepsDone = !act.RepeatDone
	if report.ProposesKeepDone {
		view.KeepDoneHref = previewWith(v, keepDone, "1")
	}
	if view.KeepsDone && report.DependsOnKeeping() {
		view.RepeatDoneHref = previewWith(v, keepDone, "0")
	}
	for _, step := range report.Repeats {
		if step.IsSignal {
			view.Signals = append(view.Signals, step)
			continue
		}
		if step.IsOnEnd() {
			view.TellsOnEnd = true
			continue
		}
		if step.Kept > 0 {
			view.Kept = append(view.Kept, step)
		}
		if step.Standing > 0 {
			view.Twice = append(view.Twice, step)
		}
		if step.Undone > 0 {
			view.Again = append(view.Again, step)
		}
	}
	if len(report.Refused) == 1 && report.Refused[0].Objection == runview.RerunBefore {
		view.NewRun = &link{Label: v.Lang.Say("rerun.open_new"), Href: ListPath("q", report.Refused[0].NewKey)}
	}
	title := v.Lang.Say("rerun.none")
	if len(report.Runs) > 0 {
		view.Previewed = report.Previewed
		title = v.Lang.Say("rerun.ask", "N", len(report.Runs))
	}
	return v.Show(http.StatusOK, "runs_rerun", page.Sheet{Title: title, Body: view})
}

// previewWith is the address of the visit's preview with one parameter changed.
func previewWith(v *page.Visit, name, value string) string {
	address := *v.Request().URL
	query := address.Query()
	query.Set(name, value)
	address.RawQuery = query.Encode()
	return address.RequestURI()
}

// rerun is the POST of that page.
func (c *Pages) rerun(v *page.Visit) error {
	form, err := v.Form()
	if err != nil {
		return err
	}
	act, next, err := c.readRerun(v)
	if err != nil {
		return err
	}
	act.Previewed = form.Get("previewed")
	report, err := act.Do(v.Request().Context(), c.DB)
	if errors.Is(err, runview.ErrNotAsPreviewed) || report.Preview {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	if err != nil {
		return page.ActRefusal(err)
	}
	flash := &page.Flash{Text: v.Lang.Say("result.nothing"), Warn: len(report.Runs) == 0, Notes: objectionsOf(v.Lang, report)}
	if len(report.Runs) > 0 {
		flash.Text = v.Lang.Say("rerun.did", "N", len(report.Runs))
		next = ListPath("workflow", act.Filter.Workflow)
	}
	return v.Tell(next, flash)
}

// objectionsOf has a sentence for each reason for which runs are left alone.
func objectionsOf(l *page.Language, report runview.RerunReport) (sentences []string) {
	for _, objection := range slices.Sorted(maps.Keys(report.LeftOut)) {
		var steps []string
		for _, one := range report.Refused {
			if one.Objection == objection && !slices.Contains(steps, one.Step) {
				steps = append(steps, one.Step)
			}
		}
		why := l.Say("rerun.objection."+objection, "Steps", strings.Join(steps, ", "))
		sentences = append(sentences, l.Say("rerun.left_alone", "N", report.LeftOut[objection])+" "+why)
	}
	return sentences
}
