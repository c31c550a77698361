package reports

import (
	"cmp"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/report"
	"comanda/handlers/till/sales"
	"comanda/schema/till"
)

// cashiersView is the page of what the cashiers did in a period.
type cashiersView struct {
	Head       reportHead
	Filters    *cashierFilters // nil without any
	Currencies []currencyCashiers
	Exceptions exceptionsView
}

// cashierFilters has a link that removes each filter, or nil.
type cashierFilters struct{ Who, Kind *link }

type currencyCashiers struct {
	Rows  []salesRow
	Steps *cashierSteps // nil for a single day
}

// cashierSteps is what each cashier did in each day, month or year of the period.
type cashierSteps struct {
	Currency  string
	Heading   string
	Rows      []cashierStepRow
	Downloads downloadLinks
}

type cashierStepRow struct {
	Href, When, Name, Total string
	Tallies                 []tallyView
}

type exceptionsView struct {
	Kinds     []link // none unless there are several to choose from
	Entries   []till.Entry
	Kind      till.ExceptionKind // the only one that is shown, or ""
	Who       *string            // the only one whose exceptions are shown, or nil
	OlderHref string             // "" on the last page
	Downloads downloadLinks
}

func newCashiersView(v *page.Visit, s *cashiersSheet) cashiersView {
	view := cashiersView{
		Head:       newReportHead(v, &s.reportSheet),
		Filters:    newCashierFilters(v.Lang, s),
		Exceptions: newExceptionsView(v.Lang, s),
	}
	for _, sold := range s.Sales {
		c := s.in(v.Lang, sold.Currency)
		cashiers := currencyCashiers{Rows: c.cashierRows(sold.Cashiers)}
		if len(sold.CashierDays) > 0 && s.Span != report.Day {
			cashiers.Steps = c.cashierSteps(sold.CashierDays)
		}
		view.Currencies = append(view.Currencies, cashiers)
	}
	return view
}

func newCashierFilters(l *page.Language, s *cashiersSheet) *cashierFilters {
	if s.Who == nil && s.Kind == "" {
		return nil
	}
	var filters cashierFilters
	if s.Who != nil {
		filters.Who = &link{Label: cmp.Or(*s.Who, l.Say("reports.no_login")), Href: s.address.with("who", "")}
	}
	if s.Kind != "" {
		filters.Kind = &link{Label: l.Say("reports.column." + string(s.Kind)), Href: s.address.with("kind", "")}
	}
	return &filters
}

func (c inCurrency) cashierSteps(days []sales.CashierDay) *cashierSteps {
	steps := &cashierSteps{
		Currency:  c.currency,
		Heading:   c.Lang.Say("reports.by." + c.sheet.Step()),
		Downloads: newDownloadLinks(c.sheet.address, sales.TableCashierDays),
	}
	for _, d := range days {
		steps.Rows = append(steps.Rows, cashierStepRow{
			Href:    c.sheet.address.during(report.Period{Span: c.sheet.Step(), From: d.From}, "who", ":"+d.Who),
			When:    c.stepName(d.From),
			Name:    c.Seller(d.Seller),
			Total:   c.money(d.Total),
			Tallies: c.tallies(d.Exceptions),
		})
	}
	return steps
}

func newExceptionsView(l *page.Language, s *cashiersSheet) exceptionsView {
	view := exceptionsView{Entries: s.Entries, Kind: s.Kind, Who: s.Who, Downloads: newDownloadLinks(s.address, sales.TableExceptions)}
	if s.Older != "" {
		view.OlderHref = s.address.with("before", s.Older)
	}
	kinds := s.kinds()
	if len(kinds) < 2 {
		return view
	}
	for _, kind := range kinds {
		view.Kinds = append(view.Kinds, link{
			Label:     l.Say("reports.column." + string(kind)),
			Href:      s.address.with("kind", string(kind)),
			IsCurrent: kind == s.Kind,
		})
	}
	return view
}
