package orders

import (
	"encoding/json"

	"comanda/handlers/console/internal/page"
	"comanda/store/shop"
	"comanda/store/views"
)

// orderedLine is a line on an order's page.
type orderedLine struct {
	shop.SoldLine
	Back           string // the quantity that has come back
	Added, Removed string // by the shop since the decision, or ""
}

// readLines takes those of a sale's receipt, or else the order's articles with the names and prices that it keeps.
func (p *orderForPeople) readLines(story views.Story) {
	if p.Sale != nil {
		left := p.Sale.Left(story.Till[1:])
		for i, l := range p.Sale.Lines {
			sold := shop.SoldLine{Name: l.Name, Price: l.Price.String(), Total: l.Total.String()}
			sold.SKU, sold.Quantity = l.SKU, json.Number(l.Quantity.String())
			p.Lines = append(p.Lines, orderedLine{SoldLine: sold, Back: l.Quantity.Sub(left[i]).Short().String()})
		}
		return
	}
	sold := newestLines(p.Back)
	p.Prices = page.SumPrices(sold, story.Sale, p.Money.Worth().String())
	for i, a := range p.Back.Statement.Articles {
		added, removed := page.UnlessZero(a.Added), page.UnlessZero(a.Removed)
		p.Lines = append(p.Lines, orderedLine{sold[i], string(p.Back.Articles[i].Back), added, removed})
	}
}

// newestLines are an order's articles as its shop has them now. One that it has taken out has the quantity 0.
func newestLines(g shop.GivenBack) []shop.SoldLine {
	sold := make([]shop.SoldLine, len(g.Articles))
	for i, a := range g.Articles {
		sold[i] = shop.SoldLine{Name: a.Name, Price: a.Price, Total: a.Total, Tax: a.Tax}
		sold[i].SKU, sold[i].Quantity = a.SKU, a.Quantity
	}
	return sold
}
