package shop

import (
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
)

// addLineTotals gives the book the prices against which it weighs refunds that name articles. Other orders skip the parsing.
func (b *OrderBook) addLineTotals() {
	namesArticles := slices.ContainsFunc(b.Rows.Movements, func(m book.Movement) bool { return len(m.Lines)+len(m.LineAmounts) > 0 })
	if !namesArticles {
		return
	}
	order := &b.Rows.Order
	places := order.Amount.Places()
	lines := Order{LineItems: JSON(b.lineItems)}.SoldLines()
	order.LineTotals = map[string]money.Amount{}
	var sum money.Amount
	for _, line := range lines {
		total, known := line.Worth(places)
		if !known && len(lines) > 1 {
			continue
		}
		if !known {
			total = order.Amount
		}
		order.LineTotals[line.SKU] = order.LineTotals[line.SKU].Add(total)
		sum = sum.Add(total)
	}
	if !sum.Above(order.Amount) {
		return
	}
	// A discount on the whole order lowers each line by its share.
	for sku, total := range order.LineTotals {
		order.LineTotals[sku] = total.Of(order.Amount, sum, places)
	}
}
