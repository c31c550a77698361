package api

import (
	"errors"
	"net/url"
	"strconv"

	"github.com/labstack/echo/v4"

	"comanda/handlers/acts"
	"comanda/handlers/acts/compensation"
	"comanda/handlers/server/problem"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/views"
)

// pathID returns the id in a path, percent-decoded exactly once. echo routes on RawPath when there is
// one and then hands the id out as it was sent; otherwise net/http has decoded it.
func pathID(c echo.Context) string {
	id := c.Param("id")
	if c.Request().URL.RawPath == "" {
		return id
	}
	plain, err := url.PathUnescape(id)
	if err != nil { // net/http has refused such a path already
		return id
	}
	return plain
}

// getOrder is GET /api/orders/{order_id}: the story of an order.
func (s *Service) getOrder(c echo.Context) error {
	var story struct {
		views.Story
		AllTickets string `json:"all_tickets,omitempty"` // the paged list, if the story is cut
	}
	err := s.DB.View(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		story.Story, err = views.In(tx).BriefStory(pathID(c))
		return err
	})
	if errors.Is(err, outbox.ErrNotFound) {
		return problem.NotFound("nothing is known of this order")
	}
	if story.IsCut() {
		story.AllTickets = "/api/tickets?" + url.Values{"aggregate_id": {pathID(c)}}.Encode()
	}
	return ok(c, story, err)
}

// ticketStory is a ticket's row with its attempts; the column attempts is their number.
type ticketStory struct {
	outbox.Ticket
	History []outbox.Attempt    `json:"history"`
	Retired []outbox.RetiredKey `json:"retired_keys"`
	Advice  string              `json:"advice,omitempty"`

	Releases []acts.Released `json:"releases,omitempty"` // only in the answer to an act

	Compensation compensation.Summary `json:"compensation,omitzero"` // only in the answer to a discard
	RunID        int64                `json:"run_id,omitempty"`      // only in the answer to a GET
}

func (t *ticketStory) read(tx *outbox.Tx, id int64) (err error) {
	if t.Ticket, err = tx.Ticket(id); err != nil {
		return err
	}
	if t.Retired, err = tx.RetiredKeys(id); err != nil {
		return err
	}
	if t.Advice, err = acts.AtLeastOnceAdvice(tx, t.Ticket); err != nil {
		return err
	}
	t.History, err = tx.Attempts(id)
	return err
}

// getTicket is GET /api/tickets/{id}: the ticket's row, and its attempts as "history".
func (s *Service) getTicket(c echo.Context) error {
	id, err := strconv.ParseInt(pathID(c), 10, 64)
	if err != nil {
		return problem.NotFound("a ticket's id is a whole number")
	}
	var t ticketStory
	err = s.DB.View(c.Request().Context(), func(tx *outbox.Tx) error {
		run, err := runs.In(tx).RunOfTicket(id)
		if err != nil && !errors.Is(err, outbox.ErrNotFound) {
			return err
		}
		t.RunID = run.ID
		return t.read(tx, id)
	})
	if errors.Is(err, outbox.ErrNotFound) {
		return problem.NotFound("there is no ticket with this id")
	}
	return ok(c, t, err)
}

// getGraph is GET /api/graph: the program's own wiring.
func (s *Service) getGraph(c echo.Context) error {
	if s.Graph == nil {
		return problem.NotFound("this server was built without a graph")
	}
	return ok(c, s.Graph, nil)
}
