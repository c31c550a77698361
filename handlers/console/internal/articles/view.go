package articles

import (
	"comanda/handlers/console/internal/page"
	"comanda/schema/money"
	"comanda/schema/till"
)

// The parts that the views of several pages share. Their templates are in articles_parts.html.

type link struct {
	Label, Href string
	IsCurrent   bool
}

type option struct {
	Value, Label string
	IsSelected   bool
}

// hiddenField carries a value from a page to its form's handler.
type hiddenField struct{ Name, Value string }

// hiddenIfSet takes pairs of name and value, and leaves out the empty ones.
func hiddenIfSet(pairs ...string) (fields []hiddenField) {
	for i := 0; i+1 < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			fields = append(fields, hiddenField{pairs[i], pairs[i+1]})
		}
	}
	return fields
}

// href is an address with a query of pairs of name and value. Empty values are left out.
func href(path string, pairs ...any) string { return path + "?" + string(page.QueryWith(pairs...)) }

// articleName names an article, and leads to its page.
type articleName struct{ Name, SKU, Department, Href string }

func nameOf(a till.Article) articleName {
	return articleName{Name: a.Name, SKU: a.SKU, Department: a.Department, Href: page.ArticlePath(a.SKU)}
}

type marginView struct {
	Percent string
	IsLoss  bool
}

// marginOf is nil for an article that has none.
func marginOf(l *page.Language, margin *money.Amount) *marginView {
	if margin == nil {
		return nil
	}
	return &marginView{Percent: l.Shelf(*margin, ""), IsLoss: margin.Sign() < 0}
}

// costsQuestion asks whether costs are typed with tax. Neither is true before the first answer.
type costsQuestion struct{ IsWith, IsWithout bool }

func askCosts(way string) *costsQuestion {
	return &costsQuestion{IsWith: way == costsWithTax, IsWithout: way == costsWithoutTax}
}

// costLabel names the cost as a shop reads it.
func costLabel(l *page.Language, withTax bool) string {
	if withTax {
		return l.Say("article.cost_with_tax")
	}
	return l.Say("article.cost_without_tax")
}

// quantity is "" for none.
func quantity(l *page.Language, n *money.Amount, unit till.Unit) string {
	if n == nil {
		return ""
	}
	return l.Shelf(*n, unit)
}

// perUnit follows a price.
func perUnit(unit till.Unit) string {
	if unit == till.Kilo {
		return "/kg"
	}
	return ""
}

func isTaxed(a till.Article) bool { return !a.TaxRate.IsZero() || !a.FirstTaxRate.IsZero() }

// stockActs lead to the pages of a delivery, a count and a loss. With a code they begin at that article.
func stockActs(l *page.Language, sku string) (acts []link) {
	for _, kind := range []till.MoveKind{till.Received, till.Counted, till.Lost} {
		acts = append(acts, link{Label: l.Say("stock.do." + string(kind)), Href: href(StockPath, "kind", kind, "sku", sku)})
	}
	return acts
}

// fieldLabel names a field of an article, or another value that an import sets, within a sentence.
func fieldLabel(l *page.Language, name string) string { return l.Say("article.field." + name) }

// valueText words the text of a field for a person.
func valueText(l *page.Language, kind till.FieldKind, text string) string {
	switch {
	case text == "":
		return "–"
	case kind == till.NumberField:
		return l.Decimal(text)
	case kind == till.FlagField && text == "true":
		return l.Say("article.yes")
	case kind == till.FlagField:
		return l.Say("article.no")
	}
	return text
}
