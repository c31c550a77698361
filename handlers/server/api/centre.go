package api

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/server/httpjson"
	"comanda/handlers/server/problem"
	"comanda/handlers/shop/report"
	"comanda/store/centre"
	"comanda/store/outbox"
	"comanda/store/views"
)

// postReport is POST /webhooks/centre/reports. The token alone says which box reports, at this machine too.
func (s *Service) postReport(c echo.Context) error {
	ctx := c.Request().Context()
	secret := sha256.Sum256([]byte(strings.TrimPrefix(c.Request().Header.Get(echo.HeaderAuthorization), "Bearer ")))
	err := s.DB.View(ctx, func(tx *outbox.Tx) error { // so that a stranger gets no turn of the writer
		_, err := centre.In(tx).BoxOf(secret)
		return err
	})
	if err != nil {
		return boxProblem(err)
	}
	r, err := readReport(c.Request())
	if err != nil {
		return err
	}
	var answer centre.ReportAnswer
	err = s.DB.Accept(ctx, func(tx *outbox.Tx) (err error) {
		answer, err = centre.In(tx).RecordReport(secret, r)
		return err
	})
	return ok(c, answer, boxProblem(err))
}

// readReport ignores unknown members, which a newer box may send.
func readReport(req *http.Request) (r centre.BoxReport, err error) {
	body, err := httpjson.Read(req)
	if err != nil {
		return r, err
	}
	if !json.Valid(body) {
		return r, httpjson.BadJSON(body)
	}
	if json.Unmarshal(body, &r) != nil {
		return r, problem.BadRequest("the body must be a box's report, as /openapi.json describes it")
	}
	if err := r.Check(); err != nil {
		return r, problem.BadRequest(err.Error())
	}
	return r, nil
}

func boxProblem(err error) error {
	switch {
	case errors.Is(err, centre.ErrNoBox):
		return &problem.Problem{Status: http.StatusUnauthorized, Name: access.LoginRequired, Detail: centre.ErrNoBox.Error()}
	case errors.Is(err, centre.ErrOtherFile):
		return &problem.Problem{Status: http.StatusForbidden, Name: access.Forbidden, Detail: centre.ErrOtherFile.Error()}
	}
	return err
}

// getChain is GET /api/centre?period=week&date=2026-11-30: the boxes and their totals.
func (s *Service) getChain(c echo.Context) error {
	l, err := readList(c, "period", "date")
	if err != nil {
		return err
	}
	period, err := report.PeriodOf(cmp.Or(l.values.Get("period"), report.Day), l.values.Get("date"), s.Now().In(cmp.Or(s.Zone, time.Local)))
	if err != nil {
		return problem.BadRequest(err.Error())
	}
	var chain report.Chain
	err = s.DB.View(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		chain, err = report.ReadChain(tx, period)
		return err
	})
	return ok(c, chain, err)
}

// listBoxOrders is GET /api/centre/orders, the last decided first, with ?box=, ?state= and ?order_id=.
func (s *Service) listBoxOrders(c echo.Context) error {
	l, err := readList(c, "box", "state", "order_id")
	if err != nil {
		return err
	}
	f := centre.BoxFilter{Box: l.values.Get("box"), State: l.values.Get("state"), ID: l.values.Get("order_id")}
	if f.State != "" && !slices.Contains(views.OrderStates, f.State) {
		return problem.BadRequest("state must be one of " + strings.Join(views.OrderStates, ", "))
	}
	if f.After, err = l.after("centre"); err != nil {
		return err
	}
	p, err := readPage(c.Request().Context(), s.DB, l, "centre", func(o centre.BoxOrder) string { return o.OrderID },
		func(tx *outbox.Tx, limit int) ([]centre.BoxOrder, error) {
			f.Limit = limit
			return centre.In(tx).BoxOrders(f)
		})
	return ok(c, p, err)
}
