// Package ticketact is the table of a person's acts on a ticket. The API makes its routes from it, the command line its
// commands, and the console its buttons and forms. The store decides when an act is allowed and what it does to a ticket.
//
// handlers/DESIGN.md lists the steps for adding an act.
package ticketact

import (
	"slices"

	"comanda/store/outbox"
)

// Action is one row of the table.
type Action struct {
	// Name is operator.TicketAction.Do. It is also the command, the last part of the routes and of the ids of the console's texts.
	Name string
	Help string // of the command
	Asks Question
	Ends Ending

	// Sends is true if a ticket goes out after the act, so that its report tells of pauses and outages.
	Sends bool
	// ReasonOptional lets the API and the command take the act without a reason. The console always asks for one.
	ReasonOptional bool
	// TakesFilter lets the API and the command choose the tickets by a filter, in place of their ids.
	TakesFilter bool
	// OnRail offers the act in the console's list of tickets too, and not only on a ticket's own page.
	OnRail bool

	// Summary begins the act's report. Package acts writes that of a retry and a resend, which depends on each ticket.
	Summary Summary
	// SummaryIfHappened takes its place if the person says that the effect has happened.
	SummaryIfHappened Summary
}

// Question is what an act asks beside the reason. It selects the fields of the request, the flags and the form's inputs.
type Question int

// The questions.
const (
	Nothing    Question = iota
	SendAgain           // may a ticket go out although its outcome is unknown?
	CopyID              // may the effect happen twice? Also the id of the copy, which makes a repeat add nothing
	Outcome             // has the effect happened at its target?
	DoneByHand          // has the person done the ticket's work? The command always answers yes.
)

// Ending says when an act leaves its tickets done or discarded. That releases the tickets which wait behind them.
type Ending int

// The endings.
const (
	Never Ending = iota
	Always
	IfHappened
)

// Summary is an English clause about some tickets.
type Summary struct {
	Format string // its %s takes a count, such as "3 refunds"
	Noun   string // what is counted, in the singular
}

var (
	discarded = Summary{"this discards %s, and nothing is sent for them", "ticket"}
	happened  = Summary{"this notes %s as happened, and nothing is sent for them", "effect"}
)

// All are the acts that a person can choose, in the order of the commands and of the list's buttons.
var All = []Action{
	{
		Name:           outbox.ActRetry,
		Help:           "Retry dead tickets, or end the wait of pending ones. Tickets in review need --confirm, unless they are steps or their effect is at-least-once.",
		Asks:           SendAgain,
		Sends:          true,
		ReasonOptional: true,
		TakesFilter:    true,
		OnRail:         true,
	},
	{
		Name:        outbox.ActDiscard,
		Help:        "Give up on tickets. One of your own effect may be given up although it may have happened.",
		Ends:        Always,
		TakesFilter: true,
		OnRail:      true,
		Summary:     discarded,
	},
	{
		Name:           outbox.ActResend,
		Help:           "Send done tickets of your own effects again, as new tickets. That needs --confirm, unless their effect is at-least-once.",
		Asks:           CopyID,
		Sends:          true,
		ReasonOptional: true,
	},
	{
		Name:              outbox.ActResolve,
		Help:              "Record whether tickets with an unknown or pending outcome were carried out.",
		Asks:              Outcome,
		Ends:              IfHappened,
		OnRail:            true,
		Summary:           Summary{"this notes %s as not happened; the tickets become dead, and a retry would send them", "effect"},
		SummaryIfHappened: happened,
	},
	{
		Name:              outbox.ActSettle,
		Help:              "Record that you have done the work of failed tickets by hand, such as a refund in cash.",
		Asks:              DoneByHand,
		Ends:              Always,
		OnRail:            true,
		Summary:           discarded,
		SummaryIfHappened: happened,
	},
	{
		Name:    outbox.ActFail,
		Help:    "Record that done or pending refunds have failed at the gateway. They go to review.",
		Summary: Summary{"this notes %s as failed at the gateway; the tickets go to review, and nothing is sent for them", "refund"},
	},
}

// Undo takes the last act back. It is not in All, because only the console offers it, and only right after that act.
var Undo = Action{
	Name:           outbox.ActUndo,
	ReasonOptional: true,
	Summary:        Summary{"this undoes the last act on %s", "ticket"},
}

// Find returns the act of All that has this name.
func Find(name string) (act Action, found bool) {
	i := slices.IndexFunc(All, func(a Action) bool { return a.Name == name })
	if i < 0 {
		return Action{}, false
	}
	return All[i], true
}

// WithRetry is the act resolve when a retry follows it.
func (a Action) WithRetry() Action {
	a.Sends = true
	a.Summary = Summary{"this notes %s as not happened, and retries each unless something else holds it", "effect"}
	return a
}

// AddsCopy reports whether the act adds a new ticket and leaves the named one as it is.
func (a Action) AddsCopy() bool { return a.Asks == CopyID }

// AsksIfHappened reports whether the act needs a yes or a no.
func (a Action) AsksIfHappened() bool { return a.Asks == Outcome || a.Asks == DoneByHand }

// EndsTickets reports whether the act, with this answer, leaves its tickets done or discarded.
func (a Action) EndsTickets(happened bool) bool {
	return a.Ends == Always || (a.Ends == IfHappened && happened)
}

// SummaryFor returns the summary that fits the person's answer.
func (a Action) SummaryFor(happened bool) Summary {
	if a.AsksIfHappened() && happened {
		return a.SummaryIfHappened
	}
	return a.Summary
}
