package api

import (
	"encoding/json"
	"errors"
	"net/http"

	"github.com/labstack/echo/v4"

	"comanda/handlers/acts"
	"comanda/handlers/server/httpjson"
	"comanda/handlers/server/problem"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// listRefunds is GET /api/orders/{id}/refunds.
func (s *Service) listRefunds(c echo.Context) error {
	var back shop.GivenBack
	err := s.DB.View(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		back, err = shop.In(tx).GivenBackOf(pathID(c))
		return err
	})
	return ok(c, back, partProblem(err))
}

// postRefund is POST /api/orders/{id}/refunds: 201 with a new part refund, and 200 with a repeated or previewed one.
func (s *Service) postRefund(c echo.Context) error {
	n := shop.NewPart{OrderID: pathID(c), Who: who(c)}
	preview, err := s.readFields(c, []string{"id", "amount", "line_items", "shipping", "restock", "way", "reference", "reason", "preview"}, map[string]any{
		"id": &n.ID, "amount": (*json.Number)(&n.Amount), "line_items": &n.Lines, "shipping": &n.Shipping, "restock": &n.Restock,
		"way": &n.Way, "reference": &n.Reference, "reason": &n.Reason, "preview": new(bool)})
	if err != nil {
		return err
	}
	r, err := acts.GiveBack(c.Request().Context(), s.DB, n, preview)
	if err == nil && !r.Repeat && !preview {
		return httpjson.Write(c, http.StatusCreated, r)
	}
	return ok(c, r, partProblem(err))
}

// undoRefund is POST /api/orders/{id}/refunds/undo.
func (s *Service) undoRefund(c echo.Context) error {
	var id string
	if _, err := s.readFields(c, []string{"id"}, map[string]any{"id": &id}); err != nil {
		return err
	}
	r, err := acts.UndoPart(c.Request().Context(), s.DB, pathID(c), id, who(c))
	return ok(c, r, partProblem(err))
}

func partProblem(err error) error {
	switch refused := acts.PartRefusal(err); {
	case errors.Is(err, outbox.ErrNotFound):
		return problem.NotFound("there is no such decided order, or it has no refund with this id")
	case errors.Is(err, shop.ErrUnreadable):
		return refusalProblem("unreadable", err.Error())
	case refused == nil:
		return actProblem(err)
	case refused.Invalid:
		return problem.BadRequest(refused.Why)
	default:
		return refusalProblem(refused.Code, refused.Why)
	}
}
