package reports

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/internal/sales"
	"comanda/handlers/report"
	"comanda/schema/money"
	"comanda/store"
)

// reportSheet is what the pages of a period's sales have in common.
type reportSheet struct {
	sales.Query
	sales.Report
	ReportWords
	Heading        string // the period in words
	Previous, Next string // addresses of the neighbouring periods; Next is "" for the future

	path    string
	dates   url.Values // of the period
	choices url.Values // of this page, which stay when the period changes
}

// newReportSheet reads ?span=week&date=2026-11-30 or ?from=2026-11-01&to=2026-11-15, and the choices with these names.
func newReportSheet(v *page.Visit, path string, choices ...string) (reportSheet, error) {
	s := reportSheet{ReportWords: ReportWords{v.Lang}, path: path, dates: askedPeriod(v, "span", "date", "from", "to"), choices: askedPeriod(v, choices...)}
	s.Costs = access.VisitorOf(v.Context).SeesCosts()
	now, get := v.Site.DB.Now().In(v.Site.Zone), s.dates.Get
	var err error
	s.Period, err = report.ReceiptsPeriod(cmp.Or(get("span"), report.Day), cmp.Or(get("from"), get("date")), now)
	if err != nil {
		return s, page.Refusal{Status: http.StatusBadRequest, Word: "reports.bad_period"}
	}
	if get("from")+get("to") != "" {
		s.Period, err = s.Through(get("to"), now)
	}
	if err != nil {
		return s, page.Refusal{Status: http.StatusBadRequest, Word: "reports.bad_period"}
	}
	layout := v.Lang.Region.Day
	s.Heading = v.Lang.Say("reports.heading."+s.Span, "From", s.From.Format(layout), "To", s.Last().Format(layout), "Year", s.From.Format("2006"))
	if before := s.Query.Before(); before.From.Year() >= 1970 {
		s.Previous = s.address(path, datesOf(before))
	}
	if s.To.Before(now) {
		days := int((s.To.Sub(s.From) + time.Hour) / (24 * time.Hour))
		s.Next = s.address(path, datesOf(report.Period{Span: s.Span, From: s.To, To: s.To.AddDate(0, 0, days)}))
	}
	return s, nil
}

// askedPeriod is those fields of the query string that have a value.
func askedPeriod(v *page.Visit, names ...string) url.Values {
	all := url.Values{}
	for _, name := range names {
		if v.QueryParam(name) != "" {
			all.Set(name, v.QueryParam(name))
		}
	}
	return all
}

func datesOf(p report.Period) url.Values {
	if p.Span == report.Range {
		return url.Values{"from": {p.FirstDay()}, "to": {p.LastDay()}}
	}
	return url.Values{"span": {p.Span}, "date": {p.FirstDay()}}
}

// address keeps the page's choices if it leads to the same page. pairs are names and values; "" removes one.
func (s *reportSheet) address(path string, dates url.Values, pairs ...string) string {
	q := maps.Clone(dates)
	if path == s.path {
		maps.Copy(q, s.choices)
	}
	for pair := range slices.Chunk(pairs, 2) {
		q.Set(pair[0], pair[1])
		if pair[1] == "" {
			q.Del(pair[0])
		}
	}
	return strings.TrimSuffix(path+"?"+q.Encode(), "?")
}

// Link leads to a page of the same period.
func (s *reportSheet) Link(path string, pairs ...string) string {
	return s.address(path, s.dates, pairs...)
}

// With is this page with other choices.
func (s *reportSheet) With(pairs ...string) string { return s.Link(s.path, pairs...) }

// InSpan is this page for the day, week, month or year around its date.
func (s *reportSheet) InSpan(span string) string {
	return s.address(s.path, url.Values{}, "span", span, "date", s.dates.Get("date"))
}

// Choices are the fields that the form for other dates keeps.
func (s *reportSheet) Choices() url.Values { return s.choices }

// Address is the page's path.
func (s *reportSheet) Address() string { return s.path }

func (s *reportSheet) read(tx *store.Tx) (err error) {
	s.Report, err = sales.Read(tx, s.Query)
	return err
}

// overviewSheet is the first page of the reports.
type overviewSheet struct {
	reportSheet
	Parts []overviewPart
}

// overviewPart is the page's part for one currency.
type overviewPart struct {
	sales.InCurrency
	Against     sales.Figures // what the period is compared with
	Chart       salesChart
	Best, Worst []sales.Article
	Unsold      int
}

// articlesShown is how many of the best and of the worst articles the overview has.
const articlesShown = 5

// reports is GET /reports, and with table= and format=csv or xlsx a download.
func (c *Pages) reports(v *page.Visit) (err error) {
	var s overviewSheet
	if s.reportSheet, err = newReportSheet(v, "/reports"); err != nil {
		return err
	}
	isDownload := v.QueryParam("format") != ""
	s.Goods = true
	if !isDownload {
		s.Ends = articlesShown
	}
	if err := v.View(s.read); err != nil {
		return err
	}
	if isDownload {
		return downloadSales(v, &s.reportSheet)
	}
	for _, in := range s.Sales {
		p := overviewPart{InCurrency: in, Against: *cmp.Or(in.SoFar, &in.Before), Chart: newSalesChart(in.Steps, s.Step(), v.Lang.Region)}
		sold := slices.DeleteFunc(in.Articles, sales.Article.Unsold)
		p.Unsold = in.Unlisted + len(in.Articles) - len(sold)
		p.Best = sold[:min(len(sold), articlesShown)]
		p.Worst = sold[max(len(p.Best), len(sold)-articlesShown):]
		slices.Reverse(p.Worst)
		s.Parts = append(s.Parts, p)
	}
	return v.Show(http.StatusOK, "reports", page.Sheet{Body: &s})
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
	if !slices.Contains(s.Measures(), s.By) {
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
	return v.Show(http.StatusOK, "reports_articles", page.Sheet{Body: &s})
}

// Measures are those by which the visitor may rank articles.
func (s *rankingSheet) Measures() []string {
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

// debtsSheet is a page of those who owe.
type debtsSheet struct {
	Debtors      []sales.Debtor
	Sums         []DebtSum
	Newer, Older string
}

// DebtSum is the sum of the debts in a currency.
type DebtSum struct {
	Currency  string
	Customers int
	Owed, Old money.Amount
}

// debtsReport is GET /reports/debts, with format=csv or xlsx as a download.
func (c *Pages) debtsReport(v *page.Visit) error {
	number, err := pageNumber(v)
	if err != nil {
		return err
	}
	var all []sales.Debtor
	if err := v.View(func(tx *store.Tx) (err error) { all, err = sales.Debtors(tx, c.Zone); return err }); err != nil {
		return err
	}
	if v.QueryParam("format") != "" {
		today := c.DB.Now().In(c.Zone).Format(time.DateOnly)
		return downloadTable(v, sales.Debts(all, columnNames(v.Lang)), sales.TableDebts+"-"+today)
	}
	var s debtsSheet
	sums := map[string]DebtSum{}
	for _, d := range all {
		had := sums[d.Currency]
		sums[d.Currency] = DebtSum{d.Currency, had.Customers + 1, had.Owed.Add(d.Owes), had.Old.Add(d.Old)}
	}
	for _, code := range slices.Sorted(maps.Keys(sums)) {
		s.Sums = append(s.Sums, sums[code])
	}
	s.Debtors, s.Newer, s.Older = pageOf(all, number)
	return v.Show(http.StatusOK, "reports_debts", page.Sheet{Body: &s})
}
