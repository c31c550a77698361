package api

import (
	"encoding/json"
	"errors"
	"net/http"

	"github.com/labstack/echo/v4"

	"comanda/handlers/acts"
	"comanda/handlers/server/httpjson"
	"comanda/handlers/server/problem"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// getStatement is GET /api/orders/{id}/statement.
func (s *Service) getStatement(c echo.Context) error {
	var statement book.Statement
	err := s.DB.View(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		statement, err = shop.In(tx).Statement(pathID(c))
		return err
	})
	return ok(c, statement, moneyProblem(err))
}

// postMoneyAct is POST /api/orders/{id}/acts: 201 with a new act, and 200 with a repeated or previewed one.
func (s *Service) postMoneyAct(c echo.Context) error {
	a := acts.MoneyAction{MoneyAction: shop.MoneyAction{OrderID: pathID(c), Who: who(c)}}
	preview, err := s.readFields(c,
		[]string{"id", "do", "question", "return", "refund", "with", "amount", "way", "reference", "line_items", "reason", "shown", "preview"},
		map[string]any{"id": &a.ID, "do": &a.Do, "question": &a.Question, "return": &a.Return, "refund": &a.Refund, "with": &a.With,
			"amount": (*json.Number)(&a.Amount), "way": &a.Way, "reference": &a.Reference, "line_items": &a.Lines, "reason": &a.Reason,
			"shown": &a.Shown, "preview": new(bool)})
	if err != nil {
		return err
	}
	r, err := a.Carry(c.Request().Context(), s.DB, preview)
	if err == nil && !r.Repeat && !preview {
		return httpjson.Write(c, http.StatusCreated, r)
	}
	return ok(c, r, moneyProblem(err))
}

func moneyProblem(err error) error {
	if errors.Is(err, outbox.ErrNotFound) {
		return problem.NotFound("there is no such order, or it has no such return or refund")
	}
	return partProblem(err)
}
