package runs

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"
	"strconv"

	"comanda/handlers/acts/compensation"
	"comanda/handlers/acts/runview"
	"comanda/handlers/console/internal/page"
	"comanda/schema/workflow"
	"comanda/store/login"
	"comanda/store/runs"
)

// link is an address with its text.
type link struct{ Label, Href string }

func ticketPath(id int64) string { return fmt.Sprint("/tickets/", id) }

func ticketLink(l *page.Language, id int64) link {
	return link{Label: l.Say("ticket.heading", "ID", strconv.FormatInt(id, 10)), Href: ticketPath(id)}
}

// actPath is where the forms of a run's acts are sent.
func actPath(run int64) string { return page.RunPath(run) + "/act" }

// ListPath is the address of the list of runs. pairs are the names and values of its filters.
func ListPath(pairs ...any) string { return "/runs?" + string(page.QueryWith(pairs...)) }

// runView is the page of one run.
type runView struct {
	Run             runs.Run      // for the part runstate
	Says            page.Sentence // what it waits for, or how it has ended
	ExpressionError string        // in English; "" unless the run waits for that
	Advice          string        // "" without any
	Notes           []string
	Question        string // see questionOf
	Offers          []runOffer
	Drawings        []runDrawing
	Facts           runFacts
	Fault           *runs.RunFault // in the visitor's words; nil if Says has all
	Timeline        timelineView
}

// runOffer is a button that leads to a page, or that does an act at once.
type runOffer struct {
	Label, Href string
	Do          string // the act; "" for a link
	IsPrimary   bool
}

// runFacts is the list below a run's timeline.
type runFacts struct {
	Workflow, Aggregate link
	Key                 string
	Started             template.HTML
	Ended               template.HTML // "" until it has
	Ticket              link          // that has started it
	Input               excerptView
	Deadline            template.HTML // "" if none is to come
	Output              string        // "" unless an expression has given one
	Relatives           []link        // its parent, and the other runs of its chain
	Signals             []string      // each with its real sender
	OnEnd               *onEndView    // nil unless this run is to announce its end
}

// onEndView says whether the application has heard of a run's end.
type onEndView struct {
	Effect  string
	Tickets []onEndTicket // none before the end
}

type onEndTicket struct {
	Status, Label string
	Link          link // without Href if it can't be opened
}

func newOnEndView(v *page.Visit, story runs.RunStory) *onEndView {
	if story.Definition.OnEnd == "" || story.NextID != 0 {
		return nil
	}
	view := &onEndView{Effect: story.Definition.OnEnd}
	for _, t := range story.Ends {
		shown := onEndTicket{Status: t.Status, Label: v.Lang.Say("run.on_end." + t.Status), Link: ticketLink(v.Lang, t.ID)}
		if t.IsPruned || v.Limits() != nil {
			shown.Link.Href = ""
		}
		view.Tickets = append(view.Tickets, shown)
	}
	return view
}

// adviceWord is the run's cause, unless another branch or a rerun that keeps what is done rules out the usual answer.
func adviceWord(story runs.RunStory) string {
	departs := story.Difference != nil && len(story.Difference.Known.Departures) > 0
	if story.WaitsFor == workflow.WaitsRestored && departs {
		return "departs"
	}
	if story.WaitsFor == workflow.WaitsRestored && story.MayHaveBranched {
		return "branched"
	}
	if len(story.Replaceable) > 0 {
		return "signal_data"
	}
	if story.WaitsFor == workflow.WaitsLatePivot && !slices.Contains(story.Offers, runs.RunContinue) {
		return "kept_rerun"
	}
	if story.WaitsFor == workflow.WaitsUncompensated && !slices.Contains(story.Offers, runs.RunDismiss) {
		return "rerun_pending"
	}
	return string(story.WaitsFor)
}

func newRunView(v *page.Visit, story runs.RunStory, steps []StepOfRun, at relayFacts) runView {
	l := v.Lang
	view := runView{
		Run:      story.Run,
		Says:     runSentence(l, story, steps, at),
		Notes:    runNotes(l, story),
		Question: questionOf(story.Run),
		Drawings: drawRun(l, steps),
		Facts:    newRunFacts(v, story),
	}
	if story.WaitsFor == workflow.WaitsExpression {
		view.ExpressionError = story.WaitsDetail
	}
	withAdvice := []workflow.WaitCause{workflow.WaitsRestored, workflow.WaitsStalled, workflow.WaitsBlocked, workflow.WaitsUncompensated}
	if story.WaitsFor.IsOfExpression() || slices.Contains(withAdvice, story.WaitsFor) || view.Question != "" {
		view.Advice = l.Say("run.advice." + adviceWord(story))
	}
	if v.Limits() != nil {
		view.Offers = limitedOffers(l, v.Limits(), story)
		return view
	}
	if story.Blocker != nil {
		other := runLink(l, "run.open_run", story.Blocker.ID)
		view.Offers = append(view.Offers, runOffer{Label: other.Label, Href: other.Href, IsPrimary: true})
	}
	if id := stuckTicket(story); id != 0 {
		label := l.Say("run.open_ticket", "ID", strconv.FormatInt(id, 10))
		view.Offers = append(view.Offers, runOffer{Label: label, Href: ticketPath(id), IsPrimary: true})
	}
	for _, id := range story.DeadSignals {
		view.Offers = append(view.Offers, runOffer{Label: l.Say("run.open_ticket", "ID", strconv.FormatInt(id, 10)), Href: ticketPath(id)})
	}
	if v.MayOperate() {
		view.Offers = append(view.Offers, actOffers(l, story)...)
	}
	return view
}

// stuckTicket is the ticket that a person must see to before the run goes on, or 0.
func stuckTicket(story runs.RunStory) (id int64) {
	awaitsPolledTicket := story.WaitsFor == workflow.WaitsStalled || story.WaitsFor == workflow.WaitsBlocked
	if !awaitsPolledTicket && !slices.Contains(CausesOfATicket, story.WaitsFor) {
		return 0
	}
	for _, t := range story.Steps {
		if t.Ref == waitedFor(story.Run) {
			id = t.TicketID
		}
	}
	return id
}

// actOffers are the buttons for a visitor who may operate.
func actOffers(l *page.Language, story runs.RunStory) (offers []runOffer) {
	if story.WaitsFor == workflow.WaitsMissingResult || story.WaitsFor == workflow.WaitsChildFailed {
		href := supplyPath(story.ID, waitedFor(story.Run))
		offers = append(offers, runOffer{Label: l.Say("run.act.supply"), Href: href, IsPrimary: true})
	}
	for _, step := range story.Replaceable {
		offers = append(offers, runOffer{Label: l.Say("run.act.replace", "Name", step), Href: supplyPath(story.ID, workflow.Ref{Step: step})})
	}
	offers = append(offers, signalOffers(l, nil, story)...)
	cancelPath := page.RunPath(story.ID) + "/cancel"
	for _, do := range story.Offers {
		switch {
		case do != runs.RunCancel:
			offers = append(offers, runOffer{Label: l.Say("run.act." + actWord(story.Run, do)), Href: actPath(story.ID), Do: do})
		case story.WaitsFor == workflow.WaitsLostRow:
			offers = append(offers, runOffer{Label: l.Say("run.act.cancel_lost_row"), Href: cancelPath})
		case isCancelledAgain(story.Run):
			offers = append(offers, runOffer{Label: l.Say("run.act.say_not_sent"), Href: cancelPath})
		default:
			offers = append(offers, runOffer{Label: l.Say("run.act.cancel"), Href: cancelPath})
		}
	}
	return offers
}

func signalOffers(l *page.Language, limits *login.Limits, story runs.RunStory) (offers []runOffer) {
	for _, step := range story.Definition.Steps {
		if slices.Contains(story.OpenSignals, step.Signal) && limits.AllowsSignal(step.Signal) {
			offers = append(offers, runOffer{
				Label:     l.Say("run.act.signal", "Name", step.Signal),
				Href:      signalPath(story.ID, step.Signal),
				IsPrimary: runview.AwaitsSignal(story, step.Name),
			})
		}
	}
	return offers
}

// limitedOffers are the buttons for a limited user.
func limitedOffers(l *page.Language, limits *login.Limits, story runs.RunStory) []runOffer {
	offers := signalOffers(l, limits, story)
	isCancellable := slices.Contains(story.Offers, runs.RunCancel) && !isCancelledAgain(story.Run) && compensation.DonePivot(story) == ""
	if isCancellable && runview.MayCancel(limits, story) {
		offers = append(offers, runOffer{Label: l.Say("run.act.cancel"), Href: page.RunPath(story.ID) + "/cancel"})
	}
	return offers
}

// newInputView shows a limited user the whole input, since that user can't open the ticket and may have to approve it.
func newInputView(v *page.Visit, story runs.RunStory) excerptView {
	if v.Limits() != nil {
		text, _ := excerptUpTo(story.Input, wholeResultBytes)
		return excerptView{Text: text}
	}
	return newExcerptView(story.Input, ticketPath(story.ID))
}

func newRunFacts(v *page.Visit, story runs.RunStory) runFacts {
	l := v.Lang
	facts := runFacts{
		Workflow:  link{Label: story.Workflow, Href: page.TrendPath(story.Workflow)},
		Aggregate: link{Label: story.AggregateID, Href: page.OrderPath(story.AggregateID)},
		Key:       story.Key,
		Relatives: relativesOf(l, story),
		Started:   l.When(story.StartedAt),
		Ticket:    ticketLink(l, story.ID),
		Input:     newInputView(v, story),
		OnEnd:     newOnEndView(v, story),
	}
	if v.Limits() != nil { // those pages would be refused
		facts.Workflow.Href, facts.Aggregate.Href, facts.Ticket.Href = "", "", ""
	}
	for _, sent := range story.Signals {
		sender := cmp.Or(sent.SentBy, l.Say("run.sender_unknown"))
		facts.Signals = append(facts.Signals, l.Say("run.signal_from", "Name", sent.Name, "Who", page.Visible(sender)))
	}
	if story.EndedAt != nil {
		facts.Ended = l.When(*story.EndedAt)
	}
	if story.DeadlineAt != 0 {
		facts.Deadline = l.When(story.DeadlineAt)
	}
	if story.Output != "" {
		facts.Output, _ = excerptUpTo(story.Output, 10*excerptBytes)
	}
	return facts
}

func runLink(l *page.Language, word string, id int64) link {
	return link{Label: l.Say(word, "ID", strconv.FormatInt(id, 10)), Href: page.RunPath(id)}
}

func relativesOf(l *page.Language, story runs.RunStory) (links []link) {
	add := func(word string, id int64) {
		if id != 0 {
			links = append(links, runLink(l, word, id))
		}
	}
	add("run.parent", story.ParentID)
	add("run.rerun_of", story.KeptFrom)
	add("run.previous", story.PreviousID)
	add("run.next", story.NextID)
	add("run.newest", story.NewestID)
	return links
}

// elementsView is a page of one step's elements.
type elementsView struct {
	Run                    runs.Run // for the part runstate
	RunHref                string
	Step                   stepView
	PreviousHref, NextHref string // "" on the first page, and on the last
}

// newElementsView shows a step from the element with the index from.
func newElementsView(v *page.Visit, run runs.Run, step StepOfRun, from int) elementsView {
	view := elementsView{Run: run, RunHref: page.RunPath(run.ID) + stepAnchor(step.Name), Step: newStepView(v, step)}
	if from > 0 {
		view.PreviousHref = stepPath(run.ID, "name", step.Name, "from", max(0, from-elementsOnAPage))
	}
	if from+elementsOnAPage < len(step.all) {
		view.NextHref = stepPath(run.ID, "name", step.Name, "from", from+elementsOnAPage)
	}
	return view
}

// ticketsRunView is the line by which a ticket's page leads to its run.
type ticketsRunView struct {
	Role string // what the ticket is to the run
	Link link
	Run  runs.Run // for the part runstate
}

func newTicketsRunView(l *page.Language, of *TicketsRun) ticketsRunView {
	view := ticketsRunView{Link: link{Label: RunTitle(l, of.Run), Href: page.RunPath(of.Run.ID)}, Run: of.Run}
	if of.Step != "" {
		view.Link.Href += stepAnchor(of.Step)
	}
	switch {
	case of.IsUndo:
		view.Role = l.Say("ticket.undo_of_run", "Name", of.Label)
	case of.Step != "":
		view.Role = l.Say("ticket.step_of_run", "Name", of.Label)
	case of.isSignal:
		view.Role = l.Say("ticket.signal_of_run")
	default:
		view.Role = l.Say("ticket.started_run")
	}
	return view
}
