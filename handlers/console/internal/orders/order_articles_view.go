package orders

import (
	"cmp"

	"comanda/handlers/console/internal/page"
	"comanda/store/shop"
)

// articlesView lists an order's articles, and the sums that lead to its amount.
type articlesView struct {
	Lines []articleLine
	Sums  []sumRow
	Tax   string // "" if it is unknown
}

type articleLine struct {
	Quantity    string
	Name        string
	Total       string // "" if it is unknown
	Particulars []string
	SKU         string // "" if it stands in place of the name
}

// newArticlesView returns nil for an order without articles.
func newArticlesView(l *page.Language, p *orderForPeople) *articlesView {
	if len(p.Lines) == 0 {
		return nil
	}
	view := &articlesView{Tax: optionalAmount(l, p.Prices.Tax, p.Currency)}
	for _, line := range p.Lines {
		view.Lines = append(view.Lines, newArticleLine(l, line, p.Currency))
	}
	shipping := p.Prices.Shipping
	if shipping.Name != "" || shipping.Total != "" {
		sum := optionalAmount(l, shipping.Total, p.Currency)
		view.Sums = append(view.Sums, sumRow{Label: l.Say("order.shipping"), Name: shipping.Name, Sum: sum})
	}
	if p.Prices.Discount != "" {
		view.Sums = append(view.Sums, sumRow{Label: l.Say("order.discount"), Sum: "−" + l.Amount(p.Prices.Discount, p.Currency)})
	}
	if p.Prices.Charges != "" {
		view.Sums = append(view.Sums, sumRow{Label: l.Say("order.charges"), Sum: l.Amount(p.Prices.Charges, p.Currency)})
	}
	return view
}

func newArticleLine(l *page.Language, line orderedLine, currency string) articleLine {
	view := articleLine{
		Quantity: l.Decimal(line.Quantity.String()),
		Name:     cmp.Or(line.Name, line.SKU),
		Total:    optionalAmount(l, line.Total, currency),
	}
	if line.Name != "" {
		view.SKU = line.SKU
	}
	add := func(text string) { view.Particulars = append(view.Particulars, text) }
	if line.Price != "" {
		add(l.Say("order.unit_price", "Sum", l.Amount(line.Price, currency)))
	}
	discount := page.LineDiscount(line.SoldLine)
	if discount != "" {
		add(l.Say("order.line_discount", "Sum", l.Amount(discount, currency)))
	}
	if shop.SignOf(line.Tax) > 0 {
		add(l.Say("order.line_tax", "Sum", l.Amount(line.Tax, currency)))
	}
	if line.Back != "0" {
		add(l.Say("order.came_back", "Back", line.Back))
	}
	if line.Removed != "" {
		add(l.Say("order.removed", "Quantity", l.Decimal(line.Removed)))
	}
	if line.Added != "" {
		add(l.Say("order.added", "Quantity", l.Decimal(line.Added)))
	}
	return view
}
