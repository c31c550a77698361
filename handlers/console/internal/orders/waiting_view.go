package orders

import (
	"cmp"

	"github.com/bojanz/currency"

	"comanda/handlers/console/internal/page"
)

// waitingView is the page of the orders that wait for a person.
type waitingView struct {
	OneCause *heldOrdersView // nil on the list of all causes
	Causes   []CauseSheet
}

// causeView sums up the orders that wait for one cause.
type causeView struct {
	Text      causeText
	Count     int64
	Sums      []currency.Amount
	IsPartial bool // Sums cover only the newest orders
	Href      string
}

// causeText says why an order waits, and what to do.
type causeText struct{ Title, Why, Advice string }

// heldOrdersView is the form that chooses among the orders of one cause.
type heldOrdersView struct {
	Cause     causeView
	Back      string
	ChooseAll *chooseAllField // nil for a single order
	Rows      []heldOrderRow
	OlderHref string // "" on the last page
}

type chooseAllField struct {
	Cause string
	Count int64
}

type heldOrderRow struct {
	Shown          string // see shownOrder
	PickLabel      string
	Order          orderLink
	Customer       string
	NoCustomerText string // in place of Customer, or ""
	Amount         string // "" if no readable order is stored
	PaidAt         *int64
	SamePaid       []*saleView
}

func newWaitingView(v *page.Visit, s waitingSheet) *waitingView {
	if s.Cause == nil {
		return &waitingView{Causes: s.Causes}
	}
	held := &heldOrdersView{Cause: newCauseView(v.Lang, *s.Cause), Back: v.Request().URL.RequestURI()}
	if s.Cause.N > 1 {
		held.ChooseAll = &chooseAllField{Cause: s.Cause.Cause, Count: s.Cause.N}
	}
	for _, o := range s.Orders {
		held.Rows = append(held.Rows, newHeldOrderRow(v.Lang, o))
	}
	if s.Older != 0 {
		held.OlderHref = pathWith("/waiting", "cause", s.Cause.Cause, "before", s.Older)
	}
	return &waitingView{OneCause: held}
}

func newCauseView(l *page.Language, s CauseSheet) causeView {
	return causeView{Text: newCauseText(l, s.Cause), Count: s.N, Sums: s.Sums, IsPartial: s.Part, Href: pathWith("/waiting", "cause", s.Cause)}
}

func newCauseText(l *page.Language, cause string) causeText {
	return causeText{
		Title:  l.SayOr("cause."+cause, cause),
		Why:    l.SayOr("cause.why."+cause, ""),
		Advice: l.SayOr("cause.do."+cause, ""),
	}
}

func newHeldOrderRow(l *page.Language, o heldOrder) heldOrderRow {
	row := heldOrderRow{
		Shown:     shownOrder(o.Seq, o.OrderID),
		PickLabel: l.Say("waiting.select_one", "ID", page.Visible(cmp.Or(o.Number, o.OrderID))),
		Order:     linkToOrder(o.Number, o.OrderID),
		Customer:  o.Customer,
		PaidAt:    o.PaidAt,
		SamePaid:  saleViews(l, o.SamePaid),
	}
	if o.Read == nil {
		row.NoCustomerText = "–"
		return row
	}
	row.Amount = l.Amount(o.Left, o.Currency)
	if o.Read.Guest && o.Buyer == "" {
		row.NoCustomerText = l.Say("mapped.guest")
	}
	return row
}
