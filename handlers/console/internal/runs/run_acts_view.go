package runs

import (
	"cmp"
	"slices"
	"strconv"

	"comanda/handlers/acts/compensation"
	"comanda/handlers/console/internal/page"
	"comanda/schema/workflow"
	"comanda/store/runs"
)

// cancelView says what a cancellation does to each step.
type cancelView struct {
	Workflow, Aggregate               string
	Undone, Awaited, Stays, Withdrawn []stepTally
	DonePivot                         string       // "" unless the run has passed one
	Tree                              string       // "" for a run without a parent and children
	MayAsk                            string       // without Tree: the steps about which the rollback may ask
	IsRestored                        bool         // the run waits after a restore
	NotSent                           *notSentView // nil for a run's first cancellation
	DoneSteps                         string       // see runs.RunAction
	OffersUnseen                      bool         // a cancellation without that list, since the run has outrun an earlier preview
	Action, BackHref                  string
}

// stepTally is a step with the number of its elements that something applies to.
type stepTally struct {
	Name     string
	Elements int64  // 0 for a step without `each`, or one that has not begun
	Fate     string // "" where the list's heading says all
}

// notSentView asks for a person's word that a lost database has not sent a step, or that a restore has taken one back.
type notSentView struct{ Step, Warning, Button string }

func newCancelView(l *page.Language, story runs.RunStory) cancelView {
	view := cancelView{
		Workflow:   story.Workflow,
		Aggregate:  story.AggregateID,
		IsRestored: story.WaitsFor == workflow.WaitsRestored,
		DonePivot:  compensation.DonePivot(story),
		Action:     actPath(story.ID),
		BackHref:   page.RunPath(story.ID),
	}
	forecast := compensation.Forecast(story)
	for _, step := range stepsOf(story) {
		view.add(l, step, forecast[step.Name])
	}
	slices.Reverse(view.Undone) // as they will be undone
	if isCancelledAgain(story.Run) {
		warning := l.Say("run_cancel.unsent", "Name", cmp.Or(story.WaitsStep, "?"))
		view.NotSent = &notSentView{Step: story.WaitsStep, Warning: warning, Button: l.Say("run.act.not_sent")}
	}
	if story.WaitsFor == workflow.WaitsLostRow {
		warning := l.Say("run_cancel.lost_row", "Step", stepPhrase(l, story.WaitsStep, story.WaitsUndo))
		view.NotSent = &notSentView{Step: story.WaitsStep, Warning: warning, Button: l.Say("run.act.cancel_lost_row")}
	}
	return view
}

// add puts a step on each list that one of its elements belongs to.
func (view *cancelView) add(l *page.Language, step StepOfRun, counts map[compensation.Outcome]int64) {
	if len(step.all) == 0 && step.Signal == "" {
		view.Withdrawn = append(view.Withdrawn, stepTally{Name: step.Name})
	}
	addTo := func(list *[]stepTally, n int64, fate string) {
		if n == 0 {
			return
		}
		tally := stepTally{Name: step.Name, Fate: fate}
		if step.Each != "" {
			tally.Elements = n
		}
		*list = append(*list, tally)
	}
	undo := page.Visible(step.Undo)
	addTo(&view.Undone, counts[compensation.Undone], l.Say("run_cancel.by", "Effect", undo))
	addTo(&view.Awaited, counts[compensation.UndoneIfDone], l.Say("run_cancel.then_undone", "Effect", undo))
	addTo(&view.Awaited, counts[compensation.StaysIfDone], l.Say("run_cancel.then_stays"))
	addTo(&view.Awaited, counts[compensation.PivotOpen], l.Say("run_cancel.then_pivot"))
	addTo(&view.Stays, counts[compensation.Stays]+counts[compensation.PivotDone], "")
	addTo(&view.Withdrawn, counts[compensation.Withdrawn], "")
}

// supplyView is the form for a missing result. It has a page of its own, which no live update clears.
type supplyView struct {
	supplyForm
	About            string
	Present          string // the signal's data that is to be replaced, or ""
	Ticket           link
	Action, BackHref string
}

func newSupplyView(l *page.Language, story runs.RunStory, ticket runs.RunStep, form supplyForm) supplyView {
	label := stepLabel(story.Definition, ticket.Ref)
	about := "run_supply.about"
	if ticket.AwaitsDecision() {
		about = "run_supply.about_child"
	}
	var present string
	if slices.Contains(story.Replaceable, ticket.Step) {
		about = "run_supply.about_signal"
		present, _ = excerptUpTo(ticket.Result, wholeResultBytes)
	}
	return supplyView{
		supplyForm: form,
		Present:    present,
		About:      l.Say(about, "Name", label, "ID", strconv.FormatInt(story.ID, 10)),
		Ticket:     ticketLink(l, ticket.TicketID),
		Action:     page.RunPath(story.ID) + "/supply",
		BackHref:   page.RunPath(story.ID),
	}
}
