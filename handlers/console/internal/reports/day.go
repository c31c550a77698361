package reports

import (
	"cmp"
	"net/http"
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/report"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// daySheet is the report of a day, a week or a month.
type daySheet struct {
	report.Report
	Earlier []views.Total // with open refunds from before the period
	Held    int64
}

// hasSales reports whether the period has money of the till.
func (s *daySheet) hasSales() bool {
	return slices.ContainsFunc(s.BySource, func(t views.SourceTotal) bool { return t.Source == book.Till })
}

// hasOrders reports whether the period has money of a web shop or a program.
func (s *daySheet) hasOrders() bool {
	return slices.ContainsFunc(s.BySource, func(t views.SourceTotal) bool { return t.Source != book.Till })
}

// day is GET /day?span=week&date=2026-11-30, with format=csv or xlsx as a download.
func (c *Pages) day(v *page.Visit) error {
	now := c.DB.Now().In(c.Zone)
	var s daySheet
	period, err := report.PeriodOf(cmp.Or(v.QueryParam("span"), report.Day), v.QueryParam("date"), now)
	if err != nil {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	if err := v.View(func(tx *outbox.Tx) error { return s.read(tx, period) }); err != nil {
		return err
	}
	if format := v.QueryParam("format"); format != "" {
		return downloadReport(v, s.Report, format)
	}
	hasEnded := period.To.Before(now)
	title := periodHeading(v.Lang, period)
	return v.Show(http.StatusOK, "day", page.Sheet{Title: title, Live: !hasEnded || s.Behind > 0, Every: 60, Body: newDayView(v, &s, now)})
}

func (s *daySheet) read(tx *outbox.Tx, period report.Period) (err error) {
	if s.Report, err = report.Read(tx, period); err != nil {
		return err
	}
	earlier, err := views.In(tx).Totals(0, period.From.UnixMilli())
	if err != nil {
		return err
	}
	for _, t := range earlier.ByCurrency {
		if t.Waiting.N+t.Failed.N > 0 {
			s.Earlier = append(s.Earlier, t)
		}
	}
	causes, err := shop.In(tx).HeldCauses()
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
