package runs

import (
	"fmt"
	"html/template"
	"strconv"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
)

// expressionLetters is how much of a step's `when` and `each` is shown.
const expressionLetters = 200

// stepAnchor leads to a step's card on its run's page.
func stepAnchor(name string) string { return "#step-" + name }

// stepPath is the address of a page of a step's elements.
func stepPath(run int64, pairs ...any) string {
	return page.RunPath(run) + "/step?" + string(page.QueryWith(pairs...))
}

// stateView tells a stepState in three ways.
type stateView struct{ Word, Symbol, Tone string }

func newStateView(l *page.Language, state stepState) stateView {
	look := StepLooks[state.rank()]
	return stateView{Word: l.Say("run.step." + string(state)), Symbol: look.Symbol, Tone: look.Tone}
}

// stepView is the card of a step.
type stepView struct {
	Name        string
	State       stateView
	Definition  definitionView
	Counts      []stateCountView // none for a step without `each`
	Elements    []elementView
	AllElements *link // nil if Elements has all

	TimesOut      template.HTML // "" unless it waits with a timeout
	HasKeptSignal bool
}

// definitionView is what the settings say of a step. What they leave out is "".
type definitionView struct {
	Effect, After, When, Each, Delay, Undo  string
	Signal, Timeout, NotBefore, FailWhen    string
	Workflow                                string
	IsOptional, IsPivot, GivesUp, OnlyWakes bool
	WaitsAtRejection                        bool
}

// stateCountView is how many elements of a step are in a state.
type stateCountView struct {
	N     int64
	State stateView
}

// elementView is one ticket of a step, with its undo.
type elementView struct {
	Heading    string // "" in a step without `each`
	State      stateView
	Ticket     ticketView
	SupplyHref string // "" unless the visitor may supply its result
	Undo       *undoView
}

type undoView struct {
	Effect string
	Ticket ticketView
}

func newStepView(v *page.Visit, step StepOfRun) stepView {
	l := v.Lang
	view := stepView{
		Name:  step.Name,
		State: newStateView(l, step.State),
		Definition: definitionView{
			Effect:     step.Effect,
			After:      strings.Join(step.After, ", "),
			When:       page.CutTo(step.When, expressionLetters),
			Each:       page.CutTo(step.Each, expressionLetters),
			Delay:      step.Delay,
			Undo:       step.Undo,
			IsOptional: step.Optional,
			GivesUp:    step.GiveUp,
			OnlyWakes:  step.OnlyWakes,
			IsPivot:    step.Pivot,
			Signal:     step.Signal,
			Workflow:   step.Workflow,
			Timeout:    step.Timeout,
			NotBefore:  page.CutTo(step.NotBefore, expressionLetters),
			FailWhen:   page.CutTo(step.FailWhen, expressionLetters),

			WaitsAtRejection: step.WaitsAtRejection(),
		},
		HasKeptSignal: step.hasKeptSignal,
	}
	if step.State == stepWaiting && step.all[0].Do.DueAt != 0 {
		view.TimesOut = l.When(step.all[0].Do.DueAt)
	}
	if step.Each != "" && step.elements() > 0 {
		for _, count := range step.counts() {
			view.Counts = append(view.Counts, stateCountView{N: count.N, State: newStateView(l, count.State)})
		}
	}
	for _, e := range step.Shown {
		view.Elements = append(view.Elements, newElementView(v, step, e))
	}
	if step.elements() > len(step.Shown) {
		label := l.Say("run.all_elements", "Count", step.elements())
		view.AllElements = &link{Label: label, Href: stepPath(step.RunID, "name", step.Name)}
	}
	return view
}

func newElementView(v *page.Visit, step StepOfRun, e stepElement) elementView {
	view := elementView{State: newStateView(v.Lang, e.State), Ticket: newTicketView(v.Lang, e.Do)}
	if step.Each != "" {
		view.Heading = fmt.Sprintf("%s[%d]", step.Name, e.Do.Item)
	}
	if v.MayOperate() {
		view.SupplyHref = e.Do.Supply
	}
	if e.Undo != nil {
		view.Undo = &undoView{Effect: step.Undo, Ticket: newTicketView(v.Lang, e.Undo)}
	}
	return view
}

// ticketView is a step's ticket. It is empty for a step that has needed none.
type ticketView struct {
	Deleted string // in place of all else, if another program has deleted the ticket

	IsKept       bool // so Link leads to the run that has its payload and its attempts
	Link         *link
	Status       string
	Processed    template.HTML // "" until it is
	DueLabel     string
	Due          template.HTML // "" unless it waits for a time
	Why          template.HTML
	Payload      excerptView
	OmittedBytes int64         // of a payload that is too large to be read here
	Result       *excerptView  // nil while none is expected; without Text if it is missing
	Attempts     *attemptsView // nil before the first
}

// excerptView is the beginning of some JSON.
type excerptView struct {
	Text      string
	WholeHref string // "" if Text is all of it
}

// attemptsView is a ticket's newest attempts.
type attemptsView struct {
	Count   string
	Earlier *link // nil if Rows has all
	Rows    []outbox.Attempt
}

func newTicketView(l *page.Language, t *stepTicket) ticketView {
	if t.KeptFrom != 0 {
		view := ticketView{Link: new(runLink(l, "run.kept_from", t.KeptFrom)), IsKept: true}
		if t.Result != "" || t.lacksResult() {
			view.Result = new(newExcerptView(t.Result, view.Link.Href+stepAnchor(t.Step)))
		}
		return view
	}
	if t.TicketID == 0 {
		return ticketView{}
	}
	if t.Ticket.ID == 0 {
		return ticketView{Deleted: l.Say("run.ticket_deleted", "ID", strconv.FormatInt(t.TicketID, 10))}
	}
	href := ticketPath(t.TicketID)
	view := ticketView{
		Link:         new(ticketLink(l, t.TicketID)),
		Status:       t.Ticket.State(),
		Why:          l.Why(t.Ticket.Reason()),
		Payload:      newExcerptView(t.Ticket.Payload, href),
		OmittedBytes: t.Ticket.PayloadOmitted,
		Attempts:     newAttemptsView(l, t),
	}
	if t.ChildID != 0 { // its ticket is done from its start
		view.Link = new(runLink(l, "run.open_run", t.ChildID))
		view.Status = ""
	} else if t.Ticket.ProcessedAt != nil {
		view.Processed = l.When(*t.Ticket.ProcessedAt)
	}
	if t.DueAt != 0 {
		view.Due = l.When(t.DueAt)
		view.DueLabel = l.Say("ticket.due")
		if t.Ticket.Scheduled() {
			view.DueLabel = l.Say("ticket.not_before")
		}
	}
	if view.OmittedBytes != 0 {
		view.Payload.WholeHref = href
	}
	if t.Result != "" || t.lacksResult() {
		view.Result = new(newExcerptView(t.Result, href+"#result"))
	}
	return view
}

func newExcerptView(text, wholeHref string) excerptView {
	shown, isCut := excerptUpTo(text, excerptBytes)
	if !isCut {
		return excerptView{Text: shown}
	}
	return excerptView{Text: shown, WholeHref: wholeHref}
}

func newAttemptsView(l *page.Language, t *stepTicket) *attemptsView {
	if len(t.Tries) == 0 {
		return nil
	}
	earlier := max(0, len(t.Tries)-attemptsOfAStep)
	view := &attemptsView{Rows: t.Tries[earlier:]}
	view.Count = strconv.Itoa(len(view.Rows))
	if earlier > 0 {
		view.Count += "+"
		view.Earlier = &link{Label: l.Say("run.earlier_attempts", "N", earlier), Href: ticketPath(t.TicketID)}
	}
	return view
}
