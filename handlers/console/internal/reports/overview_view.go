package reports

import (
	"slices"
	"strconv"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/report"
	"comanda/handlers/till/sales"
	"comanda/schema/money"
)

// overviewView is the first page of the reports.
type overviewView struct {
	Head       reportHead
	Currencies []currencyOverview

	LossesAlone []*lossFigures // in currencies without sales
	StockLinks  []link
}

// currencyOverview is the page's part for one currency.
type currencyOverview struct {
	Currency string
	Figures  salesFigures
	Losses   *lossFigures // nil without any
	Chart    chartView
	Steps    stepsTable

	// A section is nil if it would be empty.
	Best        *salesSection
	Cashiers    *salesSection
	Departments *salesSection
	Worst       *worstSection
}

// salesFigures are the headline figures of a period. A text is "" where there is no such figure.
type salesFigures struct {
	Total       string
	Count       int64
	Returns     string
	Earlier     comparison
	Profit      *profitView // nil unless the visitor may see costs
	Net         string
	Cost        string
	WithoutCost string
	HasFormula  bool // the profit is not simply Net less Cost
}

// comparison is a figure of the period before, and the change since then.
type comparison struct {
	Text   string
	Change string // "" where no percentage can be given
}

type profitView struct {
	Sum     string
	IsLoss  bool
	Margin  string
	Earlier *comparison // nil if the period before has no profit
}

// stepsTable has the figures of the chart.
type stepsTable struct {
	Heading   string
	HasProfit bool
	Rows      []stepRow
	Downloads downloadLinks
}

type stepRow struct {
	When, Total, Before string
	Profit              string // "" if the table has no such column
}

type salesSection struct {
	Rows      []salesRow
	AllHref   string // "" if the rows are all there are
	Downloads downloadLinks
}

type worstSection struct {
	Rows       []salesRow
	Unsold     int // articles
	UnsoldHref string
}

func newOverviewView(v *page.Visit, s *reportSheet) overviewView {
	view := overviewView{Head: newReportHead(v, s)}
	for _, sold := range s.Sales {
		view.Currencies = append(view.Currencies, s.in(v.Lang, sold.Currency).overview(sold))
	}
	view.addLosses(v.Lang, s)
	return view
}

func (c inCurrency) overview(sold sales.InCurrency) currencyOverview {
	here := c.sheet.address
	view := currencyOverview{Currency: c.currency, Figures: c.figures(sold), Chart: c.chart(sold), Steps: c.stepsTable(sold.Steps)}
	best, worst, unsold := bestAndWorst(sold)
	if len(best) > 0 {
		view.Best = &salesSection{
			Rows:      c.articleRows(best),
			AllHref:   here.to("/reports/articles"),
			Downloads: newDownloadLinks(here, sales.TableArticles),
		}
	}
	if len(sold.Cashiers) > 0 {
		view.Cashiers = &salesSection{Rows: c.cashierRows(sold.Cashiers), Downloads: newDownloadLinks(here, sales.TableCashiers)}
	}
	if len(sold.Departments) > 0 {
		view.Departments = &salesSection{
			Rows:      c.departmentRows(sold.Departments, sold.Total),
			Downloads: newDownloadLinks(here, sales.TableDepartments),
		}
	}
	if len(worst) > 0 || unsold > 0 {
		view.Worst = &worstSection{Rows: c.articleRows(worst), Unsold: unsold, UnsoldHref: here.to("/reports/articles", "order", "worst")}
	}
	return view
}

// bestAndWorst picks the two ends of the articles that have sold, and counts the others. No article is at both ends.
func bestAndWorst(in sales.InCurrency) (best, worst []sales.Article, unsold int) {
	sold := slices.DeleteFunc(slices.Clone(in.Articles), sales.Article.Unsold)
	best = sold[:min(len(sold), articlesShown)]
	worst = sold[max(len(best), len(sold)-articlesShown):]
	slices.Reverse(worst)
	return best, worst, in.Unlisted + len(in.Articles) - len(sold)
}

func (c inCurrency) figures(sold sales.InCurrency) salesFigures {
	// A running period is compared with as much of the period before.
	earlier := sold.Before
	earlierWord := "reports.compared_with"
	if sold.SoFar != nil {
		earlier = *sold.SoFar
		earlierWord = "reports.so_far_of"
	}
	f := salesFigures{
		Total:   c.money(sold.Total),
		Count:   salesCount(sold.Figures),
		Earlier: c.compare(earlierWord, &sold.Total, earlier.Total),
		Net:     c.money(sold.Net),
	}
	returns := c.ReturnsOf(sold.Cashiers)
	if !returns.IsZero() {
		f.Returns = c.money(returns)
	}
	if c.sheet.Costs {
		f.Profit = c.profit(sold.Figures, earlier, earlierWord)
	}
	if sold.Cost != nil {
		f.Cost = c.money(*sold.Cost)
	}
	if hasUncosted(sold.Figures) {
		f.WithoutCost = c.money(*sold.WithoutCost)
		f.HasFormula = sold.Profit != nil
	}
	return f
}

// compare words an earlier figure by the message with this id. now is nil if the period has no such figure.
func (c inCurrency) compare(word string, now *money.Amount, earlier money.Amount) comparison {
	result := comparison{Text: c.Lang.Say(word, "Sum", c.money(earlier))}
	if now != nil {
		result.Change = c.Change(*now, earlier)
	}
	return result
}

func (c inCurrency) profit(now, earlier sales.Figures, earlierWord string) *profitView {
	view := &profitView{Sum: "–"}
	if now.Profit != nil {
		view.Sum = c.money(*now.Profit)
		view.IsLoss = now.Profit.Sign() < 0
		view.Margin = c.Percent(now.Margin())
	}
	if earlier.Profit != nil {
		view.Earlier = new(c.compare(earlierWord, now.Profit, *earlier.Profit))
	}
	return view
}

// stepName is the hour, day, month or year that begins at a time.
func (c inCurrency) stepName(from time.Time) string {
	region := c.Lang.Region
	layouts := map[string]string{report.Hour: region.Hours, report.Day: region.Day, report.Month: "01/2006", report.Year: "2006"}
	return from.Format(layouts[c.sheet.Step()])
}

// tickLabel is stepName, shortened to fit the axis.
func (c inCurrency) tickLabel(from time.Time) string {
	switch c.sheet.Step() {
	case report.Day:
		return strconv.Itoa(from.Day())
	case report.Month:
		return from.Format("01")
	}
	return c.stepName(from)
}

// chart draws the sales of each step beside those of the period before.
func (c inCurrency) chart(sold sales.InCurrency) chartView {
	var most money.Amount
	for _, s := range sold.Steps {
		most = money.Max(most, money.Max(s.Total, s.Before.Total))
	}
	chart := chartView{
		Label: c.Lang.Say("reports.chart", "Currency", c.currency),
		Most:  c.money(most),
		Legend: []chartKey{
			{Class: "orders", Label: c.Lang.Say("reports.this_period", "Sum", c.money(sold.Total))},
			{Class: "before", Label: c.Lang.Say("reports.period_before", "Sum", c.money(sold.Before.Total))},
		},
	}
	scale := chartScale{steps: len(sold.Steps), most: most.String()}
	ticks := map[string]int{report.Hour: 4, report.Day: 8, report.Month: 12, report.Year: 5}[c.sheet.Step()] // so many fit a phone
	stepsPerTick := (len(sold.Steps) + ticks - 1) / ticks
	for i, s := range sold.Steps {
		step := chartStep{
			Title: c.stepName(s.From) + ": " + c.money(s.Total) + " / " + c.money(s.Before.Total),
			Bars:  []chartBar{scale.leftBar(i, "before", s.Before.Total.String()), scale.rightBar(i, "orders", s.Total.String())},
		}
		if i%stepsPerTick == 0 {
			step.Tick = scale.tick(i, c.tickLabel(s.From), chartAxis)
		}
		chart.Steps = append(chart.Steps, step)
	}
	return chart
}

func (c inCurrency) stepsTable(steps []sales.Step) stepsTable {
	table := stepsTable{
		Heading:   c.Lang.Say("reports.by." + c.sheet.Step()),
		HasProfit: c.sheet.Costs,
		Downloads: newDownloadLinks(c.sheet.address, sales.TableSales),
	}
	for _, s := range steps {
		isEmpty := salesCount(s.Figures) == 0 && s.Total.IsZero() && s.Before.Total.IsZero()
		if isEmpty {
			continue
		}
		row := stepRow{When: c.stepName(s.From), Total: c.money(s.Total), Before: c.money(s.Before.Total)}
		if table.HasProfit {
			row.Profit = "–"
			if s.Profit != nil {
				row.Profit = c.money(*s.Profit)
			}
		}
		table.Rows = append(table.Rows, row)
	}
	return table
}
