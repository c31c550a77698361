package inbox

import (
	"slices"

	"comanda/handlers/shop/order"
	"comanda/schema/book"
	"comanda/schema/money"
)

// linesSince is for a vendor that takes refunded articles out of an order's lines. Those that were out before the decision
// were never in the order, and must not count as given back too. So the newest refunds keep as many articles as the lines
// have lost since the decision, and older ones keep none.
func linesSince(decided, now []order.Line, refunds []book.Movement) []book.Movement {
	lost := map[string]money.Amount{}
	for _, l := range decided {
		lost[l.SKU] = quantityOf(l)
	}
	for _, l := range now {
		lost[l.SKU] = lost[l.SKU].Less(quantityOf(l))
	}
	refunds = slices.Clone(refunds)
	for i, m := range slices.Backward(refunds) {
		refunds[i].Lines = nil
		for _, l := range m.Lines {
			l.Quantity = money.Min(l.Quantity, lost[l.SKU])
			if l.Quantity.IsZero() {
				continue
			}
			refunds[i].Lines = append(refunds[i].Lines, l)
			lost[l.SKU] = lost[l.SKU].Sub(l.Quantity)
		}
	}
	return refunds
}

func quantityOf(l order.Line) money.Amount {
	quantity, _ := money.Parse(l.Amount()) // a line's digits were counted when it was read
	return quantity
}
