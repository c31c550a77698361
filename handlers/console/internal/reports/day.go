package reports

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/report"
	"comanda/schema/book"
	"comanda/store"
)

// daySheet is the report of a day, a week or a month.
type daySheet struct {
	report.Report
	Date           string // the day that stays when another span is chosen
	Previous, Next string // dates of the neighbouring periods; Next is "" for the future
	Now            int64
	Charts         []moneyChart // of ByCurrency
	StateOrder     []string
	Earlier        []store.Total // with open refunds from before the period
	Held           int64
}

// HasSales reports whether the period has money of the till.
func (s *daySheet) HasSales() bool {
	return slices.ContainsFunc(s.BySource, func(t store.SourceTotal) bool { return t.Source == book.Till })
}

// HasOrders reports whether the period has money of a web shop or a program.
func (s *daySheet) HasOrders() bool {
	return slices.ContainsFunc(s.BySource, func(t store.SourceTotal) bool { return t.Source != book.Till })
}

// day is GET /day?span=week&date=2026-11-30, with format=csv or xlsx as a download.
func (c *Pages) day(v *page.Visit) error {
	now := c.DB.Now().In(c.Zone)
	s := daySheet{Date: v.QueryParam("date"), Now: now.UnixMilli(), StateOrder: store.OrderStates}
	period, err := report.PeriodOf(cmp.Or(v.QueryParam("span"), report.Day), s.Date, now)
	if err != nil {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	if err := v.View(func(tx *store.Tx) error { return s.read(tx, period) }); err != nil {
		return err
	}
	if format := v.QueryParam("format"); format != "" {
		return downloadReport(v, s.Report, format)
	}
	s.Previous = period.From.Add(-time.Second).Format(time.DateOnly)
	if period.To.Before(now) {
		s.Next = period.To.Format(time.DateOnly)
	}
	for _, t := range s.ByCurrency {
		s.Charts = append(s.Charts, newMoneyChart(s.Report, t.Currency, v.Lang.Region))
	}
	layout := v.Lang.Region.Day
	title := v.Lang.Say("day.heading."+period.Span, "From", period.From.Format(layout), "To", period.Last().Format(layout))
	return v.Show(http.StatusOK, "day", page.Sheet{Title: title, Live: s.Next == "" || s.Behind > 0, Every: 60, Body: &s})
}

func (s *daySheet) read(tx *store.Tx, period report.Period) (err error) {
	if s.Report, err = report.Read(tx, period); err != nil {
		return err
	}
	earlier, err := tx.Totals(0, period.From.UnixMilli())
	if err != nil {
		return err
	}
	for _, t := range earlier.ByCurrency {
		if t.Waiting.N+t.Failed.N > 0 {
			s.Earlier = append(s.Earlier, t)
		}
	}
	causes, err := tx.HeldCauses()
	for _, cause := range causes {
		s.Held += cause.N
	}
	return err
}

// downloadReport refuses an incomplete report, since a file would carry no warning.
func downloadReport(v *page.Visit, r report.Report, format string) error {
	if r.Behind > 0 {
		return page.Refusal{Status: http.StatusServiceUnavailable, Word: "day.incomplete"}
	}
	say := func(name string) string { return v.Lang.Say("day.column." + name) }
	return downloadSheets(v, r.Span+"-"+r.FirstDay(), format, r.Days(say), r.Sheets(say))
}
