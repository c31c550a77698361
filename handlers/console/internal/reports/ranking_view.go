package reports

import (
	"cmp"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/sales"
)

// rankingView is a page of all articles by their sales.
type rankingView struct {
	Head       reportHead
	Measures   []link
	Reverse    link  // to the other end of the ranking
	Department *link // removes the filter; nil without one
	IsByProfit bool
	Currencies []currencyRanking
	Pager      pager
	Downloads  downloadLinks
}

type currencyRanking struct {
	Rows      []salesRow
	FreeLines string // what was sold without an article, or ""
}

func newRankingView(v *page.Visit, s *rankingSheet) rankingView {
	l := v.Lang
	view := rankingView{
		Head:       newReportHead(v, &s.reportSheet),
		Reverse:    link{Label: l.Say("reports.worst_first"), Href: s.address.with("order", "worst")},
		IsByProfit: s.By == sales.ByProfit,
		Pager:      newPager(s.address, s.Newer, s.Older),
		Downloads:  newDownloadLinks(s.address, sales.TableArticles),
	}
	for _, by := range s.measures() {
		view.Measures = append(view.Measures, link{Label: l.Say("reports.rank." + by), Href: s.address.with("by", by), IsCurrent: by == s.By})
	}
	if s.WorstFirst {
		view.Reverse = link{Label: l.Say("reports.best_first"), Href: s.address.with("order", "")}
	}
	if s.Department != nil {
		view.Department = &link{Label: cmp.Or(*s.Department, l.Say("reports.no_department")), Href: s.address.with("department", "")}
	}
	for _, sold := range s.Sales {
		c := s.in(l, sold.Currency)
		ranking := currencyRanking{Rows: c.articleRows(sold.Articles)}
		if !sold.FreeLines.IsZero() {
			ranking.FreeLines = c.money(sold.FreeLines)
		}
		view.Currencies = append(view.Currencies, ranking)
	}
	return view
}
