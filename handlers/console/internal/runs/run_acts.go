package runs

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/internal/runview"
	"comanda/schema/workflow"
	"comanda/store"
)

// cancelSheet says what a cancellation does to each step.
type cancelSheet struct {
	Run                               store.Run
	Undone, Awaited, Stays, Withdrawn []stepTally
}

// stepTally is a step with the number of its tickets that something applies to.
type stepTally struct {
	workflow.Step
	N int64 // 0 for a step that has not begun
}

// confirmCancel is GET /runs/{id}/cancel.
func (c *Pages) confirmCancel(v *page.Visit) error {
	story, err := readStory(v)
	if err != nil {
		return err
	}
	if !slices.Contains(story.Offers, store.RunCancel) {
		return v.Back(page.RunPath(story.ID))
	}
	s := cancelSheet{Run: story.Run}
	for _, step := range stepsOf(story) {
		s.add(step)
	}
	slices.Reverse(s.Undone) // as they will be undone
	title := v.Lang.Say("run_cancel.heading", "ID", strconv.FormatInt(story.ID, 10))
	return v.Show(http.StatusOK, "run_cancel", page.Sheet{Title: title, Body: &s})
}

func (s *cancelSheet) add(step StepOfRun) {
	if len(step.all) == 0 {
		s.Withdrawn = append(s.Withdrawn, stepTally{Step: step.Step})
	}
	counts := map[*[]stepTally]int64{}
	for _, e := range step.all {
		counts[s.listFor(step.Step, e)]++
	}
	for list, n := range counts {
		if list != nil {
			*list = append(*list, stepTally{Step: step.Step, N: n})
		}
	}
}

// listFor returns nil for an element that a cancellation does not change.
func (s *cancelSheet) listFor(step workflow.Step, e stepElement) *[]stepTally {
	switch e.Do.Status {
	case workflow.InFlight, workflow.InDoubt:
		return &s.Awaited
	case workflow.Unsent, workflow.Parked, workflow.Refused:
		return &s.Withdrawn
	}
	switch {
	case !runview.HasHappened(e.Do.Status), e.State == stepUndone:
		return nil
	case step.Undo == "", e.State == stepNotUndone:
		return &s.Stays
	}
	return &s.Undone
}

// actOnRun is POST /runs/{id}/act with do=cancel, continue or refresh.
func (c *Pages) actOnRun(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	do := f.Get("do")
	if !slices.Contains([]string{store.RunCancel, store.RunContinue, store.RunRefresh}, do) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	return carryOut(v, store.RunAct{Do: do, NotSent: f.Get("not_sent")})
}

// isCancelledAgain reports whether a cancellation would be a person's word that a lost database has not sent a step.
func isCancelledAgain(r store.Run) bool {
	return r.State == workflow.RollingBack && r.WaitsFor != workflow.WaitsRestored
}

// IsAgain is isCancelledAgain for the template.
func (s *cancelSheet) IsAgain() bool { return isCancelledAgain(s.Run) }

// carryOut does an act on the run in the path, and leads to its page. That says what was done, or why nothing was.
func carryOut(v *page.Visit, act store.RunAct) error {
	act.Who = v.Who()
	id := runID(v)
	err := v.Site.DB.Update(v.Request().Context(), func(tx *store.Tx) error {
		_, err := tx.ActOnRun(id, act)
		return err
	})
	var conflict *store.RunConflict
	if errors.As(err, &conflict) {
		why := v.Lang.SayOr("run.objection."+conflict.Code, conflict.Error())
		return v.Tell(page.RunPath(id), &page.Flash{Text: v.Lang.Say("result.nothing"), Warn: true, Notes: []string{why}})
	}
	if err != nil {
		return err
	}
	return v.Done(page.RunPath(id), v.Lang.Say("run.did."+act.Do))
}

// supplySheet is the form for a missing result. It has a page of its own, which no live update clears.
type supplySheet struct {
	Run     store.Run
	Step    string
	Item    int
	Label   string
	Ticket  int64
	Typed   string
	IsWrong bool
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
	return showSupply(v, http.StatusOK, supplySheet{Step: v.QueryParam("step"), Item: item})
}

func showSupply(v *page.Visit, status int, s supplySheet) error {
	story, err := readStory(v)
	if err != nil {
		return err
	}
	ref := workflow.Ref{Step: s.Step, Item: s.Item}
	i := slices.IndexFunc(story.Steps, func(t store.RunStep) bool { return t.Ref == ref })
	if i < 0 {
		return store.ErrNotFound
	}
	ticket := stepTicket{RunStep: story.Steps[i]}
	if !ticket.LacksResult() || story.State.Ended() {
		return v.Back(page.RunPath(story.ID))
	}
	s.Run = story.Run
	s.Label = stepLabel(story.Definition, ref)
	s.Ticket = ticket.TicketID
	return v.Show(status, "run_supply", page.Sheet{Path: supplyPath(story.ID, ref), Body: &s})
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
	act := store.RunAct{Do: store.RunSupply, Step: f.Get("step"), Item: item, Result: f.Get("result")}
	err = carryOut(v, act)
	if errors.Is(err, store.ErrRefused) {
		return showSupply(v, http.StatusUnprocessableEntity, supplySheet{Step: act.Step, Item: item, Typed: act.Result, IsWrong: true})
	}
	return err
}
