package orders

import (
	"cmp"
	"slices"

	"comanda/handlers/console/internal/page"
	tillpages "comanda/handlers/console/internal/till"
	"comanda/handlers/shop/receipt"
	"comanda/store/shop"
)

// mostLinesInOneColumn is how many articles a page lists before it sets them in columns.
const mostLinesInOneColumn = 15

// slipView is the page around a customer's receipt.
type slipView struct {
	tillpages.Printout
	OrderHref        string
	OffersLetterhead bool // the shop has no name yet, and the visitor may give it one
}

// slipPaper is the receipt itself, in the customer's language.
type slipPaper struct {
	Paper  string
	Lang   string
	IsLong bool
	Shop   shop.Letterhead

	Number   string
	At       int64
	Customer string // may be ""
	Payment  string // may be ""

	Lines       []slipLine
	Omitted     int      // articles beyond Lines
	Adjustments []sumRow // lead from the articles to the total
	Total       []sumRow
	Tax         []sumRow
	State       string // "" for a paid and decided order

	Refunds           []slipRefund
	HasSeveralRefunds bool
	RefundTotals      []sumRow
	Beyond            []sumRow
	Debt              []sumRow

	Now         int64
	ReceiptHref string
	Hash        string
}

type slipLine struct {
	Quantity string
	Name     string
	Price    string // with the discount; "" if the total says all
	Total    string // may be ""
}

type slipRefund struct {
	Label     string
	Amount    string
	At        int64 // 0 if it is unknown
	Reference string
	Lines     []slipLine // without prices
	State     string
	IsMade    bool
}

func newSlipView(v *page.Visit, s *slipSheet) *slipView {
	return &slipView{Printout: s.Printout, OrderHref: page.OrderPath(s.OrderID), OffersLetterhead: v.MayOperate() && s.Shop.Name == ""}
}

func newSlipPaper(s *slipSheet) *slipPaper {
	paper := &slipPaper{
		Paper:             s.Paper,
		Lang:              s.Lang,
		IsLong:            len(s.Lines) > mostLinesInOneColumn,
		Shop:              s.Shop,
		Number:            s.Number,
		At:                s.At,
		Customer:          s.Customer,
		Payment:           s.Payment,
		Omitted:           s.Omitted,
		Adjustments:       s.adjustments(),
		Total:             append(s.row("slip.total", s.Amount), s.row("slip.deposit", s.Deposit)...),
		Tax:               s.row("order.tax", s.Prices.Tax),
		HasSeveralRefunds: len(s.Refunds) > 1,
		RefundTotals:      append(s.row("slip.returned", s.Returned), s.row("slip.open", s.Open)...),
		Beyond:            s.row("slip.beyond", s.Beyond),
		Debt:              append(s.row("slip.rest", s.Rest), s.row("slip.balance", s.Balance)...),
		Now:               s.Now,
		ReceiptHref:       page.ReceiptPath(s.OrderID),
		Hash:              s.Hash,
	}
	for _, line := range s.Lines {
		paper.Lines = append(paper.Lines, newSlipLine(s.Words, line, s.Currency))
	}
	if s.State != "" {
		paper.State = s.Words.Say("slip.order_state." + s.State)
	}
	for _, r := range s.Refunds {
		paper.Refunds = append(paper.Refunds, newSlipRefund(s, r))
	}
	return paper
}

// row returns one row with the message labelID, or none if amount is "".
func (s *slipSheet) row(labelID, amount string) []sumRow {
	if amount == "" {
		return nil
	}
	return []sumRow{{Label: s.Words.Say(labelID), Sum: s.Words.Amount(amount, s.Currency)}}
}

// minusRow is row for an amount that is taken off.
func (s *slipSheet) minusRow(labelID, amount string) []sumRow {
	if amount == "" {
		return nil
	}
	return []sumRow{{Label: s.Words.Say(labelID), Sum: "−" + s.Words.Amount(amount, s.Currency)}}
}

func (s *slipSheet) adjustments() []sumRow {
	shipping := s.row("order.shipping", s.Prices.Shipping.Total)
	if len(shipping) > 0 {
		shipping[0].Name = s.Prices.Shipping.Name
	}
	return slices.Concat(
		shipping,
		s.minusRow("order.discount", s.Prices.Discount),
		s.row("order.charges", s.Prices.Charges),
		s.row("order.lowered", s.Prices.Lowered),
		s.minusRow("order.raised", s.Prices.Raised),
	)
}

func newSlipLine(l *page.Language, line shop.SoldLine, currency string) slipLine {
	view := slipLine{Quantity: l.Decimal(line.Quantity.String()), Name: cmp.Or(line.Name, line.SKU), Total: optionalAmount(l, line.Total, currency)}
	discount := page.LineDiscount(line)
	totalSaysAll := line.Price == line.Total && discount == ""
	if line.Price == "" || totalSaysAll {
		return view
	}
	view.Price = l.Say("order.unit_price", "Sum", l.Amount(line.Price, currency))
	if discount != "" {
		view.Price += ", " + l.Say("order.line_discount", "Sum", l.Amount(discount, currency))
	}
	return view
}

func newSlipRefund(s *slipSheet, r receipt.Refund) slipRefund {
	l := s.Words
	view := slipRefund{
		Label:     l.Say("slip.refund." + r.Kind),
		Amount:    l.Amount(r.Amount, s.Currency),
		At:        r.At,
		Reference: r.Reference,
		State:     l.Say("slip.state." + r.State),
		IsMade:    r.Made(),
	}
	if r.Way != "" {
		view.State += " " + l.Say("slip.way."+r.Way)
	}
	for _, line := range r.Lines {
		view.Lines = append(view.Lines, slipLine{Quantity: l.Decimal(line.Quantity.String()), Name: s.Articles.Of(line.SKU)})
	}
	return view
}
