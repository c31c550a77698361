package customers

import (
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/store/shop"
)

// customersView is the page of all customers.
type customersView struct {
	Debts        string // "" without any
	Search       string
	OnlyDebtors  bool
	Tabs         []tab
	Doubt        string // "" unless several customers have the name that was searched for
	Rows         []customerRow
	EmptyText    string            // in place of Rows
	InOrdersHref string            // the same search among the orders, or ""
	Paging       *paging           // nil if the list has one page
	AddForm      *customerFormView // nil unless the visitor may add one
	Rule         ruleView
}

type tab struct {
	Label, Href string
	IsCurrent   bool
}

type customerRow struct {
	Href     string
	Name     string
	ID       string // "" unless it tells namesakes apart
	Balances []string
	Credit   string
}

// paging has "" for a link that would lead nowhere.
type paging struct{ FirstHref, NextHref string }

// ruleView is the shop's rule for limits, with the button that switches to the other rule.
type ruleView struct{ Text, OtherMode, OtherLabel string }

// href is a path with a query of names and values. It leaves out empty values.
func href(path string, pairs ...any) string { return path + "?" + string(page.QueryWith(pairs...)) }

func newCustomersView(v *page.Visit, s customersSheet) customersView {
	l := v.Lang
	view := customersView{
		Debts:       debtsText(l, s.Debtors, s.Debts),
		Search:      s.Text,
		OnlyDebtors: s.Open,
		Tabs: []tab{
			{Label: l.Say("customers.all"), Href: href("/customers", "q", s.Text), IsCurrent: !s.Open},
			{Label: l.Say("customers.open"), Href: href("/customers", "q", s.Text, "balance", "open"), IsCurrent: s.Open},
		},
		EmptyText: l.Say("customers.none"),
		Paging:    newPaging(s),
		Rule:      newRuleView(v, s.BookMode),
	}
	if s.Alike > 1 {
		view.Doubt = l.Say("customers.doubt", "N", s.Alike)
	}
	var listed []shop.Customer
	for _, c := range s.Rows {
		listed = append(listed, c.Customer)
	}
	for _, c := range s.Rows {
		view.Rows = append(view.Rows, newCustomerRow(v, c, listed))
	}
	if s.Text != "" || s.Open {
		view.EmptyText = l.Say("customers.none_found")
	}
	if s.Text != "" && v.Uses.HasSources {
		view.InOrdersHref = href("/orders", "name", s.Text)
	}
	if v.MayOperate() {
		view.Tabs = append(view.Tabs, tab{Label: l.Say("customers.add"), Href: "#add"})
		view.AddForm = newCustomerFormView(v, s.Form)
	}
	return view
}

func debtsText(l *page.Language, debtors int, debts []shop.CreditLine) string {
	if debtors == 0 {
		return ""
	}
	var sums []string
	for _, d := range debts {
		sums = append(sums, l.Amount(d.Balance, d.Currency))
	}
	return l.Say("customers.debts", "N", debtors, "Sums", strings.Join(sums, " + "))
}

func newCustomerRow(v *page.Visit, c shop.CustomerCredit, listed []shop.Customer) customerRow {
	row := customerRow{Href: page.CustomerPath(c.ID), Name: c.Label(), ID: page.IDAmong(c.Customer, listed)}
	var credits []string
	for _, line := range c.Lines {
		if c.Account || line.Open() {
			row.Balances = append(row.Balances, v.Lang.Owes(line.Balance, line.Currency))
		}
		credits = append(credits, v.Lang.CreditLeft(line, c.Customer, v.Uses))
	}
	row.Credit = strings.Join(credits, " · ")
	if len(c.Lines) == 0 {
		row.Credit = v.Lang.Say("customer.no_limit")
	}
	return row
}

// idBesideName is a customer's id, or "" if that would repeat the name.
func idBesideName(c shop.Customer) string {
	if c.ID == c.Label() {
		return ""
	}
	return c.ID
}

func newPaging(s customersSheet) *paging {
	if s.After == "" && s.More == "" {
		return nil
	}
	balance := ""
	if s.Open {
		balance = "open"
	}
	var p paging
	if s.After != "" {
		p.FirstHref = href("/customers", "q", s.Text, "balance", balance)
	}
	if s.More != "" {
		p.NextHref = href("/customers", "q", s.Text, "balance", balance, "after", s.More)
	}
	return &p
}

func newRuleView(v *page.Visit, mode string) ruleView {
	other := shop.ModeAccount
	if mode == shop.ModeAccount {
		other = shop.ModeOrder
	}
	rule := ruleView{
		Text:       v.Lang.Say("customers.book." + mode),
		OtherMode:  other,
		OtherLabel: v.Lang.Say("customers.book_set." + other),
	}
	if mode == shop.ModeOrder && page.HasTill(v.Uses) {
		rule.Text = v.Lang.Say("customers.till_rule")
	}
	return rule
}
