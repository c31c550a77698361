package reports

import (
	"maps"
	"slices"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/report"
	"comanda/schema/book"
)

type link struct {
	Label, Href string
	IsCurrent   bool
}

type option struct {
	Value, Label string
	IsSelected   bool
}

// pager has "" for a link that would lead nowhere.
type pager struct{ PreviousHref, NextHref string }

// downloadLinks offer a table as a file.
type downloadLinks struct{ ExcelHref, CSVHref string }

// newReportTabs leads to the other reports. Those that take any period keep the one of this page.
func newReportTabs(v *page.Visit, here reportAddress) []link {
	l := v.Lang
	dated := func(label, path string) link {
		return link{Label: label, Href: here.to(path), IsCurrent: path == here.path}
	}
	plain := func(label, path string) link {
		return link{Label: label, Href: path, IsCurrent: path == here.path}
	}
	tabs := []link{dated(l.Say("reports.ask.reports"), "/reports"), plain(l.Say("nav.day"), "/day")}
	if v.Uses.Sells {
		tabs = append(tabs, plain(l.Say("orders.sales"), href("/orders", "source", book.Till)))
	}
	return append(tabs,
		dated(l.Say("reports.ask.reports_articles"), "/reports/articles"),
		dated(l.Say("reports.ask.reports_cashiers"), "/reports/cashiers"),
		plain(l.Say("reports.ask.debts"), "/reports/debts"),
		plain(l.Say("reports.ask.order"), "/articles?show=low"))
}

// periodSwitch leads to the neighbouring periods, and to longer or shorter ones.
type periodSwitch struct {
	pager
	Spans []link
}

// newDaySwitch is the switch of a page that shows a day, a week or a month.
func newDaySwitch(v *page.Visit, path string, p report.Period, now time.Time) periodSwitch {
	var s periodSwitch
	s.PreviousHref = href(path, "span", p.Span, "date", p.From.Add(-time.Second).Format(time.DateOnly))
	if p.To.Before(now) {
		s.NextHref = href(path, "span", p.Span, "date", p.To.Format(time.DateOnly))
	}
	for _, span := range []string{report.Day, report.Week, report.Month} {
		s.Spans = append(s.Spans, link{
			Label:     v.Lang.Say("reports.span." + span),
			Href:      href(path, "span", span, "date", v.QueryParam("date")),
			IsCurrent: span == p.Span,
		})
	}
	return s
}

// periodHeading names a day, a week or a month.
func periodHeading(l *page.Language, p report.Period) string {
	return l.Say("day.heading."+p.Span, "From", p.From.Format(l.Region.Day), "To", p.Last().Format(l.Region.Day))
}

// reportHead is what stands above the figures of a period's sales.
type reportHead struct {
	Tabs      []link
	Switch    periodSwitch
	DatesForm datesForm
	Heading   string // the period in words
	IsBehind  bool   // the figures are incomplete
	IsEmpty   bool
}

// datesForm asks for any first and last day.
type datesForm struct {
	Action   string
	Choices  []hiddenField // which stay when the period changes
	From, To string
}

type hiddenField struct{ Name, Value string }

func newReportHead(v *page.Visit, s *reportSheet) reportHead {
	layout := v.Lang.Region.Day
	head := reportHead{
		Tabs:      newReportTabs(v, s.address),
		Switch:    newReportSwitch(v.Lang, s),
		DatesForm: datesForm{Action: s.address.path, From: s.FirstDay(), To: s.LastDay()},
		Heading: v.Lang.Say("reports.heading."+s.Span,
			"From", s.From.Format(layout), "To", s.Last().Format(layout), "Year", s.From.Format("2006")),
		IsBehind: s.Behind,
		IsEmpty:  len(s.Sales) == 0,
	}
	for _, name := range slices.Sorted(maps.Keys(s.address.choices)) {
		head.DatesForm.Choices = append(head.DatesForm.Choices, hiddenField{Name: name, Value: s.address.choices.Get(name)})
	}
	return head
}

func newReportSwitch(l *page.Language, s *reportSheet) periodSwitch {
	var periods periodSwitch
	before := s.Query.Before()
	if before.From.Year() >= 1970 {
		periods.PreviousHref = s.address.during(before)
	}
	if s.To.Before(s.now) {
		days := int((s.To.Sub(s.From) + time.Hour) / (24 * time.Hour)) // a change of the clocks may take an hour away
		periods.NextHref = s.address.during(report.Period{Span: s.Span, From: s.To, To: s.To.AddDate(0, 0, days)})
	}
	for _, span := range []string{report.Day, report.Week, report.Month, report.Year} {
		periods.Spans = append(periods.Spans, link{
			Label:     l.Say("reports.span." + span),
			Href:      s.address.inSpan(span),
			IsCurrent: span == s.Span,
		})
	}
	return periods
}

// newPager takes the numbers of the neighbouring pages, or "".
func newPager(here reportAddress, previous, next string) pager {
	var p pager
	if previous != "" {
		p.PreviousHref = here.with("page", previous)
	}
	if next != "" {
		p.NextHref = here.with("page", next)
	}
	return p
}

// newDownloadLinks takes "" for the table of a page that has only one.
func newDownloadLinks(here reportAddress, table string) downloadLinks {
	return downloadLinks{
		ExcelHref: here.with("table", table, "format", "xlsx"),
		CSVHref:   here.with("table", table, "format", "csv"),
	}
}
