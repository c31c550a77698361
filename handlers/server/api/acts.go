package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/acts"
	"comanda/handlers/acts/ticketact"
	"comanda/handlers/server/problem"
	"comanda/store/operator"
	"comanda/store/outbox"
)

// sendAgain is the confirmation for sending a ticket again that has happened, or may have.
const sendAgain = "send again"

// ticketActRoutes has two routes for each act of the table: one for a ticket, and one for a list. An act that adds a copy
// has only the first, since it responds with that copy.
func (s *Service) ticketActRoutes() (all []access.Route) {
	post := func(path string, h echo.HandlerFunc) {
		all = append(all, access.Route{Method: http.MethodPost, Path: path, Level: access.Operate, Handler: h})
	}
	for _, kind := range ticketact.All {
		if kind.AddsCopy() {
			post("/api/tickets/:id/"+kind.Name, s.addCopy(kind))
			continue
		}
		post("/api/tickets/:id/"+kind.Name, s.actOn(kind))
		post("/api/tickets/"+kind.Name, s.actOnMany(kind))
	}
	return all
}

// actOn is POST /api/tickets/{id}/ACT: it answers the ticket as it stands then, or 409.
func (s *Service) actOn(kind ticketact.Action) echo.HandlerFunc {
	return func(c echo.Context) error {
		if c.QueryParams().Has("preview") {
			return problem.BadRequest("one ticket is not previewed here: POST /api/tickets/" + kind.Name + "?preview=1 with its id in ids")
		}
		r, err := s.actOnOne(c, kind)
		if err != nil {
			return err
		}
		t := ticketStory{Releases: r.Releases, Compensation: r.Compensation}
		err = s.DB.View(c.Request().Context(), func(tx *outbox.Tx) error { return t.read(tx, r.Tickets[0].ID) })
		return ok(c, t, err)
	}
}

// addCopy is POST /api/tickets/{id}/resend: 201 with the new ticket, and 200 with the same one for a repeat.
func (s *Service) addCopy(kind ticketact.Action) echo.HandlerFunc {
	return func(c echo.Context) error {
		r, err := s.actOnOne(c, kind)
		if err != nil {
			return err
		}
		one := r.Tickets[0]
		var t ticketStory
		err = s.DB.View(c.Request().Context(), func(tx *outbox.Tx) error { return t.read(tx, one.ResentAs) })
		return created(c, !one.Repeat, t, err)
	}
}

// actOnOne carries an act out on the ticket of the path. Without an error, the report has that one ticket.
func (s *Service) actOnOne(c echo.Context, kind ticketact.Action) (acts.Report, error) {
	id, err := strconv.ParseInt(pathID(c), 10, 64)
	if err != nil {
		return acts.Report{}, problem.NotFound("a ticket's id is a whole number")
	}
	asked, err := s.readAct(c, kind)
	if err != nil {
		return acts.Report{}, err
	}
	asked.IDs = []int64{id}
	r, err := asked.Carry(c.Request().Context(), s.DB)
	if err != nil {
		return acts.Report{}, actProblem(err)
	}
	if len(r.Refused) > 0 {
		return acts.Report{}, refusalProblem(r.Refused[0].State, r.Refused[0].Why)
	}
	return r, nil
}

// actOnMany is POST /api/tickets/ACT {"ids":[…]}: over exactly these tickets, each of which may be refused for itself;
// with "preview":true or ?preview=1 it only tells what it would do. Some acts take "match" in place of the ids.
func (s *Service) actOnMany(kind ticketact.Action) echo.HandlerFunc {
	fields := []string{"ids", "preview"}
	if kind.TakesFilter {
		fields = append(fields, "match", "previewed")
	}
	if kind.Name == outbox.ActRetry {
		fields = append(fields, "ignore_later_runs")
	}
	return func(c echo.Context) error {
		asked, err := s.readAct(c, kind, fields...)
		if err != nil {
			return err
		}
		var r acts.Report
		switch {
		case asked.match != nil:
			r, err = s.actOnMatching(c, asked)
		case asked.previewed != "":
			return problem.BadRequest(`"previewed" belongs to "match"`)
		case asked.preview:
			r, err = asked.Preview(c.Request().Context(), s.DB)
		default:
			r, err = asked.Carry(c.Request().Context(), s.DB)
		}
		return ok(c, r, actProblem(err))
	}
}

func (s *Service) actOnMatching(c echo.Context, asked askedAct) (acts.Report, error) {
	if asked.IDs != nil || asked.Seen != nil {
		return acts.Report{}, problem.BadRequest(`give "match", or "ids" and "seen", and not both`)
	}
	m := acts.Match{Action: asked.Action, Most: acts.MostAtOnce}
	into := map[string]any{"status": &m.Status, "effect_type": &m.EffectType, "aggregate_id": &m.AggregateID, "before": &m.Before}
	for name, value := range asked.match {
		if into[name] == nil { // a filter that is passed over would match too much
			return acts.Report{}, problem.BadRequest(fmt.Sprintf(`"match" has no field %.50q: it takes status, effect_type, aggregate_id and before`, name))
		}
		if err := json.Unmarshal(value, into[name]); err != nil {
			return acts.Report{}, problem.BadRequest(fmt.Sprintf(`%q of "match" is not what it should be`, name))
		}
	}
	if asked.preview {
		return m.Preview(c.Request().Context(), s.DB)
	}
	r, err := m.Carry(c.Request().Context(), s.DB, asked.previewed)
	if errors.Is(err, acts.ErrPreviewOutdated) {
		return r, refusalProblem("changed", err.Error())
	}
	return r, err
}

// actProblem tells an act that makes no sense from a fault of ours.
func actProblem(err error) error {
	var p acts.Problem
	if errors.As(err, &p) {
		return problem.BadRequest(p.Error())
	}
	return err
}

// refusalProblem answers an act on one ticket or delivery that was left alone: 404 if there is none, or else 409.
func refusalProblem(state, why string) error {
	if state == "unknown" {
		return problem.NotFound(why)
	}
	return &problem.Problem{Status: http.StatusConflict, Name: "conflict", State: state, Detail: why}
}

// actFields returns the fields that the body of an act may hold.
func actFields(kind ticketact.Action) []string {
	switch kind.Asks {
	case ticketact.SendAgain:
		return []string{"confirm", "reason", "seen"}
	case ticketact.CopyID:
		return []string{"confirm", "id", "reason"}
	case ticketact.Outcome:
		return []string{"happened", "retry", "way", "reference", "reason", "seen"}
	case ticketact.DoneByHand:
		return []string{"happened", "way", "reference", "reason", "seen"}
	}
	return []string{"reason", "seen"}
}

// askedAct is the body of an act.
type askedAct struct {
	acts.Action
	preview   bool
	match     map[string]json.RawMessage
	previewed string
}

// readAct reads the body of an act. Nothing but the fields of that act may stand in it: a mistyped "confirm"
// must not pass for none.
func (s *Service) readAct(c echo.Context, kind ticketact.Action, more ...string) (act askedAct, err error) {
	known := append(actFields(kind), more...)
	act.Action = acts.Action{TicketAction: operator.TicketAction{Do: kind.Name, Who: who(c)}, LedgerTypes: s.LedgerTypes}
	var confirm string
	var happened *bool
	act.preview, err = s.readFields(c, known, map[string]any{"confirm": &confirm, "reason": &act.Reason, "reference": &act.Reference,
		"way": &act.Way, "happened": &happened, "preview": new(bool), "ids": &act.IDs, "seen": &act.Seen,
		"retry": &act.ThenRetry, "id": &act.ResendID, "match": &act.match, "previewed": &act.previewed,
		"ignore_later_runs": &act.IgnoreLaterRuns})
	if err != nil {
		return act, err
	}
	for _, version := range act.Seen {
		if version == "" { // an empty version would match the ticket in any state
			return act, problem.BadRequest(`"seen" names the mark of each ticket, as a preview shows it`)
		}
	}
	if confirm != "" && confirm != sendAgain {
		return act, problem.BadRequest(fmt.Sprintf("to confirm, %q must be %q", "confirm", sendAgain))
	}
	act.SendAgain, act.Happened = confirm != "", happened != nil && *happened
	if kind.AsksIfHappened() && happened == nil {
		return act, problem.BadRequest(`say whether it happened: "happened" must be true or false`)
	}
	return act, nil
}
