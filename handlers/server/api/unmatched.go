package api

import (
	"errors"

	"github.com/labstack/echo/v4"

	"comanda/handlers/server/problem"
	"comanda/handlers/shop/order"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// listUnmatched is GET /api/unmatched-lines: the lines of orders that have named no article.
func (s *Service) listUnmatched(c echo.Context) error {
	l, err := readList(c, "state")
	if err != nil {
		return err
	}
	state := stock.LineOpen
	if l.values.Has("state") {
		state = stock.LineState(l.values.Get("state"))
	}
	if !state.Known() {
		return problem.BadRequest("state must be open, matched or no_stock")
	}
	before, err := l.before("unmatched")
	if err != nil {
		return err
	}
	p, err := readPage(c.Request().Context(), s.DB, l, "unmatched", func(u stock.UnmatchedLine) string { return number(u.Seq) },
		func(tx *outbox.Tx, limit int) ([]stock.UnmatchedLine, error) {
			return stock.In(tx).UnmatchedLines(state, before, limit)
		})
	return ok(c, p, err)
}

// matchLine is PUT /api/unmatched-lines/{id}.
func (s *Service) matchLine(c echo.Context) error {
	var match stock.LineMatch
	if err := readRequest(c, &match); err != nil {
		return err
	}
	if fault := order.CheckID("an article's code", match.SKU); match.SKU != "" && fault != "" {
		return till.Refuse(till.BadID, match.SKU, "", "%s", fault)
	}
	var matched stock.MatchedLine
	err := s.DB.AtTill(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		matched, err = stock.In(tx).MatchLine(pathID(c), match, who(c))
		return err
	})
	if errors.Is(err, outbox.ErrNotFound) {
		return problem.NotFound("no line has this id: it may have found its article meanwhile")
	}
	return ok(c, matched, err)
}
