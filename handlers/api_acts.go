package handlers

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"github.com/labstack/echo/v4"

	"comanda/handlers/acts"
	"comanda/store"
)

// sendAgain is the confirmation for sending a ticket again whose outcome is unknown.
const sendAgain = "send again"

// actOn is POST /api/tickets/{id}/retry|discard|resolve|fail|settle: it answers the ticket as it stands then, or 409.
func (s *Server) actOn(do string) echo.HandlerFunc {
	return func(c echo.Context) error {
		id, err := strconv.ParseInt(pathID(c), 10, 64)
		if err != nil {
			return notFound("a ticket's id is a whole number")
		}
		if c.QueryParams().Has("preview") {
			return badRequest("one ticket is not previewed here: POST /api/tickets/" + do + "?preview=1 with its id in ids")
		}
		act, _, err := s.readAct(c, do)
		if err != nil {
			return err
		}
		act.IDs = []int64{id}
		r, err := act.Carry(c.Request().Context(), s.opt.DB)
		switch {
		case err != nil:
			return actProblem(err)
		case len(r.Refused) > 0:
			return refusalProblem(r.Refused[0].State, r.Refused[0].Why)
		}
		return s.getTicket(c)
	}
}

// actOnMany is POST /api/tickets/retry|discard|resolve|fail|settle {"ids":[…]}: over exactly these tickets, each of which
// may be refused for itself; with "preview":true or ?preview=1 it only tells what it would do.
func (s *Server) actOnMany(do string) echo.HandlerFunc {
	return func(c echo.Context) error {
		act, preview, err := s.readAct(c, do, "ids", "preview")
		if err != nil {
			return err
		}
		var r acts.Report
		if preview {
			r, err = act.Preview(c.Request().Context(), s.opt.DB)
		} else {
			r, err = act.Carry(c.Request().Context(), s.opt.DB)
		}
		return ok(c, r, actProblem(err))
	}
}

// actProblem tells an act that makes no sense from a fault of ours.
func actProblem(err error) error {
	var p acts.Problem
	if errors.As(err, &p) {
		return badRequest(p.Error())
	}
	return err
}

// refusalProblem answers an act on one ticket or delivery that was left alone: 404 if there is none, or else 409.
func refusalProblem(state, why string) error {
	if state == "unknown" {
		return notFound(why)
	}
	return &Problem{Status: http.StatusConflict, Name: "conflict", State: state, Detail: why}
}

// actFields are the fields that the body of each act may hold.
var actFields = map[string][]string{
	store.ActRetry:   {"confirm", "reason", "seen"},
	store.ActDiscard: {"reason", "seen"},
	store.ActFail:    {"reason", "seen"},
	store.ActResolve: {"happened", "way", "reference", "reason", "seen"},
	store.ActSettle:  {"happened", "way", "reference", "reason", "seen"},
}

// readAct reads the body of an act. Nothing but the fields of that act may stand in it: a mistyped "confirm"
// must not pass for none.
func (s *Server) readAct(c echo.Context, do string, more ...string) (act acts.Act, preview bool, err error) {
	known := append(append([]string{}, actFields[do]...), more...)
	act = acts.Act{TicketAct: store.TicketAct{Do: do, Who: who(c)}, LedgerTypes: s.opt.LedgerTypes}
	var confirm string
	var happened *bool
	preview, err = s.readFields(c, known, map[string]any{"confirm": &confirm, "reason": &act.Reason, "reference": &act.Reference,
		"way": &act.Way, "happened": &happened, "preview": new(bool), "ids": &act.IDs, "seen": &act.Seen})
	if err != nil {
		return act, false, err
	}
	for _, version := range act.Seen {
		if version == "" { // an empty version would match the ticket in any state
			return act, false, badRequest(`"seen" names the mark of each ticket, as a preview shows it`)
		}
	}
	if confirm != "" && confirm != sendAgain {
		return act, false, badRequest(fmt.Sprintf("to confirm, %q must be %q", "confirm", sendAgain))
	}
	act.SendAgain, act.Happened = confirm != "", happened != nil && *happened
	if (do == store.ActResolve || do == store.ActSettle) && happened == nil {
		return act, false, badRequest(`say whether it happened: "happened" must be true or false`)
	}
	return act, preview, nil
}
