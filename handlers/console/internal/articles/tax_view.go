package articles

import (
	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
)

// taxView is the page that gives a selection a tax rate.
type taxView struct {
	BackHref  string
	IsStale   bool
	Problem   string
	Selection selectionView
	Hidden    []hiddenField

	Rate        string
	Question    *costsQuestion
	LacksAnswer bool

	Preview        *taxPreview
	ChangesNothing bool
}

type taxPreview struct {
	Count     int
	Rate      string
	Keeps     string // what stays as it is
	Unchanged int
	CutAfter  int // 0 if Rows are all
	BelowCost int
	Rows      []taxRow
	Hidden    []hiddenField
}

type taxRow struct {
	Name        string
	Differences []difference
	Margin      *marginView
}

func (s taxForm) view(l *page.Language) taxView {
	view := taxView{
		BackHref:    s.Path(s.After),
		IsStale:     s.Stale,
		Problem:     s.Problem,
		Selection:   s.describe(l, s.Selected),
		Hidden:      s.hidden(),
		Rate:        s.Rate,
		LacksAnswer: s.lacksAnswer(),
	}
	if s.AsksWay {
		view.Question = askCosts(s.Way)
	}
	switch {
	case s.Rate == "" || s.Problem != "" || s.lacksAnswer():
	case len(s.Changes) == 0:
		view.ChangesNothing = true
	default:
		view.Preview = s.preview(l)
	}
	return view
}

func (s taxForm) preview(l *page.Language) *taxPreview {
	preview := &taxPreview{
		Count:     len(s.Changes),
		Rate:      l.Shelf(s.Changes[0].now.TaxRate, ""),
		Keeps:     l.Say("tax.keeps_net"),
		Unchanged: s.Selected - len(s.Changes),
		Hidden:    append(s.hidden(), hiddenIfSet("rate", s.Rate, "costs", s.Way, "digest", s.digest())...),
	}
	if s.Shop.CostsWithTax {
		preview.Keeps = l.Say("tax.keeps_paid")
	}
	if len(s.Changes) > changesShown {
		preview.CutAfter = changesShown
	}
	isBelowCost := func(c taxChange) bool { return c.now.SellsAtLoss() }
	for _, c := range s.Changes {
		if isBelowCost(c) {
			preview.BelowCost++
		}
	}
	for _, c := range firstShown(s.Changes, isBelowCost) {
		preview.Rows = append(preview.Rows, c.view(l))
	}
	return preview
}

// view has the rate, and that one of the two costs which changes with it.
func (c taxChange) view(l *page.Language) taxRow {
	row := taxRow{Name: c.now.Name, Margin: marginOf(l, c.now.Margin())}
	add := func(label, before, after string) {
		if before != after {
			row.Differences = append(row.Differences, difference{label, before, after})
		}
	}
	withTax, withoutTax := till.Shop{CostsWithTax: true}, till.Shop{}
	add(fieldLabel(l, till.FieldTaxRate), l.Shelf(c.was.TaxRate, ""), l.Shelf(c.now.TaxRate, ""))
	add(l.Say("article.field.cost_with_tax"), typedCost(l, withTax, c.was), typedCost(l, withTax, c.now))
	add(fieldLabel(l, till.FieldCost), typedCost(l, withoutTax, c.was), typedCost(l, withoutTax, c.now))
	return row
}
