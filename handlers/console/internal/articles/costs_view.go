package articles

import (
	"slices"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/stock"
)

const costsOnAPage = 5

// costsView is the history of an article's costs.
type costsView struct {
	Heading   string
	Rows      []costRow
	OlderHref string
}

type costRow struct {
	Href         string // of the form that corrects it; "" for a viewer
	Source, Cost string
	IsPresent    bool
	At           int64 // 0 if it is not known
	Who          string
	Corrections  []correctionRow
}

type correctionRow struct {
	Text    string
	At      int64
	Remarks []string // its person and its reason
}

func viewCosts(v *page.Visit, r articleRecord) *costsView {
	if len(r.costs) == 0 || !access.VisitorOf(v.Context).SeesCosts() {
		return nil
	}
	l := v.Lang
	view := &costsView{Heading: l.Say("costs.title")}
	if isTaxed(*r.article) && r.shop.CostsWithTax {
		view.Heading += ", " + l.Say("receive.with_tax")
	} else if isTaxed(*r.article) {
		view.Heading += ", " + l.Say("receive.without_tax")
	}
	if r.olderCosts != 0 {
		view.OlderHref = href("/article", "sku", r.article.SKU, "costs", r.olderCosts) + "#costs"
	}
	for _, c := range r.costs {
		row := costRow{Source: costSource(l, c), Cost: shownCost(l, r.shop, c, c.Cost), IsPresent: c.IsPresent, At: c.At, Who: l.Who(c.Who)}
		if v.MayOperate() {
			row.Href = correctionHref(r.article.SKU, till.OfCost, c.Seq)
		}
		for _, k := range c.Corrections {
			row.Corrections = append(row.Corrections, correctionRow{
				Text:    l.Say("costs.corrected", "Was", shownCost(l, r.shop, c, k.Was), "Is", shownCost(l, r.shop, c, k.Is)),
				At:      k.At,
				Remarks: slices.DeleteFunc([]string{k.Who, k.Reason}, func(text string) bool { return text == "" }),
			})
		}
		view.Rows = append(view.Rows, row)
	}
	return view
}

func costSource(l *page.Language, c stock.ArticleCost) string {
	if c.Source == "" {
		return l.Say("article.cost")
	}
	return l.Say("costs.source." + string(c.Source))
}

// shownCost writes a figure without tax as the shop types it, with the tax rates of a cost's time.
func shownCost(l *page.Language, shop till.Shop, of stock.ArticleCost, net money.Amount) string {
	a := of.Article
	a.Cost = &net
	return l.Amount(string(shop.TypedCost(a)), string(a.Currency))
}

// signed writes a change with its sign.
func signed(l *page.Language, change money.Amount, unit till.Unit) string {
	if change.Sign() > 0 {
		return "+" + l.Shelf(change, unit)
	}
	return l.Shelf(change, unit)
}
