package reports

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/report"
	"comanda/handlers/till/sales"
	"comanda/store/outbox"
)

// reportSheet is what the pages of a period's sales have in common.
type reportSheet struct {
	sales.Query
	sales.Report
	address reportAddress
	now     time.Time
}

// newReportSheet reads ?span=week&date=2026-11-30 or ?from=2026-11-01&to=2026-11-15, and the choices with these names.
func newReportSheet(v *page.Visit, path string, choices ...string) (reportSheet, error) {
	s := reportSheet{
		address: reportAddress{path: path, dates: askedFields(v, "span", "date", "from", "to"), choices: askedFields(v, choices...)},
		now:     v.Site.DB.Now().In(v.Site.Zone),
	}
	s.Costs = access.VisitorOf(v.Context).SeesCosts()
	get := s.address.dates.Get
	var err error
	s.Period, err = report.ReceiptsPeriod(cmp.Or(get("span"), report.Day), cmp.Or(get("from"), get("date")), s.now)
	if err != nil {
		return s, page.Refusal{Status: http.StatusBadRequest, Word: "reports.bad_period"}
	}
	if get("from")+get("to") != "" {
		s.Period, err = s.Through(get("to"), s.now)
	}
	if err != nil {
		return s, page.Refusal{Status: http.StatusBadRequest, Word: "reports.bad_period"}
	}
	return s, nil
}

func (s *reportSheet) read(tx *outbox.Tx) (err error) {
	s.Report, err = sales.Read(tx, s.Query)
	return err
}

// articlesShown is how many of the best and of the worst articles the overview has.
const articlesShown = 5

// reports is GET /reports, and with table= and format=csv or xlsx a download.
func (c *Pages) reports(v *page.Visit) error {
	s, err := newReportSheet(v, "/reports")
	if err != nil {
		return err
	}
	isDownload := v.QueryParam("format") != ""
	s.Goods = true
	s.WithLosses = true
	if !isDownload {
		s.Ends = articlesShown
	}
	if err := v.View(s.read); err != nil {
		return err
	}
	if isDownload {
		return downloadSales(v, &s)
	}
	return v.Show(http.StatusOK, "reports", page.Sheet{Body: newOverviewView(v, &s)})
}

// rankingSheet is a page of all articles by their sales.
type rankingSheet struct {
	reportSheet
	By           string
	WorstFirst   bool
	Newer, Older string // the numbers of the neighbouring pages, or ""
}

// articlesReport is GET /reports/articles?by=profit&order=worst&department=Bebidas&page=2.
func (c *Pages) articlesReport(v *page.Visit) (err error) {
	s := rankingSheet{By: cmp.Or(v.QueryParam("by"), sales.ByTotal), WorstFirst: v.QueryParam("order") == "worst"}
	if s.reportSheet, err = newReportSheet(v, "/reports/articles", "by", "order", "department"); err != nil {
		return err
	}
	number, err := pageNumber(v)
	if err != nil {
		return err
	}
	if !slices.Contains(s.measures(), s.By) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	s.Goods, s.Department = true, withNames(v, "department")
	if err := v.View(s.read); err != nil {
		return err
	}
	for i := range s.Sales {
		in := &s.Sales[i]
		in.Articles = sales.Ranked(in.Articles, s.By)
		if s.WorstFirst {
			slices.Reverse(in.Articles)
		}
	}
	if v.QueryParam("format") != "" {
		return downloadSales(v, &s.reportSheet)
	}
	for i := range s.Sales {
		var older string
		s.Sales[i].Articles, s.Newer, older = pageOf(s.Sales[i].Articles, number)
		s.Older = cmp.Or(s.Older, older)
	}
	return v.Show(http.StatusOK, "reports_articles", page.Sheet{Body: newRankingView(v, &s)})
}

// measures are those by which the visitor may rank articles.
func (s *rankingSheet) measures() []string {
	if s.Costs {
		return []string{sales.ByTotal, sales.ByQuantity, sales.ByProfit}
	}
	return []string{sales.ByTotal, sales.ByQuantity}
}

// withNames reads a filter by a name that may be empty, such as that of no department. The name follows a colon.
func withNames(v *page.Visit, field string) *string {
	if v.QueryParam(field) == "" {
		return nil
	}
	return new(strings.TrimPrefix(v.QueryParam(field), ":"))
}

// pageNumber counts from 1.
func pageNumber(v *page.Visit) (int, error) {
	number, err := strconv.ParseUint(cmp.Or(v.QueryParam("page"), "1"), 10, 20)
	if err != nil {
		return 0, page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	if number == 0 {
		return 0, page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	return int(number), nil
}

// pageOf cuts a page out of a list, and returns the numbers of its neighbours, or "".
func pageOf[T any](all []T, number int) (some []T, previous, next string) {
	if number > 1 {
		previous = strconv.Itoa(number - 1)
	}
	if len(all) > number*page.PageRows {
		next = strconv.Itoa(number + 1)
	}
	return all[min(len(all), (number-1)*page.PageRows):min(len(all), number*page.PageRows)], previous, next
}

// debtsReport is GET /reports/debts, with format=csv or xlsx as a download.
func (c *Pages) debtsReport(v *page.Visit) error {
	number, err := pageNumber(v)
	if err != nil {
		return err
	}
	var all []sales.Debtor
	if err := v.View(func(tx *outbox.Tx) (err error) { all, err = sales.Debtors(tx, c.Zone); return err }); err != nil {
		return err
	}
	if v.QueryParam("format") != "" {
		today := c.DB.Now().In(c.Zone).Format(time.DateOnly)
		return downloadTable(v, sales.Debts(all, columnNames(v.Lang)), sales.TableDebts+"-"+today)
	}
	return v.Show(http.StatusOK, "reports_debts", page.Sheet{Body: newDebtsView(v, all, number)})
}
