package runs

import (
	"errors"
	"net/http"
	"net/url"
	"slices"

	"comanda/handlers/acts/runview"
	"comanda/handlers/console/internal/page"
	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// supplyForm is the fields of the form for a missing result.
type supplyForm struct {
	Step    string
	Item    int
	Typed   string
	Refusal *dataRefusal // of Typed, or nil
}

func supplyPath(run int64, ref workflow.Ref) string {
	return page.RunPath(run) + "/supply?" + string(page.QueryWith("step", ref.Step, "item", ref.Item))
}

// askForResult is GET /runs/{id}/supply?step=charge&item=0.
func (c *Pages) askForResult(v *page.Visit) error {
	item, err := indexIn(v.QueryParam("item"))
	if err != nil {
		return err
	}
	return showSupply(v, http.StatusOK, supplyForm{Step: v.QueryParam("step"), Item: item})
}

func showSupply(v *page.Visit, status int, form supplyForm) error {
	story, err := readStory(v)
	if err != nil {
		return err
	}
	ref := workflow.Ref{Step: form.Step, Item: form.Item}
	i := slices.IndexFunc(story.Steps, func(t runs.RunStep) bool { return t.Ref == ref })
	if i < 0 {
		return outbox.ErrNotFound
	}
	ticket := stepTicket{RunStep: story.Steps[i]}
	takesResult := ticket.lacksResult() || ticket.AwaitsDecision() || slices.Contains(story.Replaceable, form.Step)
	if !takesResult || story.State.Ended() {
		return v.Back(page.RunPath(story.ID))
	}
	view := newSupplyView(v.Lang, story, ticket.RunStep, form)
	return v.Show(status, "run_supply", page.Sheet{Path: supplyPath(story.ID, ref), Body: view})
}

// supplyResult is POST /runs/{id}/supply.
func (c *Pages) supplyResult(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	item, err := indexIn(f.Get("item"))
	if err != nil {
		return err
	}
	if !page.IsPlainText(url.Values{"step": f["step"]}) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	act := runs.RunAction{Do: runs.RunSupply, Step: f.Get("step"), Item: item, Result: f.Get("result")}
	refusal, err := giveData(v, act, "run_supply.wrong")
	if refusal != nil {
		return showSupply(v, http.StatusUnprocessableEntity, supplyForm{Step: act.Step, Item: item, Typed: act.Result, Refusal: refusal})
	}
	return err
}

// dataRefusal is why a form's data was not taken.
type dataRefusal struct {
	Text  string
	Error string // of an expression, in English; mostly ""
}

// giveData is carryOut for a signal or a supply. If it returns a refusal, the caller shows its form again.
func giveData(v *page.Visit, act runs.RunAction, invalidWord string) (*dataRefusal, error) {
	err := checkData(v, act)
	if err == nil {
		err = carryOut(v, act, "")
	}
	var stops *runs.DataError
	var conflict *runs.RunConflict
	switch {
	case errors.As(err, &stops) && stops.Step == "":
		return &dataRefusal{Text: v.Lang.Say("run.data_stops_output"), Error: stops.Message}, nil
	case errors.As(err, &stops):
		return &dataRefusal{Text: v.Lang.Say("run.data_stops_step", "Step", stops.Step), Error: stops.Message}, nil
	case errors.As(err, &conflict):
		return &dataRefusal{Text: v.Lang.Say("run.objection."+conflict.Code, "Step", conflict.Step)}, nil
	case errors.Is(err, db.ErrRefused):
		return &dataRefusal{Text: v.Lang.Say(invalidWord)}, nil
	}
	return nil, err
}

// checkData first asks the visitor's limits, since an expression's error may quote the run's data.
func checkData(v *page.Visit, act runs.RunAction) error {
	err := v.View(func(tx *outbox.Tx) error {
		_, err := runview.LimitAct(tx, v.Limits(), runID(v), act)
		return err
	})
	if err != nil {
		return err
	}
	return runs.CheckData(v.Request().Context(), v.Site.DB.DB, runID(v), act)
}
