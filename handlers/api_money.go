package handlers

import (
	"encoding/json"
	"errors"
	"net/http"

	"github.com/labstack/echo/v4"

	"comanda/handlers/acts"
	"comanda/schema/book"
	"comanda/store"
)

// getStatement is GET /api/orders/{id}/statement.
func (s *Server) getStatement(c echo.Context) error {
	var statement book.Statement
	err := s.opt.DB.View(c.Request().Context(), func(tx *store.Tx) (err error) {
		statement, err = tx.Statement(pathID(c))
		return err
	})
	return ok(c, statement, moneyProblem(err))
}

// postMoneyAct is POST /api/orders/{id}/acts: 201 with a new act, and 200 with a repeated or previewed one.
func (s *Server) postMoneyAct(c echo.Context) error {
	a := acts.MoneyAct{MoneyAct: store.MoneyAct{OrderID: pathID(c), Who: who(c)}}
	preview, err := s.readFields(c,
		[]string{"id", "do", "question", "return", "refund", "with", "amount", "way", "reference", "line_items", "reason", "shown", "preview"},
		map[string]any{"id": &a.ID, "do": &a.Do, "question": &a.Question, "return": &a.Return, "refund": &a.Refund, "with": &a.With,
			"amount": (*json.Number)(&a.Amount), "way": &a.Way, "reference": &a.Reference, "line_items": &a.Lines, "reason": &a.Reason,
			"shown": &a.Shown, "preview": new(bool)})
	if err != nil {
		return err
	}
	r, err := a.Carry(c.Request().Context(), s.opt.DB, preview)
	if err == nil && !r.Repeat && !preview {
		return writeJSON(c, http.StatusCreated, r)
	}
	return ok(c, r, moneyProblem(err))
}

func moneyProblem(err error) error {
	if errors.Is(err, store.ErrNotFound) {
		return notFound("there is no such order, or it has no such return or refund")
	}
	return partProblem(err)
}
