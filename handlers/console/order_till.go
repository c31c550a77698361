package console

import (
	"cmp"
	"encoding/json"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
)

// orderedLine is a line on an order's page.
type orderedLine struct {
	store.SoldLine
	Back           string // the quantity that has come back
	Added, Removed string // by the shop since the decision, or ""
}

// readLines takes those of a sale's receipt, or else the order's articles with the names and prices that it keeps.
func (p *orderForPeople) readLines(story store.Story) {
	if p.Sale != nil {
		left := p.Sale.Left(story.Till[1:])
		for i, l := range p.Sale.Lines {
			sold := store.SoldLine{Name: l.Name, Price: l.Price.String(), Total: l.Total.String()}
			sold.SKU, sold.Quantity = l.SKU, json.Number(l.Quantity.String())
			p.Lines = append(p.Lines, orderedLine{SoldLine: sold, Back: l.Quantity.Sub(left[i]).Short().String()})
		}
		return
	}
	sold := newestLines(p.Back)
	p.Prices = sumPrices(sold, story.Sale, p.Money.Worth().String())
	for i, a := range p.Back.Statement.Articles {
		added, removed := unlessZero(a.Added), unlessZero(a.Removed)
		p.Lines = append(p.Lines, orderedLine{sold[i], string(p.Back.Articles[i].Back), added, removed})
	}
}

// newestLines are an order's articles as its shop has them now. One that it has taken out has the quantity 0.
func newestLines(g store.GivenBack) []store.SoldLine {
	sold := make([]store.SoldLine, len(g.Articles))
	for i, a := range g.Articles {
		sold[i] = store.SoldLine{Name: a.Name, Price: a.Price, Total: a.Total, Tax: a.Tax}
		sold[i].SKU, sold[i].Quantity = a.SKU, a.Quantity
	}
	return sold
}

// ReturnPath leads to the till's return of a sale, or is "" if all of it has come back.
func (p *orderForPeople) ReturnPath() string {
	if p.Sale == nil || !slices.ContainsFunc(p.Sale.Left(p.TillReturns), func(left money.Amount) bool { return !left.IsZero() }) {
		return ""
	}
	return tillReturnPath(p.OrderID)
}

func tillReturnPath(orderID string) string {
	n, _ := till.NumberOf(orderID)
	return "/till/return?" + string(queryWith("sale", cmp.Or(n.String(), orderID)))
}

// source names the source of an order.
func (l *language) source(name string) string {
	switch name {
	case "":
		return l.say("orders.direct")
	case book.Till:
		return l.say("orders.till")
	}
	return visible(name)
}

// buyer is a customer's label, with a word for the sales that name none.
func (l *language) buyer(label string) string {
	if label == till.WalkIn {
		return l.say("orders.walk_in")
	}
	return visible(label)
}
