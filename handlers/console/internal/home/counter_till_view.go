package home

import (
	"strings"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/sales"
	"comanda/schema/money"
)

// closingsShown is how many closings the card of the drawers lists.
const closingsShown = 3

// tillView is a counter's figures of today, and its cards.
type tillView struct {
	OffersTill  bool
	IsBehind    bool        // the sums are catching up
	Sales       []salesView // by currency
	HasWebSales bool        // Sales may include what was sold online
	Drawers     *drawersView
	Debts       debtsView
	Low         *lowView // nil if the shop keeps no stock
	Best        []bestRow
	GivenAway   []givenAwayRow
}

// salesView is today's sales in one currency.
type salesView struct {
	Total   string
	Note    string // how many, and the returns
	WeekAgo weekAgoView
	Profit  *profitView // nil for a visitor who may not see costs
}

type profitView struct {
	Sum     string // "" if nothing that was sold has a cost
	Note    string
	WeekAgo *weekAgoView // nil without a profit on that day
}

// weekAgoView is a figure of the same weekday of last week.
type weekAgoView struct {
	Text   string
	Change string // since then; "" if it can't be told
}

// drawersView is nil without an open drawer or a recent closing.
type drawersView struct {
	Open     []drawerRow
	Closings []closingRow
}

type drawerRow struct {
	Name, Cash string
	OpenedAt   int64
}

type closingRow struct {
	Name, Href string
	Counted    string
	AtFirst    string // the count before its correction, or ""
	Difference money.Amount
	Currency   string
	At         int64
}

type debtsView struct {
	Sums    []string // a sentence for each currency
	HasMore bool     // than were added up
	Debtors []debtorRow
}

type debtorRow struct{ Name, Href, Owes string }

type lowView struct {
	Text    string // "" if no article is low
	HasMore bool   // than were counted, so there are no Rows
	Rows    []lowRow
}

type lowRow struct {
	Name, Href string
	Stock      string // "" if it has run out
}

type bestRow struct{ Quantity, Name, Href, Total string }

// givenAwayRow is one cashier's exceptions of one kind.
type givenAwayRow struct {
	Seller, Kind, Href, Sum string
	Count                   int64
	Shared                  string // "" unless others answer for it too
}

func newTillView(v *page.Visit, s *CounterSheet) *tillView {
	p := s.Till
	view := &tillView{
		OffersTill:  access.VisitorOf(v.Context).MaySell(),
		IsBehind:    p.Behind,
		HasWebSales: len(p.Sales) > 0 && s.Orders != nil,
		Drawers:     newDrawersView(p),
		Debts:       newDebtsView(p),
		Low:         newLowView(p),
	}
	for _, day := range p.Sales {
		view.Sales = append(view.Sales, newSalesView(p, day))
		view.Best = append(view.Best, bestRows(p.Lang, day)...)
		view.GivenAway = append(view.GivenAway, givenAwayRows(p, day)...)
	}
	return view
}

func newSalesView(p *TillPart, day sales.Today) salesView {
	l := p.Lang
	var count int64
	if day.Count != nil {
		count = *day.Count
	}
	view := salesView{
		Total:   l.Amount(day.Total.String(), day.Currency),
		Note:    l.Say("reports.count", "N", count),
		WeekAgo: newWeekAgoView(p, &day.Total, day.WeekAgo.Total, day.Currency),
	}
	if returns := p.ReturnsOf(day.GivenAway); returns.Sign() != 0 {
		view.Note += " · " + l.Say("reports.less_returns", "Sum", l.Amount(returns.String(), day.Currency))
	}
	seesCosts := day.WithoutCost != nil
	if seesCosts {
		view.Profit = newProfitView(p, day)
	}
	return view
}

func newProfitView(p *TillPart, day sales.Today) *profitView {
	l := p.Lang
	view := &profitView{}
	if day.WeekAgo.Profit != nil {
		view.WeekAgo = new(newWeekAgoView(p, day.Profit, *day.WeekAgo.Profit, day.Currency))
	}
	if day.Profit == nil {
		if day.Total.Sign() != 0 {
			view.Note = l.Say("home.no_costs")
		}
		return view
	}
	view.Sum = l.Amount(day.Profit.String(), day.Currency)
	if margin := p.Percent(day.Margin()); margin != "" {
		view.Note = l.Say("reports.margin", "Percent", margin)
	}
	if day.WithoutCost.Sign() != 0 {
		view.Note += " · " + l.Say("reports.without_cost_of", "Sum", l.Amount(day.WithoutCost.String(), day.Currency))
	}
	return view
}

// newWeekAgoView compares last week's figure with today's, which may be nil.
func newWeekAgoView(p *TillPart, today *money.Amount, weekAgo money.Amount, code string) weekAgoView {
	view := weekAgoView{Text: p.Lang.Say(p.WeekAgo, "Sum", p.Lang.Amount(weekAgo.String(), code))}
	if today != nil {
		view.Change = p.Change(*today, weekAgo)
	}
	return view
}

func newDrawersView(p *TillPart) *drawersView {
	if len(p.Drawers) == 0 && len(p.Closings) == 0 {
		return nil
	}
	l := p.Lang
	view := &drawersView{}
	for _, d := range p.Drawers {
		view.Open = append(view.Open, drawerRow{
			Name:     l.Say("home.till", "Name", bareTillName(l, d.Till)),
			Cash:     l.Amount(d.Cash().String(), string(d.Currency)),
			OpenedAt: d.OpenedAt,
		})
	}
	for _, booked := range p.Closings[:min(len(p.Closings), closingsShown)] {
		e := booked.Current()
		row := closingRow{
			Name:       l.Say("home.till", "Name", bareTillName(l, e.Till)),
			Href:       page.PaperPath(e.Number),
			Counted:    l.Amount(e.Closing.Counted.String(), string(e.Currency)),
			Difference: e.Closing.Difference,
			Currency:   string(e.Currency),
			At:         e.At,
		}
		if !booked.Total.Equal(e.Total) {
			row.AtFirst = l.Say("corrected.at_first", "Sum", l.Amount(booked.Total.String(), string(e.Currency)))
		}
		view.Closings = append(view.Closings, row)
	}
	return view
}

// bareTillName is for a text that has the word "till" before the name, since many shops call theirs "till 2".
func bareTillName(l *page.Language, name string) string {
	word := strings.ToLower(l.Say("reports.column.till"))
	return page.Visible(strings.TrimPrefix(name, word+" "))
}

func newDebtsView(p *TillPart) debtsView {
	l := p.Lang
	view := debtsView{HasMore: p.MoreDebts}
	for _, sum := range p.Debts {
		text := l.Say("home.n_owe", "N", sum.Customers, "Sum", l.Amount(sum.Owed.String(), sum.Currency))
		if p.MoreDebts {
			text = "≥ " + text
		}
		view.Sums = append(view.Sums, text)
	}
	for _, d := range p.Debtors {
		row := debtorRow{Name: d.Name, Href: page.CustomerPath(d.CustomerID), Owes: l.Amount(d.Owes.String(), d.Currency)}
		view.Debtors = append(view.Debtors, row)
	}
	return view
}

func newLowView(p *TillPart) *lowView {
	if !p.KeepsStock {
		return nil
	}
	view := &lowView{HasMore: p.MoreLow}
	if p.LowCount > 0 {
		view.Text = p.lowText()
	}
	for _, a := range p.Low {
		row := lowRow{Name: a.Name, Href: page.ArticlePath(a.SKU)}
		if a.Stock.Sign() > 0 {
			row.Stock = p.Lang.Shelf(*a.Stock, a.Unit)
		}
		view.Rows = append(view.Rows, row)
	}
	return view
}

func bestRows(l *page.Language, day sales.Today) (rows []bestRow) {
	for _, a := range day.Best {
		rows = append(rows, bestRow{
			Quantity: l.Shelf(*a.Quantity, a.Unit),
			Name:     a.Name,
			Href:     page.ArticlePath(a.SKU),
			Total:    l.Amount(a.Total.String(), day.Currency),
		})
	}
	return rows
}

func givenAwayRows(p *TillPart, day sales.Today) (rows []givenAwayRow) {
	for _, cashier := range day.GivenAway {
		for _, tally := range cashier.Exceptions {
			rows = append(rows, givenAwayRow{
				Seller: p.Seller(cashier.Seller),
				Kind:   p.Lang.Say("reports.column." + string(tally.Kind)),
				Href:   "/reports/cashiers?" + string(page.QueryWith("who", ":"+cashier.Who, "kind", tally.Kind)),
				Sum:    p.TallySum(tally, day.Currency),
				Count:  tally.Count,
				Shared: p.TallyShared(tally, day.Currency),
			})
		}
	}
	return rows
}
