package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/server/problem"
	"comanda/handlers/shop/report"
	"comanda/handlers/till/sales"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// getStockValue is GET /api/stock/value.
func (s *Service) getStockValue(c echo.Context) error {
	var r sales.StockReport
	err := s.DB.View(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		r, err = sales.ReadStock(tx)
		return err
	})
	return ok(c, r, err)
}

// listLosses is GET /api/stock/losses?period=month&date=2026-11-30. Each page has the sums of the whole period.
func (s *Service) listLosses(c echo.Context) error {
	l, err := readList(c, "period", "date", "through", "kind")
	if err != nil {
		return err
	}
	before, err := l.before("losses")
	if err != nil {
		return err
	}
	kind := sales.LossKind(l.values.Get("kind"))
	if kind != "" && !slices.Contains(sales.LossKinds(), kind) {
		return problem.BadRequest("kind must be written_off, missing or surplus")
	}
	var answer struct {
		report.Period
		Sums []sales.Losses `json:"sums"`
		page[sales.Loss]
	}
	answer.Period, err = s.askedPeriod(l)
	if err != nil {
		return problem.BadRequest(err.Error())
	}
	answer.page, err = readPage(c.Request().Context(), s.DB, l, "losses", func(loss sales.Loss) string { return number(loss.Seq) },
		func(tx *outbox.Tx, limit int) ([]sales.Loss, error) {
			r, err := sales.Read(tx, sales.Query{Period: answer.Period, Costs: true, WithLosses: true})
			if err != nil {
				return nil, err
			}
			answer.Sums = r.Losses
			losses := slices.DeleteFunc(sales.LossesOf(r.LossList, kind), func(loss sales.Loss) bool { return before != 0 && loss.Seq >= before })
			losses = losses[:min(len(losses), limit)]
			return losses, sales.DescribeLosses(tx, losses)
		})
	return ok(c, answer, err)
}

func (s *Service) askedPeriod(l list) (report.Period, error) {
	now := s.DB.Now().In(cmp.Or(s.Zone, time.Local))
	period, err := report.ReceiptsPeriod(cmp.Or(l.values.Get("period"), report.Day), l.values.Get("date"), now)
	if err != nil {
		return period, err
	}
	if !l.values.Has("through") {
		return period, nil
	}
	return period.Through(l.values.Get("through"), now)
}

// listCosts is GET /api/articles/{sku}/costs.
func (s *Service) listCosts(c echo.Context) error {
	l, err := readList(c)
	if err != nil {
		return err
	}
	before, err := l.before("costs")
	if err != nil {
		return err
	}
	answer := page[stock.ArticleCost]{Items: []stock.ArticleCost{}}
	err = s.DB.View(c.Request().Context(), func(tx *outbox.Tx) error {
		var a markedArticle
		if err := a.read(c, tx); err != nil {
			return err
		}
		costs, older, err := stock.In(tx).ArticleCosts(a.SKU, before, l.limit)
		answer.Items = append(answer.Items, costs...)
		if older != 0 {
			answer.Next = new(cursor("costs", number(older)))
		}
		return err
	})
	return ok(c, answer, err)
}

// postStockCorrection is POST /api/articles/{sku}/corrections.
func (s *Service) postStockCorrection(c echo.Context) error {
	var correction till.StockCorrection
	if err := readRequest(c, &correction); err != nil {
		return err
	}
	correction.Who = access.VisitorOf(c).Name()
	var a markedArticle
	if err := s.DB.View(c.Request().Context(), func(tx *outbox.Tx) error { return a.read(c, tx) }); err != nil {
		return err
	}
	var out journal.Outcome
	err := s.DB.AtTill(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		out, err = journal.In(tx).CorrectStock(pathID(c), correction)
		return err
	})
	return created(c, !out.Repeat, out, err)
}
