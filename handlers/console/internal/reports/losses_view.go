package reports

import (
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/sales"
)

// lossFigures are the losses of a period in one currency.
type lossFigures struct {
	Sums        []lossSumView
	ProfitAfter string // "" if it can't be told
	IsLoss      bool
}

// lossSumView is the sum of one kind, and leads to its movements.
type lossSumView struct {
	Label, Href string
	IsCurrent   bool
	Cost        string
	Count       int
	WithoutCost int
}

func newLossFigures(l *page.Language, s *reportSheet, losses sales.Losses) *lossFigures {
	figures := &lossFigures{}
	for _, kind := range sales.LossKinds() {
		sum := losses.Of(kind)
		view := lossSumView{
			Label:       l.Say("reports.column." + string(kind)),
			Href:        s.address.to(lossesPath, "kind", string(kind)),
			IsCurrent:   s.address.choices.Get("kind") == string(kind),
			Cost:        "–",
			Count:       sum.Count,
			WithoutCost: sum.WithoutCost,
		}
		if sum.Cost != nil {
			view.Cost = l.Amount(sum.Cost.String(), losses.Currency)
		}
		figures.Sums = append(figures.Sums, view)
	}
	if losses.ProfitAfter != nil {
		figures.ProfitAfter = l.Amount(losses.ProfitAfter.String(), losses.Currency)
		figures.IsLoss = losses.ProfitAfter.Sign() < 0
	}
	return figures
}

// addLosses sets each currency's losses beside its profit. Those of a currency without sales stand by themselves.
func (view *overviewView) addLosses(l *page.Language, s *reportSheet) {
	for _, losses := range s.Losses {
		figures := newLossFigures(l, s, losses)
		i := slices.IndexFunc(view.Currencies, func(c currencyOverview) bool { return c.Currency == losses.Currency })
		if i < 0 {
			view.LossesAlone = append(view.LossesAlone, figures)
		} else {
			view.Currencies[i].Losses = figures
		}
	}
	if s.Costs {
		view.StockLinks = []link{
			{Label: l.Say("reports_losses.title"), Href: s.address.to(lossesPath)},
			{Label: l.Say("reports_stock.title"), Href: stockPath},
		}
	}
}

// lossesView is the page of the losses of a period.
type lossesView struct {
	Head       reportHead
	Currencies []*lossFigures
	Filter     *link // removes the chosen kind
	Rows       []lossRow
	Pager      pager
	Downloads  downloadLinks
}

type lossRow struct {
	Href, Name string
	Cost       string
	Goods      string // its kind and quantity
	At         int64
	Remarks    []string // its person and its note
}

func newLossesView(v *page.Visit, s *lossesSheet) lossesView {
	l := v.Lang
	view := lossesView{Head: newReportHead(v, &s.reportSheet), Pager: newPager(s.address, s.Newer, s.Older), Downloads: newDownloadLinks(s.address, "")}
	view.Head.IsEmpty = false // that is about sales
	if s.Kind != "" {
		view.Filter = &link{Label: l.Say("reports.column." + string(s.Kind)), Href: s.address.with("kind", "")}
	}
	for _, losses := range s.Losses {
		view.Currencies = append(view.Currencies, newLossFigures(l, &s.reportSheet, losses))
	}
	for _, loss := range s.Shown {
		row := lossRow{
			Href:    page.ArticlePath(loss.SKU) + "#moves",
			Name:    loss.Name,
			Cost:    l.Say("value.no_cost"),
			Goods:   l.Say("reports.column."+string(loss.Kind)) + ": " + l.Shelf(loss.Quantity, loss.Unit),
			At:      loss.At.UnixMilli(),
			Remarks: slices.DeleteFunc([]string{l.Who(loss.Who), loss.Note}, func(text string) bool { return text == "" }),
		}
		if loss.Cost != nil {
			row.Cost = l.Amount(loss.Cost.String(), loss.Currency)
			row.Goods += " × " + l.Amount(loss.UnitCost.String(), loss.Currency)
		}
		view.Rows = append(view.Rows, row)
	}
	return view
}
