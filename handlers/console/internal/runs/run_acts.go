package runs

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/acts/compensation"
	"comanda/handlers/acts/runview"
	"comanda/handlers/console/internal/page"
	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// hasGoneOn is the parameter of a preview that follows a refused confirmation.
const hasGoneOn = "gone_on"

// confirmCancel is GET /runs/{id}/cancel.
func (c *Pages) confirmCancel(v *page.Visit) error {
	var story runs.RunStory
	var tree compensation.Summary
	var doneSteps []string
	err := v.View(func(tx *outbox.Tx) (err error) {
		story, err = newestOfChain(tx, runID(v))
		if err != nil {
			return err
		}
		if !runview.MayCancel(v.Limits(), story) {
			return runview.ErrOverLimits
		}
		doneSteps, err = runs.In(tx).DoneSteps(story.Run)
		if err != nil {
			return err
		}
		tree, err = compensation.OfTree(tx, story, v.Limits() == nil)
		return err
	})
	if err != nil {
		return err
	}
	if !slices.Contains(story.Offers, runs.RunCancel) {
		return v.Back(page.RunPath(story.ID))
	}
	title := v.Lang.Say("run_cancel.heading", "ID", strconv.FormatInt(story.ID, 10))
	view := newCancelView(v.Lang, story)
	view.DoneSteps = strings.Join(doneSteps, ",")
	view.OffersUnseen = v.QueryParam(hasGoneOn) == "1" && view.NotSent == nil
	if story.ParentID != 0 || slices.ContainsFunc(story.Steps, func(t runs.RunStep) bool { return t.ChildID != 0 }) {
		view.Tree = v.Lang.Compensation(tree)
	} else {
		view.MayAsk = tree.MayAskNames()
	}
	return v.Show(http.StatusOK, "run_cancel", page.Sheet{Title: title, Body: view})
}

// newestOfChain is for a run that may have been followed by others since its page was shown.
func newestOfChain(tx *outbox.Tx, id int64) (runs.RunStory, error) {
	story, err := runs.In(tx).RunOutline(id)
	if err != nil {
		return story, err
	}
	if story.NewestID == 0 {
		return story, nil
	}
	return runs.In(tx).RunOutline(story.NewestID)
}

// actOnRun is POST /runs/{id}/act with do=cancel, continue, end, refresh or dismiss.
func (c *Pages) actOnRun(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	do := f.Get("do")
	if !slices.Contains([]string{runs.RunCancel, runs.RunContinue, runs.RunEnd, runs.RunRefresh, runs.RunDismiss}, do) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	act := runs.RunAction{Do: do, NotSent: f.Get("not_sent"), DespiteError: f.Get("despite_error") == "1"}
	if do == runs.RunRefresh {
		act.Checks = &runs.RefreshChecks{}
		if err := act.Checks.Forecast(v.Request().Context(), c.DB.DB, []int64{runID(v)}); err != nil {
			return err
		}
	}
	if do == runs.RunCancel && f.Has("done_steps") {
		act.DoneSteps = runview.SplitDoneSteps(f.Get("done_steps"))
	}
	err = carryOut(v, act, f.Get("question"))
	if errors.Is(err, db.ErrRefused) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	return err
}

// questionOf identifies the decision that a run waits for, or is "". A form repeats it, since continue goes on with the
// rollback after one question, and forward after another.
func questionOf(r runs.Run) string {
	questions := []workflow.WaitCause{workflow.WaitsChildFailed, workflow.WaitsLostRow, workflow.WaitsDefinition, workflow.WaitsLateSuccess}
	if !runview.AwaitsDecision(r) && !slices.Contains(questions, r.WaitsFor) {
		return ""
	}
	return fmt.Sprintf("%s:%s:%d", r.WaitsFor, r.WaitsStep, r.WaitsItem)
}

var errOtherQuestion = errors.New("the form answers another question than the run's")

// actWord ends the ids of an act's texts.
func actWord(r runs.Run, do string) string {
	if do == runs.RunContinue && questionOf(r) != "" {
		return "continue_" + string(r.WaitsFor)
	}
	return do
}

// isCancelledAgain reports whether a cancellation would be a person's word that a lost database has not sent a step.
func isCancelledAgain(r runs.Run) bool {
	isStopping := r.State == workflow.RollingBack || compensation.IsEnding(r)
	cannotMakeTickets := r.WaitsFor.IsOfExpression() || r.WaitsFor == workflow.WaitsNoEffect || r.WaitsFor == workflow.WaitsKeyTaken
	return isStopping && cannotMakeTickets && !r.WaitsUndo
}

// carryOut does an act on the run in the path, and leads to its page. That says what was done, or why nothing was.
func carryOut(v *page.Visit, act runs.RunAction, question string) error {
	act.Who = v.Who()
	id := runID(v)
	var before, after runs.Run
	var cancelled compensation.Summary
	err := v.Site.DB.Update(v.Request().Context(), func(tx *outbox.Tx) (err error) {
		before, err = runs.In(tx).Run(id)
		if err != nil {
			return err
		}
		act, err = runview.LimitAct(tx, v.Limits(), id, act)
		if err != nil {
			return err
		}
		isAnswer := act.Do == runs.RunContinue || act.Do == runs.RunEnd
		if isAnswer && question != questionOf(before) {
			return errOtherQuestion
		}
		after, err = runs.In(tx).ActOnRun(id, act)
		if err != nil {
			return err
		}
		if act.Do == runs.RunCancel {
			cancelled, err = compensation.OfCancel(tx, after.ID, false)
		}
		return err
	})
	refuse := func(why string) error {
		return v.Tell(page.RunPath(id), &page.Flash{Text: v.Lang.Say("result.nothing"), Warn: true, Notes: []string{why}})
	}
	var conflict *runs.RunConflict
	switch {
	case errors.As(err, &conflict) && conflict.Code == runs.MoreDone:
		flash := &page.Flash{Text: v.Lang.Say("result.nothing"), Warn: true, Notes: []string{v.Lang.Say("run.objection.more_done")}}
		return v.Tell(page.RunPath(id)+"/cancel?"+hasGoneOn+"=1", flash)
	case errors.As(err, &conflict) && conflict.Misfit != nil && conflict.Misfit.Code == workflow.MisfitStop:
		view := refreshQuestion{Why: misfitText(v.Lang, *conflict.Misfit), Run: page.RunPath(id)}
		return v.Show(http.StatusUnprocessableEntity, "run_refresh", page.Sheet{Path: view.Run, Title: v.Lang.Say("run_refresh.heading"), Body: view})
	case errors.As(err, &conflict) && conflict.Step != "": // its form keeps what was typed
		return err
	case errors.As(err, &conflict) && conflict.Misfit != nil:
		return refuse(misfitText(v.Lang, *conflict.Misfit))
	case errors.As(err, &conflict):
		return refuse(v.Lang.SayOr("run.objection."+conflict.Code, conflict.Error(), "Key", conflict.RerunKey))
	case errors.Is(err, errOtherQuestion):
		return refuse(v.Lang.Say("run.other_question"))
	case err != nil:
		return err
	case after.IsSpared:
		return refuse(v.Lang.Say("run.past_pivot"))
	}
	did := v.Lang.Say("run.did." + actWord(before, act.Do))
	if act.Do == runs.RunCancel && before.WaitsFor == workflow.WaitsLostRow {
		did = v.Lang.Say("run.did.cancel_lost_row")
	}
	if act.Do == runs.RunCancel && compensation.IsEnding(after) {
		did = v.Lang.Say("run.did.end")
	}
	awaitsPivot := after.State == workflow.Running && !after.Cancelled
	if act.Do == runs.RunCancel && awaitsPivot {
		did = v.Lang.Say("run.did.cancel_at_pivot")
	}
	rest := v.Lang.Compensation(compensation.Summary{NeverSent: cancelled.NeverSent, MayAsk: cancelled.MayAsk})
	return v.Done(page.RunPath(after.ID), page.Joined(" ", did, rest))
}

// refreshQuestion asks whether a run is to get a definition that will stop it.
type refreshQuestion struct {
	Why string
	Run string // its path
}
