package customers

import (
	"cmp"

	"comanda/handlers/console/internal/page"
	"comanda/store/shop"
)

type option struct {
	Value, Label string
	IsSelected   bool
}

// customerFormView is the form that adds or changes a customer.
type customerFormView struct {
	IsNew                     bool
	ID, Name, Limit, Currency string
	Modes                     []option
	ExplainsTill              bool // a till reads the limit in its own way
}

// wrongFormView is the page that shows a refused form again.
type wrongFormView struct {
	Error string
	Form  *customerFormView
}

func newCustomerFormView(v *page.Visit, f customerForm) *customerFormView {
	form := &customerFormView{
		IsNew:        f.New,
		ID:           f.ID,
		Name:         f.Name,
		Limit:        f.Limit,
		Currency:     f.Currency,
		ExplainsTill: page.HasTill(v.Uses),
	}
	for _, mode := range []string{shop.ModeBook, shop.ModeAccount, shop.ModeOrder} {
		form.Modes = append(form.Modes, option{Value: mode, Label: v.Lang.Say("customer.mode." + mode), IsSelected: mode == f.Mode})
	}
	return form
}

// postingKey is the hidden fields that each step of a payment or a charge passes on.
type postingKey struct{ CustomerID, Kind, ID string }

// postingFormView is the form for a payment or a charge.
type postingFormView struct {
	Key          postingKey
	Amount, Note string
	OnlyCurrency string   // "" unless the customer has exactly one
	Currencies   []option // in place of OnlyCurrency
	Orders       []option // that a payment may be for
	Button       string
	IsPrimary    bool
}

func (s postingSheet) key() postingKey {
	return postingKey{CustomerID: s.Of.ID, Kind: s.Kind, ID: s.ID}
}

func newPostingFormView(l *page.Language, s postingSheet) *postingFormView {
	isPayment := s.Kind == shop.EntryPayment
	form := &postingFormView{
		Key:       s.key(),
		Amount:    s.Amount,
		Note:      s.Note,
		Button:    l.Say("posting.title." + s.Kind),
		IsPrimary: isPayment,
	}
	if len(s.Of.Lines) == 1 {
		form.OnlyCurrency = s.Of.Lines[0].Currency
	}
	for _, line := range s.Of.Lines {
		form.Currencies = append(form.Currencies, option{Label: line.Currency, IsSelected: line.Currency == s.Currency})
	}
	if !isPayment {
		return form
	}
	for _, o := range s.Open {
		name := page.Visible(cmp.Or(o.Number, page.PaperName(o.OrderID)))
		label := name + " · " + l.Amount(o.Amount, o.Currency)
		form.Orders = append(form.Orders, option{Value: o.OrderID, Label: label, IsSelected: o.OrderID == s.Order})
	}
	return form
}

// postingView is the page between the form of a payment or a charge and its entry in the account.
type postingView struct {
	Customer     string
	CustomerHref string

	// One of these three is shown.
	IsUsed       bool // the form was sent before
	Error        string
	Confirmation *confirmationView

	Form *postingFormView // below Error
}

// confirmationView is a payment or a charge as it was understood.
type confirmationView struct {
	Sum           string
	Order         string // "" for the oldest debt
	Before, After string // balances
	Button        string

	Key                             postingKey
	Amount, Currency, Note, OrderID string // as the form sends them
}

func newPostingView(l *page.Language, s postingSheet) postingView {
	view := postingView{Customer: s.Of.Label(), CustomerHref: page.CustomerPath(s.Of.ID)}
	switch {
	case s.Noted:
		view.IsUsed = true
	case s.Wrong != "":
		view.Error = s.Wrong
		view.Form = newPostingFormView(l, s)
	default:
		view.Confirmation = &confirmationView{
			Sum:      l.Amount(s.Amount, s.Currency),
			Order:    page.PaperName(s.Order),
			Before:   l.Owes(s.Before, s.Currency),
			After:    l.Owes(s.After, s.Currency),
			Button:   l.Say("posting.do." + s.Kind),
			Key:      s.key(),
			Amount:   s.Amount,
			Currency: s.Currency,
			Note:     s.Note,
			OrderID:  s.Order,
		}
	}
	return view
}
