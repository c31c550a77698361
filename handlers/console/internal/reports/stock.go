package reports

import (
	"net/http"
	"slices"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/sales"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/stock"
)

const (
	lossesPath = "/reports/losses"
	stockPath  = "/reports/stock"
)

// lossesSheet is a page of the losses of a period.
type lossesSheet struct {
	reportSheet
	Kind         sales.LossKind
	Shown        []sales.Loss
	Newer, Older string // the numbers of the neighbouring pages, or ""
}

// lossesReport is GET /reports/losses?kind=missing&page=2, and with format=csv or xlsx a download.
func (c *Pages) lossesReport(v *page.Visit) (err error) {
	s := lossesSheet{Kind: sales.LossKind(v.QueryParam("kind"))}
	s.reportSheet, err = newReportSheet(v, lossesPath, "kind")
	if err != nil {
		return err
	}
	number, err := pageNumber(v)
	if err != nil {
		return err
	}
	if s.Kind != "" && !slices.Contains(sales.LossKinds(), s.Kind) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	s.WithLosses = true
	var chosen []sales.Loss
	err = v.View(func(tx *outbox.Tx) error {
		if err := s.read(tx); err != nil {
			return err
		}
		chosen = sales.LossesOf(s.LossList, s.Kind)
		s.Shown, s.Newer, s.Older = pageOf(chosen, number)
		return sales.DescribeLosses(tx, s.Shown)
	})
	if err != nil {
		return err
	}
	if v.QueryParam("format") == "" {
		return v.Show(http.StatusOK, "reports_losses", page.Sheet{Body: newLossesView(v, &s)})
	}
	t, err := sales.LossTable(v.Request().Context(), c.DB, chosen, columnNames(v.Lang), v.Lang.Who)
	if err != nil {
		return err
	}
	return downloadTable(v, t, s.fileName(sales.TableLosses))
}

// stockSheet is the stock's value, with the articles that it names.
type stockSheet struct {
	sales.StockReport
	keepsStock bool
	named      map[string]till.Article
}

func (s *stockSheet) read(tx *outbox.Tx) (err error) {
	err = tx.Together(db.Into(&s.keepsStock, stock.In(tx).KeepsStock), func() (err error) { s.StockReport, err = sales.ReadStock(tx); return err })
	if err != nil {
		return err
	}
	s.named, err = stock.In(tx).ArticlesWith(slices.Concat(s.WithoutCost, s.BelowZero))
	return err
}

// stockReport is GET /reports/stock, and with format=csv or xlsx a download.
func (c *Pages) stockReport(v *page.Visit) error {
	var s stockSheet
	if err := v.View(s.read); err != nil {
		return err
	}
	if v.QueryParam("format") != "" {
		today := c.DB.Now().In(c.Zone).Format(time.DateOnly)
		return downloadTable(v, sales.StockTable(s.StockReport, columnNames(v.Lang)), sales.TableStock+"-"+today)
	}
	return v.Show(http.StatusOK, "reports_stock", page.Sheet{Body: newStockView(v, s)})
}
