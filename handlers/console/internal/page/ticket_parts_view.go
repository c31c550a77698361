package page

import (
	"fmt"
	"html/template"
	"net/http"
	"strconv"

	"comanda/handlers/acts"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

func (l *Language) statusChip(status string) chip {
	return chip{Class: status, Label: l.SayOr("status."+status, status)}
}

// effectName has other words for the tickets of a sale at the till.
func (l *Language) effectName(effectType, aggregateID string) string {
	name := l.SayOr("effect."+effectType, effectType)
	if IsSale(aggregateID) {
		return l.SayOr("sale_story."+effectType, name)
	}
	return name
}

type releasedRow struct {
	Href        string
	Heading     string
	Effect      string
	AggregateID string
}

func (l *Language) releasedRows(tickets []acts.Released) (rows []releasedRow) {
	for _, t := range tickets {
		id := strconv.FormatInt(t.ID, 10)
		rows = append(rows, releasedRow{
			Href:        "/tickets/" + id,
			Heading:     l.Say("ticket.heading", "ID", id),
			Effect:      l.SayOr("effect."+t.Effect, t.Effect),
			AggregateID: t.AggregateID,
		})
	}
	return rows
}

type attemptRow struct {
	BegunAt    int64
	TicketID   int64
	Kind       string
	Address    string
	Outcome    template.HTML
	HTTPStatus int64
	Receipt    string
	Says       template.HTML // the detail in the visitor's language, or ""
	Detail     string
}

func (l *Language) attemptRows(attempts []outbox.Attempt) (rows []attemptRow) {
	for _, a := range attempts {
		kind := l.SayOr("attempt.kind."+a.Kind, a.Kind)
		if a.Presumed() {
			kind = l.Say("attempt.kind.presumed")
		}
		rows = append(rows, attemptRow{
			BegunAt:    a.BegunAt,
			TicketID:   a.TicketID,
			Kind:       kind,
			Address:    a.Address,
			Outcome:    l.outcomeOf(a),
			HTTPStatus: a.HTTPStatus,
			Receipt:    a.Receipt,
			Says:       l.attemptSays(a),
			Detail:     a.Detail,
		})
	}
	return rows
}

func (l *Language) outcomeOf(a outbox.Attempt) template.HTML {
	switch {
	case a.Outcome == nil || *a.Outcome == "":
		return l.Said("outcome.open", "")
	case *a.Outcome == "unknown" && a.HTTPStatus >= http.StatusBadRequest:
		return l.Said("attempt.unsure_error", "")
	}
	return l.Said("outcome."+*a.Outcome, *a.Outcome)
}

func (l *Language) modeChip(t acts.Target) chip {
	switch {
	case IsWorkflow(t):
		return chip{Label: l.Say("mode.workflow")}
	case t.OwnStock():
		return chip{Class: "done", Label: l.Say("mode.own_stock")}
	case t.Real():
		return chip{Class: "mode-" + t.Mode, Label: l.Say("mode.real")}
	case t.Till, t.HoldsRefunds:
		return chip{Label: l.Say("mode.unconnected")}
	}
	return chip{Class: "mode-" + t.Mode, Label: l.Say("mode.lab")}
}

// targetHealthView has only the fields set that apply.
type targetHealthView struct {
	State         *chip
	OfflineSince  template.HTML
	Rate          string
	OthersWait    bool
	PausedSince   template.HTML
	Response      template.HTML // that has paused it, or keeps its circuit breaker open
	PersonsReason string        // for a pause
	Until         int64
	UntilLabel    string
}

func (l *Language) targetHealth(t acts.Target) targetHealthView {
	view := targetHealthView{Rate: t.Rate, OthersWait: t.Cautious(), Until: t.Until, UntilLabel: l.Say("target.next_try")}
	hasService := t.Real() && !IsWorkflow(t)
	if hasService || t.State != outbox.TargetUp {
		view.State = &chip{Class: "state-" + t.State, Label: l.SayOr("state."+t.State, t.State)}
	}
	responds := t.Response.ID != 0
	if t.State == outbox.TargetOffline && (responds || outbox.IsOwnEffect(t.Name)) {
		view.State.Label = l.Say("state.breaker_open")
	}
	if responds {
		view.Response = l.Why(t.Response.Reason())
	}
	if t.OfflineSince != nil {
		view.OfflineSince = l.minuteAt(t.OfflineSince)
	}
	if t.NamedItsWait() {
		view.UntilLabel = l.Say("target.asked_until")
	}
	if t.Paused == nil {
		return view
	}
	view.PausedSince = l.minuteAt(t.PausedAt)
	if *t.Paused == "answer" {
		view.Response = l.Why(t.PauseReason())
	} else {
		view.PersonsReason = t.PausedReason
	}
	return view
}

func (l *Language) minuteAt(ms *int64) template.HTML {
	if ms == nil {
		return l.minute(0)
	}
	return l.minute(*ms)
}

func (l *Language) runChip(state workflow.State) chip {
	return chip{Class: fmt.Sprint("run-", state), Label: l.Say("run.state." + string(state))}
}

type runRow struct {
	runs.Run
	Href           string
	ShortAggregate string
	ShortKey       string
	Cause          string // for which it needs a person, or ""
	AtCause        string // of its position, if it needs none
}

func (l *Language) runRows(runs []runs.Run) (rows []runRow) {
	const mostLetters = 80
	for _, r := range runs {
		row := runRow{
			Run:            r,
			Href:           RunPath(r.ID),
			ShortAggregate: CutTo(Visible(r.AggregateID), mostLetters),
			ShortKey:       CutTo(Visible(r.Key), mostLetters),
		}
		if r.WaitsFor != "" {
			row.Cause = l.RunCause(string(r.WaitsFor))
		} else if r.At != nil {
			row.AtCause = l.RunCause(r.At.Cause)
		}
		rows = append(rows, row)
	}
	return rows
}

// RunCause words the cause of a run's position or fault.
func (l *Language) RunCause(cause string) string { return l.SayOr("runs.cause."+cause, cause) }
