package articles

import (
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
)

var taxWording = bulkWording{
	title:     "articles_tax.title",
	stale:     "tax.stale",
	preview:   "import.show",
	unchanged: "tax.unchanged",
	save:      "import.apply",
}

type taxFields struct {
	Rate     string
	Question *costsQuestion
}

func (s *taxForm) view(l *page.Language) (string, bulkView) {
	fields := taxFields{Rate: s.Rate}
	if s.AsksWay {
		fields.Question = askCosts(s.Way)
	}
	view := s.pageView(l, "/articles/tax", taxWording)
	view.Fields = fields
	if s.lacksAnswer() {
		view.Reminder = l.Say("tax.costs_first")
	}
	switch {
	case !s.isComplete():
	case len(s.Changes) == 0:
		view.ChangesNothing = true
	default:
		view.Preview = s.preview(l)
	}
	return "articles_tax", view
}

func (s *taxForm) preview(l *page.Language) *bulkPreview {
	asked := hiddenIfSet("rate", s.Rate, "costs", s.Way)
	preview := s.previewView(l, taxWording, asked, func(c bulkChange) any { return taxDifferences(l, c) })
	preview.Heading = l.Say("tax.preview", "N", len(s.Changes), "Rate", l.Shelf(s.Changes[0].now.TaxRate, ""))
	keeps := l.Say("tax.keeps_net")
	if s.Shop.CostsWithTax {
		keeps = l.Say("tax.keeps_paid")
	}
	preview.Notes = slices.Insert(preview.Notes, 0, keeps)
	return preview
}

// taxDifferences are the rate, and that one of the two costs which changes with it.
func taxDifferences(l *page.Language, c bulkChange) (all []difference) {
	add := func(label, before, after string) {
		if before != after {
			all = append(all, difference{label, before, after})
		}
	}
	withTax, withoutTax := till.Shop{CostsWithTax: true}, till.Shop{}
	add(fieldLabel(l, till.FieldTaxRate), l.Shelf(c.was.TaxRate, ""), l.Shelf(c.now.TaxRate, ""))
	add(l.Say("article.field.cost_with_tax"), typedCost(l, withTax, c.was), typedCost(l, withTax, c.now))
	add(fieldLabel(l, till.FieldCost), typedCost(l, withoutTax, c.was), typedCost(l, withoutTax, c.now))
	return all
}
