package orders

import (
	"comanda/handlers/console/internal/page"
	"comanda/store/shop"
)

// saleView is an order as the shop's own system has told of it.
type saleView struct {
	Order      orderLink
	State      string
	Source     string
	SourceHref string
	IsPulled   bool
	Content    *saleContent // nil if no readable order is stored
}

type saleContent struct {
	Buyer      string
	IsGuest    bool
	CustomerID string
	Amount     string
	GivenBack  string // "" for nothing
	PaymentID  string // "" if the shop names none, or several
	PaidAt     *int64
	Lines      []saleLine
}

type saleLine struct {
	Quantity string
	SKU      string
	Name     string // may be ""
	Total    string // may be ""
}

func saleViews(l *page.Language, sales []*mappedSale) (all []*saleView) {
	for _, s := range sales {
		all = append(all, newSaleView(l, s))
	}
	return all
}

func newSaleView(l *page.Language, s *mappedSale) *saleView {
	view := &saleView{
		Order:      linkToOrder(s.Number, s.OrderID),
		State:      l.Say("sale." + s.State),
		Source:     s.Source,
		SourceHref: pathWith("/deliveries", "source", s.Source),
		IsPulled:   s.CameBy == shop.ByPull,
	}
	if s.Read != nil {
		view.Content = newSaleContent(l, s)
	}
	return view
}

func newSaleContent(l *page.Language, s *mappedSale) *saleContent {
	content := &saleContent{
		Buyer:      s.Buyer,
		IsGuest:    s.Read.Guest,
		CustomerID: s.Read.Order.CustomerID,
		Amount:     l.Amount(s.Read.Order.Amount.String(), s.Currency),
		PaidAt:     s.PaidAt,
	}
	if !s.Read.GivenBack.IsZero() {
		content.GivenBack = l.Amount(s.Read.GivenBack.String(), s.Currency)
	}
	if s.PaymentID != nil {
		content.PaymentID = *s.PaymentID
	}
	for _, line := range s.Read.Order.Lines {
		total := optionalAmount(l, line.Sold.Total, s.Currency)
		content.Lines = append(content.Lines, saleLine{Quantity: l.Decimal(line.Amount()), SKU: line.SKU, Name: line.Sold.Name, Total: total})
	}
	return content
}
