package orders

import (
	"cmp"
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/schema/book"
	"comanda/store/shop"
)

// refundView is the page of a part refund. It has one of Confirmation, Form and OrderHref.
type refundView struct {
	Number   string
	OrderID  string
	Customer string
	Left     string
	Amount   string
	Lost     []string // see readLostMoney
	Wrong    string
	IsRepeat bool

	Confirmation *refundConfirmation
	Form         *refundFormView
	OrderHref    string
}

type refundConfirmation struct {
	Outcome     outcomeView
	AddShipping *page.Offer // nil unless the shipping could go back too
	NoGateway   string      // the warning, or ""
	IsInDoubt   bool
	SameSumAt   []int64 // the times of earlier parts with the same amount
	Waits       []string
	Copies      []news

	Hidden      []hiddenField // all that the form has sent
	Confirmed   string        // the amount, as the POST reads it
	Sum         string        // the same, formatted
	ChangeHref  string
	CanNotePaid bool // the order is unpaid, and on no account
}

type refundFormView struct {
	OrderID  string
	ID       string               // makes the refund count once
	Amount   amountField          // optional if the articles' prices can propose it
	Articles *refundArticleFields // nil for an order without any
	ByHand   *byHandFields        // nil if no money came in

	OrderHref  string
	NoteHref   string
	CancelHref string
}

type refundArticleFields struct {
	Quantities []quantityField
	Restock    *restockField // nil if no warehouse takes them back
}

type restockField struct {
	IsChecked bool
	IsByHand  bool // a person has to move the stock
}

func newRefundView(v *page.Visit, s *refundSheet) *refundView {
	o := s.Order
	view := &refundView{
		Number:   o.Number,
		OrderID:  o.OrderID,
		Customer: o.Customer,
		Left:     v.Lang.Amount(s.Back.Left, o.Currency),
		Amount:   v.Lang.Amount(o.Amount, o.Currency),
		Lost:     s.Lost,
		Wrong:    s.Wrong,
		IsRepeat: s.Plan != nil && s.Plan.Repeat,
	}
	switch {
	case view.IsRepeat:
		view.OrderHref = page.OrderPath(o.OrderID)
	case s.Plan != nil:
		view.Confirmation = newRefundConfirmation(v.Lang, s)
	case s.Back.AnyLeft():
		view.Form = newRefundFormView(v, s)
	default:
		view.OrderHref = page.OrderPath(o.OrderID)
	}
	return view
}

func newRefundConfirmation(l *page.Language, s *refundSheet) *refundConfirmation {
	part := s.Plan.Part
	view := &refundConfirmation{
		Outcome:     newOutcomeView(s.Will, s.Details),
		IsInDoubt:   s.Plan.Doubtful(),
		Waits:       s.Waits,
		Copies:      s.Copies,
		Hidden:      hiddenFields(s.Fields),
		Confirmed:   part.Amount,
		Sum:         l.Amount(part.Amount, s.Order.Currency),
		ChangeHref:  s.changePath(),
		CanNotePaid: part.OnAccount() && !s.Back.Drawn,
	}
	if s.Plan.Sent() && !s.To.Gateway {
		view.NoGateway = l.Say(noGatewayWord(s.To))
	}
	proposal := s.Plan.Proposal
	if proposal != nil && !proposal.ShippingLeft.IsZero() {
		view.AddShipping = &page.Offer{
			Label: l.Say("refund.add_shipping", "Sum", l.Amount(proposal.ShippingLeft.String(), s.Order.Currency)),
			Path:  s.changePath() + "&shipping=1&step=check",
		}
	}
	for _, earlier := range s.Back.Parts {
		if earlier.Counts() && earlier.Amount == part.Amount {
			view.SameSumAt = append(view.SameSumAt, earlier.CreatedAt)
		}
	}
	return view
}

func newRefundFormView(v *page.Visit, s *refundSheet) *refundFormView {
	orderID := s.Order.OrderID
	canPropose := slices.ContainsFunc(s.Back.Articles, func(a shop.LeftLine) bool { return a.Left != "0" && a.Total+a.Price != "" })
	form := &refundFormView{
		OrderID: orderID,
		ID:      s.Fields.Get("id"),
		Amount: amountField{
			Label:      v.Lang.Say("refund.amount", "Currency", s.Order.Currency),
			Value:      s.Fields.Get("amount"),
			IsRequired: !canPropose,
		},
		OrderHref:  page.OrderPath(orderID),
		NoteHref:   MoneyPath(orderID, book.ActNote),
		CancelHref: MoneyPath(orderID, book.ActCancel),
	}
	if len(s.Back.Articles) > 0 {
		form.Articles = newRefundArticleFields(v.Lang, s)
	}
	if !s.Back.Statement.Paid.IsZero() {
		form.ByHand = newByHandFields(v, orderID, s.Fields)
	}
	return form
}

func newRefundArticleFields(l *page.Language, s *refundSheet) *refundArticleFields {
	fields := &refundArticleFields{}
	for i, a := range s.Back.Articles {
		if a.Left == "0" {
			continue
		}
		field := quantityField{
			Name:    quantityName(i),
			Article: page.Visible(cmp.Or(a.Name, a.SKU)),
			Hint:    l.Say("refund.up_to", "Left", l.Decimal(a.Left.String())),
			Value:   s.Fields.Get(quantityName(i)),
		}
		if a.Price != "" {
			field.Hint += " · " + l.Say("order.unit_price", "Sum", l.Amount(a.Price, s.Order.Currency))
		}
		if a.Name != "" {
			field.SKU = a.SKU
		}
		fields.Quantities = append(fields.Quantities, field)
	}
	if s.CanRestock {
		fields.Restock = &restockField{IsChecked: s.Fields.Has("restock"), IsByHand: !s.Restocks}
	}
	return fields
}
