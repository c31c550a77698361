package runs

import (
	"errors"
	"maps"
	"net/http"
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/internal/runview"
	"comanda/schema/workflow"
	"comanda/store"
)

// restoredRunsView asks before an act on all runs that wait after a restore.
type restoredRunsView struct {
	Workflows    []restoredWorkflow
	Means        string // what the act does to them
	Compensation string
	LeftAlone    int // runs that refuse it
	Do           string
	Previewed    string // binds the act to the runs that were counted
	Button       string
}

// restoredWorkflow counts one workflow's runs among them.
type restoredWorkflow struct {
	Name, Href string
	N          int64
}

func newRestoredRunsView(l *page.Language, do, previewed string, byWorkflow map[string]int64) restoredRunsView {
	view := restoredRunsView{
		Means:     l.Say("runs_restored.means." + do),
		Do:        do,
		Previewed: previewed,
		Button:    l.Say("runs_restored.button." + do),
	}
	for _, name := range slices.Sorted(maps.Keys(byWorkflow)) {
		href := ListPath("workflow", name, "waiting", workflow.WaitsRestored)
		view.Workflows = append(view.Workflows, restoredWorkflow{Name: name, Href: href, N: byWorkflow[name]})
	}
	return view
}

func isActOnAll(do string) bool { return do == store.RunContinue || do == store.RunCancel }

// confirmRestoredRuns is GET /runs/restored?do=continue.
func (c *Pages) confirmRestoredRuns(v *page.Visit) error {
	do := v.QueryParam("do")
	if !isActOnAll(do) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	act := runview.Act{RunAct: store.RunAct{Do: do, Who: v.Who()}, Restored: true}
	preview, err := act.Preview(v.Request().Context(), c.DB)
	if err != nil {
		return err
	}
	if len(preview.Runs) == 0 && len(preview.Refused) == 0 {
		return v.Back("/runs")
	}
	byWorkflow := map[string]int64{}
	for _, r := range preview.Runs {
		byWorkflow[r.Workflow]++
	}
	view := newRestoredRunsView(v.Lang, do, preview.Previewed, byWorkflow)
	view.Compensation = v.Lang.Compensation(preview.Compensation)
	view.LeftAlone = len(preview.Refused)
	title := v.Lang.Say("runs_restored.ask."+do, "N", len(preview.Runs))
	return v.Show(http.StatusOK, "runs_restored", page.Sheet{Title: title, Body: view})
}

// actOnRestoredRuns is POST /runs/restored. If it is cut off, the runs that it has not reached still wait.
func (c *Pages) actOnRestoredRuns(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	act := runview.Act{RunAct: store.RunAct{Do: f.Get("do"), Who: v.Who()}, Restored: true, Previewed: f.Get("previewed")}
	if !isActOnAll(act.Do) || act.Previewed == "" {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	report, err := act.Carry(v.Request().Context(), c.DB)
	if errors.Is(err, runview.ErrNotAsPreviewed) {
		why := v.Lang.Say("runs_restored.changed")
		return v.Tell("/runs", &page.Flash{Text: v.Lang.Say("result.nothing"), Warn: true, Notes: []string{why}})
	}
	if err != nil {
		return err
	}
	flash := &page.Flash{Text: v.Lang.Say("result.nothing"), Warn: len(report.Runs) == 0}
	if len(report.Runs) > 0 {
		flash.Text = v.Lang.Say("runs_restored.did."+act.Do, "N", len(report.Runs))
	}
	if len(report.Refused) > 0 {
		flash.Notes = []string{v.Lang.Say("runs_restored.left_alone", "N", len(report.Refused))}
	}
	return v.Tell("/runs", flash)
}
