package console

import (
	"cmp"
	"net/http"
	"slices"
	"time"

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
func (c *Console) day(v *visit) error {
	now := c.opt.DB.Now().In(c.opt.Zone)
	s := daySheet{Date: v.QueryParam("date"), Now: now.UnixMilli(), StateOrder: store.OrderStates}
	period, err := report.PeriodOf(cmp.Or(v.QueryParam("span"), report.Day), s.Date, now)
	if err != nil {
		return refusal{http.StatusBadRequest, "error.filter", ""}
	}
	if err := v.view(func(tx *store.Tx) error { return s.read(tx, period) }); err != nil {
		return err
	}
	if format := v.QueryParam("format"); format != "" {
		return v.downloadReport(s.Report, format)
	}
	s.Previous = period.From.Add(-time.Second).Format(time.DateOnly)
	if period.To.Before(now) {
		s.Next = period.To.Format(time.DateOnly)
	}
	for _, t := range s.ByCurrency {
		s.Charts = append(s.Charts, newMoneyChart(s.Report, t.Currency, v.lang.region))
	}
	layout := v.lang.region.day
	title := v.lang.say("day.heading."+period.Span, "From", period.From.Format(layout), "To", period.Last().Format(layout))
	return v.show(http.StatusOK, "day", sheet{Title: title, Live: s.Next == "" || s.Behind > 0, Every: 60, Body: &s})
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
func (v *visit) downloadReport(r report.Report, format string) error {
	if r.Behind > 0 {
		return refusal{http.StatusServiceUnavailable, "day.incomplete", ""}
	}
	say := func(name string) string { return v.lang.say("day.column." + name) }
	return v.downloadSheets(r.Span+"-"+r.FirstDay(), format, r.Days(say), r.Sheets(say))
}
