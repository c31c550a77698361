package page

import (
	"comanda/schema/money"
	"comanda/store/shop"
)

// PriceSums are the rows below an order's articles that lead to its amount. Each is "" if there is none to show.
type PriceSums struct {
	Shipping shop.SoldLine
	Discount string // by which the lines and the shipping exceed the amount
	Charges  string // by which they fall short of it: fees and tips
	Tax      string // included in the lines and the shipping

	// On a receipt, whose total stays the amount that was paid: by how much the shop has changed the order since.
	Lowered, Raised string
}

// SumPrices gives each line that has a price its total. It tells a sum only if every line has what that needs.
func SumPrices(lines []shop.SoldLine, sale *shop.Sale, amount string) (p PriceSums) {
	paid, _ := money.Parse(amount) // an order whose amount can't be read has no page
	if sale != nil {
		p.Shipping = sale.Shipping()
	}
	var listed, taxes money.Amount
	priced, taxed := len(lines) > 0, true
	add := func(l *shop.SoldLine) {
		total, known := l.Worth(paid.Places())
		tax, unread := money.Parse(l.Tax)
		if known {
			l.Total = total.String()
		}
		listed, taxes, priced, taxed = listed.Add(total), taxes.Add(tax), priced && known, taxed && (unread == nil || (known && total.IsZero()))
	}
	for i := range lines {
		add(&lines[i])
	}
	if p.Shipping.Total+p.Shipping.Price != "" {
		add(&p.Shipping)
	}
	if priced {
		p.Discount, p.Charges = UnlessZero(listed.Less(paid)), UnlessZero(paid.Less(listed))
	}
	if priced && taxed && p.Discount == "" { // a discount on the whole order has lowered the tax by an unknown amount
		p.Tax = UnlessZero(taxes)
	}
	return p
}

// LineDiscount is by how much a line's total is below its price times its quantity, or "". A shop rounds the price of one
// piece, so a cent a piece is no discount, and neither is the difference of a weighed line.
func LineDiscount(l shop.SoldLine) string {
	total, unread := money.Parse(l.Total)
	quantity, _ := money.Parse(string(l.Quantity))
	cent, _ := money.Parse("0.01")
	l.Total = ""
	listed, known := l.Worth(total.Places())
	if unread != nil || !known || quantity.Short().Places() > 0 || !listed.Less(total).Above(cent.Of(quantity, money.Whole(1), 2)) {
		return ""
	}
	return listed.Less(total).String()
}

func UnlessZero(a money.Amount) string {
	if a.IsZero() {
		return ""
	}
	return a.String()
}
