package runs

import (
	"encoding/json"
	"net/http"
	"slices"

	"comanda/handlers/acts/runview"
	"comanda/handlers/console/internal/page"
	"comanda/schema/workflow"
	"comanda/store/runs"
)

// signalView is the form that sends a signal. It has a page of its own, which no live update clears.
type signalView struct {
	Signal     string
	Typed      string
	Refusal    *dataRefusal // of Typed, or nil
	IsApproval bool         // it offers two buttons, so that a manager needs no JSON
	OnlyWakes  bool         // it has one button, and no field
	ShowsData  bool         // its field is unfolded
	Run        link
	Input      excerptView
	Action     string
}

func signalPath(run int64, signal string) string {
	return page.RunPath(run) + "/signal?" + string(page.QueryWith("name", signal))
}

// askForSignal is GET /runs/{id}/signal?name=approval.
func (c *Pages) askForSignal(v *page.Visit) error {
	return showSignal(v, http.StatusOK, signalView{Signal: v.QueryParam("name")})
}

func showSignal(v *page.Visit, status int, view signalView) error {
	story, err := readStory(v)
	if err != nil {
		return err
	}
	if !v.Limits().AllowsSignal(view.Signal) {
		return runview.ErrOverLimits
	}
	if !slices.Contains(story.OpenSignals, view.Signal) {
		return v.Back(page.RunPath(story.ID))
	}
	compiled, problems := workflow.Compile(story.Definition)
	view.IsApproval = len(problems) == 0 && compiled.IsApproval(view.Signal)
	view.OnlyWakes = story.Definition.StepFor(view.Signal).OnlyWakes
	view.ShowsData = view.Refusal != nil || !view.IsApproval
	view.Run = link{Label: RunTitle(v.Lang, story.Run), Href: page.RunPath(story.ID)}
	view.Input = newInputView(v, story)
	view.Action = page.RunPath(story.ID) + "/signal"
	title := v.Lang.Say("run.act.signal", "Name", view.Signal)
	return v.Show(status, "run_signal", page.Sheet{Title: title, Path: signalPath(story.ID, view.Signal), Body: view})
}

// sendSignal is POST /runs/{id}/signal, with data or with approved.
func (c *Pages) sendSignal(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	act := runs.RunAction{Do: runs.RunSignal, Signal: f.Get("name"), Result: f.Get("data")}
	if f.Has("approved") {
		data, _ := json.Marshal(map[string]any{"approved": f.Get("approved") == "true", "by": v.Who()}) // these always can be
		act.Result = string(data)
	}
	refusal, err := giveData(v, act, "run_signal.wrong")
	if refusal != nil {
		return showSignal(v, http.StatusUnprocessableEntity, signalView{Signal: act.Signal, Typed: act.Result, Refusal: refusal})
	}
	return err
}
