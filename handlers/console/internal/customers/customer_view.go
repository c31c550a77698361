package customers

import (
	"cmp"

	"comanda/handlers/console/internal/page"
	"comanda/store/shop"
	"comanda/store/views"
)

// customerView is the page of one customer.
type customerView struct {
	Name       string
	ID         string // "" if it is the name too
	Credits    []creditView
	Namesakes  []namesake
	History    *historyView // nil for a customer who has no account and never had an entry
	OlderHref  string       // "" on the last page of the history
	Orders     []views.OrderRow
	OrdersHref string

	// A form is nil unless the visitor may send it.
	PaymentForm *postingFormView
	ChargeForm  *postingFormView
	EditForm    *customerFormView

	WarnsOfDrawer bool // a payment that is noted here does not reach the till's drawer
}

// creditView is a customer's credit in one currency.
type creditView struct {
	Balance string // "" without an account
	Left    string
}

type namesake struct{ ID, Href string }

type historyView struct {
	Entries   []entryRow
	PrintHref string
}

type entryRow struct {
	Href      string // "" if it has neither a receipt nor an order
	Kind      string
	Reference string
	Order     string // that a payment is for, or ""
	Amount    string
	At        int64
	Balance   string
	Who, Note string // "" unless a person noted it

	Corrected        string // says a charge's right amount, or is ""
	OffersCorrection bool   // Href leads to the form
}

func newCustomerView(v *page.Visit, s customerSheet) customerView {
	mayOweAtTill := page.HasTill(v.Uses) && s.Mode != shop.ModeOrder
	hasAccount := s.Account || mayOweAtTill || len(s.Entries) > 0
	view := customerView{
		Name:       s.Label(),
		ID:         idBesideName(s.Customer),
		Orders:     s.Orders.Rows,
		OrdersHref: href("/orders", "customer", s.ID),
	}
	for _, line := range s.Lines {
		credit := creditView{Left: v.Lang.CreditLeft(line, s.Customer, v.Uses)}
		if hasAccount {
			credit.Balance = v.Lang.Owes(line.Balance, line.Currency)
		}
		view.Credits = append(view.Credits, credit)
	}
	for _, other := range s.Namesakes {
		view.Namesakes = append(view.Namesakes, namesake{ID: other.ID, Href: page.CustomerPath(other.ID)})
	}
	if hasAccount {
		view.History = newHistoryView(v, s)
	}
	if s.Older != 0 {
		view.OlderHref = href("/customers", "id", s.ID, "before", s.Older)
	}
	if !v.MayOperate() {
		return view
	}
	view.EditForm = newCustomerFormView(v, s.Form)
	if hasAccount && len(s.Lines) > 0 {
		view.PaymentForm = newPostingFormView(v.Lang, s.emptyPosting(shop.EntryPayment))
		view.ChargeForm = newPostingFormView(v.Lang, s.emptyPosting(shop.EntryCharge))
		view.WarnsOfDrawer = v.Uses.Sells
	}
	return view
}

func newHistoryView(v *page.Visit, s customerSheet) *historyView {
	history := &historyView{PrintHref: page.AccountPath(s.ID)}
	for _, e := range s.Entries {
		row := newEntryRow(v.Lang, e, s.Names[e.OrderID].Number)
		if e.IsCorrectable() && v.MayOperate() {
			row.Href = href("/credit/correct", "charge", e.Seq)
			row.OffersCorrection = true
		}
		history.Entries = append(history.Entries, row)
	}
	return history
}

// newEntryRow takes the shop's number of the entry's order, which may be "".
func newEntryRow(l *page.Language, e shop.Entry, orderNumber string) entryRow {
	row := entryRow{
		Href:      entryHref(e),
		Kind:      entryKind(l, e),
		Reference: page.PaperName(e.Reference()),
		Amount:    l.Amount(e.Amount, e.Currency),
		At:        e.At,
		Balance:   l.Owes(e.Balance, e.Currency),
		Who:       l.Who(e.Who),
		Note:      e.Note,
	}
	if e.Corrected != "" {
		row.Corrected = l.Say("customer.entry.corrected", "Sum", l.Amount(e.Corrected, e.Currency))
	}
	if e.Reference() == e.OrderID && orderNumber != "" {
		row.Reference = orderNumber
	}
	if e.NotedID() != "" && e.OrderID != "" {
		row.Order = cmp.Or(orderNumber, page.PaperName(e.OrderID))
	}
	return row
}

func entryHref(e shop.Entry) string {
	isAboutPayment := e.Kind == shop.EntryPayment || e.TakesBack != ""
	switch {
	case isAboutPayment && e.NotedID() != "":
		return href("/credit/slip", "id", e.NotedID())
	case e.OrderID != "":
		return page.OrderPath(e.OrderID)
	}
	return ""
}

func entryKind(l *page.Language, e shop.Entry) string {
	switch {
	case e.TakesBack != "":
		return l.Say("customer.entry.taken_back")
	case e.Kind == shop.EntryOrder && page.IsSale(e.OrderID):
		return l.Say("till.kind.sale")
	}
	return l.Say("customer.entry." + e.Kind)
}
