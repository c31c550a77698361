package console

import (
	"cmp"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
)

// orderedLine is a line on an order's page. All but Quantity may be "".
type orderedLine struct{ SKU, Name, Quantity, Price, Total, Back string }

// orderedLines are those of a sale's receipt, or else the order's articles with the names and prices that it keeps.
func orderedLines(story store.Story, back store.GivenBack) (all []orderedLine) {
	if sale := story.AtTill(); sale != nil {
		left := sale.Left(story.Till[1:])
		for i, l := range sale.Lines {
			all = append(all, orderedLine{l.SKU, l.Name, l.Quantity.String(), l.Price.String(), l.Total.String(), l.Quantity.Sub(left[i]).Short().String()})
		}
		return all
	}
	sold := map[string]store.SoldLine{}
	for _, l := range story.Order.SoldLines() {
		sold[l.SKU] = l
	}
	for _, a := range back.Articles {
		all = append(all, orderedLine{a.SKU, sold[a.SKU].Name, string(a.Quantity), sold[a.SKU].Price, sold[a.SKU].Total, string(a.Back)})
	}
	return all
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
