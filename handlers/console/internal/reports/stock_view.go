package reports

import (
	"cmp"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/sales"
	"comanda/schema/money"
)

// stockView is the page of the stock's value.
type stockView struct {
	Tabs       []link
	Now        int64
	EmptyText  string // in place of Currencies
	Currencies []stockValueView
	Gaps       []stockGap
	Downloads  downloadLinks
}

type stockValueView struct {
	AtCost, AtPrice string
	Articles        int
	Remarks         []string // on what the sums leave out
	Departments     []salesRow
}

// stockGap lists some of the articles that a sum leaves out.
type stockGap struct {
	Heading string
	Rows    []salesRow
	More    int
}

func newStockView(v *page.Visit, s stockSheet) stockView {
	l := v.Lang
	here := reportAddress{path: stockPath}
	view := stockView{Tabs: newReportTabs(v, here), Now: v.Site.DB.Now().UnixMilli(), Downloads: newDownloadLinks(here, ""), EmptyText: l.Say("value.none")}
	if !s.keepsStock {
		view.EmptyText = l.Say("articles.warehouse")
	}
	var withoutCost, belowZero int
	for _, value := range s.Values {
		view.Currencies = append(view.Currencies, newStockValueView(l, value))
		withoutCost += value.WithoutCost
		belowZero += value.BelowZero
	}
	if withoutCost > 0 {
		view.Gaps = append(view.Gaps, s.gap(l, "reports.column.without_cost", s.WithoutCost, withoutCost))
	}
	if belowZero > 0 {
		view.Gaps = append(view.Gaps, s.gap(l, "reports.column.below_zero", s.BelowZero, belowZero))
	}
	return view
}

func newStockValueView(l *page.Language, value sales.StockValue) stockValueView {
	amount := func(a *money.Amount) string {
		if a == nil {
			return "–"
		}
		return l.Amount(a.String(), value.Currency)
	}
	view := stockValueView{AtCost: amount(value.AtCost), AtPrice: amount(value.AtPrice), Articles: value.Articles, Remarks: leftOut(l, value.Held)}
	for _, d := range value.Departments {
		row := salesRow{
			Href:    href("/articles", "department", d.Name),
			Name:    cmp.Or(d.Name, l.Say("reports.no_department")),
			Total:   amount(d.AtCost),
			Detail:  l.Say("value.articles", "N", d.Articles),
			Remarks: []remark{{Text: l.Say("value.at_prices_of", "Sum", amount(d.AtPrice))}},
		}
		if d.AtCost != nil {
			row.Share = shareWidth(*d.AtCost, *cmp.Or(value.Departments[0].AtCost, d.AtCost))
		}
		for _, text := range leftOut(l, d.Held) {
			row.Remarks = append(row.Remarks, remark{Text: text})
		}
		view.Departments = append(view.Departments, row)
	}
	return view
}

// leftOut words the articles that are not in a sum.
func leftOut(l *page.Language, h sales.Held) (all []string) {
	add := func(word string, n int) {
		if n > 0 {
			all = append(all, l.Say(word, "N", n))
		}
	}
	add("value.n_without_cost", h.WithoutCost)
	add("value.n_without_price", h.WithoutPrice)
	add("value.n_below_zero", h.BelowZero)
	add("value.n_archived", h.Archived)
	return all
}

// gap names the articles with some codes, of so many in all.
func (s stockSheet) gap(l *page.Language, heading string, skus []string, all int) stockGap {
	gap := stockGap{Heading: l.Say(heading), More: all - len(skus)}
	for _, sku := range skus {
		a := s.named[sku]
		gap.Rows = append(gap.Rows, salesRow{Href: page.ArticlePath(sku), Name: a.Name, Total: l.Shelf(*a.Stock, a.Unit), Detail: page.Visible(sku)})
	}
	return gap
}
