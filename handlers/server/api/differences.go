package api

import (
	"errors"
	"strconv"

	"github.com/labstack/echo/v4"

	"comanda/handlers/acts"
	"comanda/handlers/server/problem"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// listDifferences is GET /api/differences, by number.
func (s *Service) listDifferences(c echo.Context) error {
	l, err := readList(c, "kind")
	if err != nil {
		return err
	}
	kind := outbox.DifferenceKind(l.values.Get("kind"))
	if err := acts.CheckDifferenceKind(kind); err != nil {
		return actProblem(err)
	}
	last, err := l.before("differences")
	if err != nil {
		return err
	}
	p, err := readPage(c.Request().Context(), s.DB, l, "differences", func(d acts.Difference) string { return number(d.ID) },
		func(tx *outbox.Tx, limit int) ([]acts.Difference, error) {
			return acts.Differences(tx, kind, last, limit)
		})
	return ok(c, p, err)
}

// enterDifference is POST /api/differences/{id}/enter.
func (s *Service) enterDifference(c echo.Context) error {
	return s.actOnDifferences(c, func(tx *outbox.Tx) (acts.DifferenceReport, error) {
		return acts.EnterAgain(tx, differenceID(c), who(c))
	})
}

// dismissDifference is POST /api/differences/{id}/dismiss.
func (s *Service) dismissDifference(c echo.Context) error {
	var asked struct {
		Reason string `json:"reason"`
	}
	if err := readRequest(c, &asked); err != nil {
		return err
	}
	return s.actOnDifferences(c, func(tx *outbox.Tx) (acts.DifferenceReport, error) {
		return acts.DismissDifference(tx, differenceID(c), who(c), asked.Reason)
	})
}

// dismissListed is POST /api/differences/dismiss-all.
func (s *Service) dismissListed(c echo.Context) error {
	var asked struct {
		Kind outbox.DifferenceKind `json:"kind"`
	}
	if err := readRequest(c, &asked); err != nil {
		return err
	}
	return s.actOnDifferences(c, func(tx *outbox.Tx) (acts.DifferenceReport, error) {
		return acts.DismissListed(tx, asked.Kind, who(c))
	})
}

func differenceID(c echo.Context) int64 {
	id, _ := strconv.ParseInt(pathID(c), 10, 64) // no difference has the number 0
	return id
}

func (s *Service) actOnDifferences(c echo.Context, act func(*outbox.Tx) (acts.DifferenceReport, error)) error {
	var report acts.DifferenceReport
	err := s.DB.Update(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		report, err = act(tx)
		return err
	})
	switch {
	case errors.Is(err, acts.ErrNoDifference):
		return problem.NotFound(err.Error())
	case errors.Is(err, shop.ErrCannotEnter):
		return refusalProblem("open", err.Error())
	}
	return ok(c, report, actProblem(err))
}
