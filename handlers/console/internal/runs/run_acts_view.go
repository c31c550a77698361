package runs

import (
	"cmp"
	"slices"
	"strconv"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/internal/runview"
	"comanda/schema/workflow"
	"comanda/store"
)

// cancelView says what a cancellation does to each step.
type cancelView struct {
	Workflow, Aggregate               string
	Undone, Awaited, Stays, Withdrawn []stepTally
	IsRestored                        bool         // the run waits after a restore
	NotSent                           *notSentView // nil for a run's first cancellation
	Action, BackHref                  string
}

// stepTally is a step with the number of its elements that something applies to.
type stepTally struct {
	Name     string
	Elements int64  // 0 for a step without `each`, or one that has not begun
	Fate     string // "" where the list's heading says all
}

// notSentView asks for a person's word that a lost database has not sent a step.
type notSentView struct{ Step, Warning string }

func newCancelView(l *page.Language, story store.RunStory) cancelView {
	view := cancelView{
		Workflow:   story.Workflow,
		Aggregate:  story.AggregateID,
		IsRestored: story.WaitsFor == workflow.WaitsRestored,
		Action:     actPath(story.ID),
		BackHref:   page.RunPath(story.ID),
	}
	for _, step := range stepsOf(story) {
		view.add(l, step)
	}
	slices.Reverse(view.Undone) // as they will be undone
	if isCancelledAgain(story.Run) {
		warning := l.Say("run_cancel.unsent", "Name", cmp.Or(story.WaitsStep, "?"))
		view.NotSent = &notSentView{Step: story.WaitsStep, Warning: warning}
	}
	return view
}

// add puts a step on each list that one of its elements belongs to.
func (view *cancelView) add(l *page.Language, step StepOfRun) {
	if len(step.all) == 0 {
		view.Withdrawn = append(view.Withdrawn, stepTally{Name: step.Name})
	}
	counts := map[*[]stepTally]int64{}
	for _, e := range step.all {
		counts[view.listFor(step.Step, e)]++
	}
	for list, n := range counts {
		if list == nil {
			continue
		}
		tally := stepTally{Name: step.Name, Fate: view.fateOn(l, list, step.Step)}
		if step.Each != "" {
			tally.Elements = n
		}
		*list = append(*list, tally)
	}
}

// listFor returns nil for an element that a cancellation does not change.
func (view *cancelView) listFor(step workflow.Step, e stepElement) *[]stepTally {
	switch e.Do.Status {
	case workflow.InFlight, workflow.InDoubt:
		return &view.Awaited
	case workflow.Unsent, workflow.Parked, workflow.Refused:
		return &view.Withdrawn
	}
	switch {
	case !runview.HasHappened(e.Do.Status), e.State == stepUndone:
		return nil
	case step.Undo == "", e.State == stepNotUndone:
		return &view.Stays
	}
	return &view.Undone
}

func (view *cancelView) fateOn(l *page.Language, list *[]stepTally, step workflow.Step) string {
	switch {
	case list == &view.Undone:
		return l.Say("run_cancel.by", "Effect", page.Visible(step.Undo))
	case list == &view.Awaited && step.Undo != "":
		return l.Say("run_cancel.then_undone", "Effect", page.Visible(step.Undo))
	case list == &view.Awaited:
		return l.Say("run_cancel.then_stays")
	}
	return ""
}

// supplyView is the form for a missing result. It has a page of its own, which no live update clears.
type supplyView struct {
	supplyForm
	About            string
	Ticket           link
	Action, BackHref string
}

func newSupplyView(l *page.Language, story store.RunStory, ticket store.RunStep, form supplyForm) supplyView {
	label := stepLabel(story.Definition, ticket.Ref)
	return supplyView{
		supplyForm: form,
		About:      l.Say("run_supply.about", "Name", label, "ID", strconv.FormatInt(story.ID, 10)),
		Ticket:     ticketLink(l, ticket.TicketID),
		Action:     page.RunPath(story.ID) + "/supply",
		BackHref:   page.RunPath(story.ID),
	}
}
