package reports

import (
	"cmp"
	"net/url"
	"strconv"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/report"
	"comanda/store/views"
)

// dayView is the page of the money of a day, a week or a month.
type dayView struct {
	Tabs       []link
	Switch     periodSwitch
	Behind     int64 // orders that are not counted yet
	Currencies []currencyDay
	Till       []tillMoneyView
	Closings   []closingRow
	Earlier    []openRefunds
	Held       int64 // orders that wait for a person

	// These are of orders, so a shop that has only sold at its till has none.
	Outcomes      *outcomesView
	Sources       *totalsTable
	ExplainsCount bool

	Now       int64
	UTCOffset string
	Downloads downloadLinks
	Span      string // for the form that asks for another date
	Date      string
	Receipts  [][]link // a row of downloads for each period; none without a till
}

// currencyDay is the page's part for one currency.
type currencyDay struct {
	Currency string
	Net      string
	Figures  []dayFigure
	Chart    chartView
	Steps    totalsTable
}

type dayFigure struct {
	Label, Sum string
	Note       string
	IsFailed   bool
}

// openRefunds are the sums of refunds that were asked for before the period.
type openRefunds struct{ Waiting, Failed string }

type outcomesView struct{ Rows []outcomeRow }

type outcomeRow struct{ Href, State, Count string }

// totalsTable has a row of money for each step of time, source or box.
type totalsTable struct {
	Heading string // of the first column
	Rows    []totalsRow
}

type totalsRow struct {
	Label                                           string
	Href                                            string // may be ""
	Sold, Returned, Cancelled, Waiting, Failed, Net string
}

func newTotalsRow(l *page.Language, label, target string, t views.Total) totalsRow {
	return totalsRow{
		Label:     label,
		Href:      target,
		Sold:      l.Amount(t.Sold.Amount, t.Currency),
		Returned:  l.Amount(t.Returned.Amount, t.Currency),
		Cancelled: l.Amount(t.Cancelled.Amount, t.Currency),
		Waiting:   l.Amount(t.Waiting.Amount, t.Currency),
		Failed:    l.Amount(t.Failed.Amount, t.Currency),
		Net:       l.Amount(t.Net, t.Currency),
	}
}

func newDayView(v *page.Visit, s *daySheet, now time.Time) dayView {
	l := v.Lang
	view := dayView{
		Tabs:      newReportTabs(v, reportAddress{path: "/day"}),
		Switch:    newDaySwitch(v, "/day", s.Period, now),
		Behind:    s.Behind,
		Held:      s.Held,
		Now:       now.UnixMilli(),
		UTCOffset: s.From.Format("-07:00"),
		Downloads: dayDownloads("/day", s.Span, s.FirstDay()),
		Span:      s.Span,
		Date:      s.FirstDay(),
	}
	for _, t := range s.ByCurrency {
		view.Currencies = append(view.Currencies, newCurrencyDay(l, s, t))
	}
	for _, m := range s.Till {
		view.Till = append(view.Till, newTillMoneyView(l, m))
	}
	for _, c := range s.Closings {
		view.Closings = append(view.Closings, newClosingRow(l, c))
	}
	for _, t := range s.Earlier {
		open := openRefunds{Waiting: l.Amount(t.Waiting.Amount, t.Currency), Failed: l.Amount(t.Failed.Amount, t.Currency)}
		view.Earlier = append(view.Earlier, open)
	}
	if s.hasOrders() {
		view.Outcomes = newOutcomesView(l, s)
		view.Sources = newSourcesTable(l, s)
		view.ExplainsCount = true
	}
	if v.Uses.Sells {
		view.Receipts = [][]link{
			receiptsLinks(l.Say("receipts.span"), s.Span, s.FirstDay()),
			receiptsLinks(l.Say("receipts.year", "Year", s.From.Format("2006")), report.Year, s.FirstDay()),
		}
	}
	return view
}

func dayDownloads(path, span, date string) downloadLinks {
	return downloadLinks{
		ExcelHref: href(path, "span", span, "date", date, "format", "xlsx"),
		CSVHref:   href(path, "span", span, "date", date, "format", "csv"),
	}
}

func receiptsLinks(period, span, date string) []link {
	files := dayDownloads("/day/receipts", span, date)
	return []link{{Label: period + ": Excel", Href: files.ExcelHref}, {Label: period + ": CSV", Href: files.CSVHref}}
}

// countWords are the ids of the messages that count what was sold and returned. A till and a web shop call those
// differently.
func (s *daySheet) countWords() (sold, returned string) {
	switch {
	case s.hasSales() && s.hasOrders():
		return "day.sales_and_orders", "day.returns_and_refunds"
	case s.hasSales():
		return "reports.count", "day.returns"
	}
	return "orders.count", "day.refunds"
}

func newCurrencyDay(l *page.Language, s *daySheet, t views.Total) currencyDay {
	steps := newDaySteps(l.Region, s.Report, t.Currency)
	view := currencyDay{
		Currency: t.Currency,
		Net:      l.Amount(t.Net, t.Currency),
		Figures:  newDayFigures(l, s, t),
		Chart:    newDayChart(l, steps, t.Currency),
		Steps:    totalsTable{Heading: l.Say("day.column.by_day")},
	}
	if s.Span == report.Day {
		view.Steps.Heading = l.Say("day.column.by_hour")
	}
	for _, step := range steps {
		if step.hasMoney {
			view.Steps.Rows = append(view.Steps.Rows, newTotalsRow(l, step.name, "", step.Total))
		}
	}
	return view
}

func newDayFigures(l *page.Language, s *daySheet, t views.Total) []dayFigure {
	figure := func(labelWord, amount, note string) dayFigure {
		return dayFigure{Label: l.Say(labelWord), Sum: l.Amount(amount, t.Currency), Note: note}
	}
	soldWord, returnedWord := s.countWords()
	all := []dayFigure{
		figure("day.column.sold", t.Sold.Amount, l.Say(soldWord, "N", t.Sold.N)+", "+l.Say("day.before_returns")),
		figure("day.column.returned", t.Returned.Amount, l.Say(returnedWord, "N", t.Returned.N)),
	}
	if t.Cancelled.N != 0 {
		all = append(all, figure("day.column.cancelled", t.Cancelled.Amount, l.Say("orders.count", "N", t.Cancelled.N)))
	}
	if s.hasOrders() {
		waiting := figure("day.column.waiting", t.Waiting.Amount, l.Say("day.refunds", "N", t.Waiting.N))
		failed := figure("day.column.need_you", t.Failed.Amount, l.Say("day.refunds", "N", t.Failed.N))
		failed.IsFailed = t.Failed.N != 0
		all = append(all, waiting, failed)
	}
	if t.AnyCredit() {
		all = append(all,
			figure("day.on_account", t.OnCredit.Amount, ""),
			figure("day.column.off_debt", t.OffDebt.Amount, ""),
			figure("day.column.collected", t.Collected.Amount, ""))
	}
	rounding := s.RoundingIn(t.Currency)
	if !rounding.IsZero() {
		all = append(all, figure("receipts.column.rounding", rounding.String(), ""))
	}
	if t.AnyCredit() || !rounding.IsZero() {
		all = append(all, figure("day.column.takings", t.Takings, ""))
	}
	return all
}

// dayStep is the money of an hour or a day in one currency.
type dayStep struct {
	views.Total
	hasMoney bool
	name     string
	tick     string // "" unless the chart's axis names it
}

func newDaySteps(region page.Region, r report.Report, currency string) (steps []dayStep) {
	for i, totals := range r.Steps {
		var step dayStep
		for _, t := range totals.ByCurrency {
			if t.Currency == currency {
				step.Total = t
				step.hasMoney = true
			}
		}
		if r.Span == report.Day {
			step.name = totals.From.Format(region.Hours)
			if totals.From.Hour()%6 == 0 {
				step.tick = step.name
			}
		} else {
			step.name = totals.From.Format(region.Day)
			if r.Span == report.Week || i%4 == 0 {
				step.tick = strconv.Itoa(totals.From.Day())
			}
		}
		steps = append(steps, step)
	}
	return steps
}

// newDayChart draws the sold and the returned money.
func newDayChart(l *page.Language, steps []dayStep, currency string) chartView {
	scale := chartScale{steps: len(steps), most: "0"}
	for _, s := range steps {
		for _, amount := range []string{s.Sold.Amount, s.Returned.Amount} {
			if drawnSize(amount) > drawnSize(scale.most) {
				scale.most = amount
			}
		}
	}
	chart := chartView{
		Label: l.Say("day.chart", "Currency", currency),
		Most:  l.Amount(scale.most, currency),
		Legend: []chartKey{
			{Class: "orders", Label: l.Say("day.column.sold")},
			{Class: "effects", Label: l.Say("day.column.returned")},
		},
	}
	for i, s := range steps {
		var step chartStep
		if s.tick != "" {
			step.Tick = scale.tick(i, s.tick, chartTop)
		}
		if s.hasMoney {
			step.Title = s.name + ": " + l.Amount(s.Sold.Amount, currency) + " / " + l.Amount(s.Returned.Amount, currency)
			step.Bars = []chartBar{scale.leftBar(i, "orders", s.Sold.Amount), scale.rightBar(i, "effects", s.Returned.Amount)}
		}
		chart.Steps = append(chart.Steps, step)
	}
	return chart
}

// newOutcomesView is nil for a period in which no order was decided.
func newOutcomesView(l *page.Language, s *daySheet) *outcomesView {
	if len(s.States) == 0 {
		return nil
	}
	soldWord, _ := s.countWords()
	var view outcomesView
	for _, state := range views.OrderStates {
		if s.States[state] == 0 {
			continue
		}
		view.Rows = append(view.Rows, outcomeRow{
			Href:  ordersHref(s.Period) + "&state=" + url.QueryEscape(state),
			State: state,
			Count: l.Say(soldWord, "N", s.States[state]),
		})
	}
	return &view
}

func newSourcesTable(l *page.Language, s *daySheet) *totalsTable {
	table := &totalsTable{Heading: l.Say("day.column.source")}
	for _, t := range s.BySource {
		source := cmp.Or(t.Source, "/") // the filter of the orders takes a slash for no source
		target := ordersHref(s.Period) + "&source=" + url.QueryEscape(source)
		table.Rows = append(table.Rows, newTotalsRow(l, l.Source(t.Source), target, t.Total))
	}
	return table
}
