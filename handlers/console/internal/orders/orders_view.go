package orders

import (
	"cmp"
	"slices"
	"strconv"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/reports"
	"comanda/schema/book"
	"comanda/schema/till"
	"comanda/store/views"
)

// ordersView is the list of orders, with whatever else a search has found.
type ordersView struct {
	Title        string
	Behind       int64
	Filter       filterForm
	Chosen       []chosenFilter
	TodayHref    string // in place of Chosen
	Ignored      []string
	HasNamesakes bool
	Cashiers     *cashiersView // nil unless the search fits one
	Held         []views.OrderRow

	Totals           []totalView
	AreTotalsPartial bool
	Rows             []views.OrderRow
	EmptyPageText    string      // in place of Rows, if other pages may have some
	EmptyText        string      // in place of Rows, if nothing at all was found
	Paging           *pagingView // nil if there is one page

	Tickets   *foundTicketsView // nil without any
	Customers []customerRow
	Ticket    *page.Offer // nil unless the search is a ticket's number
}

type filterForm struct {
	Hidden   []hiddenField // the search and the customer, which it keeps
	From, To string
	States   []option
	Sources  []option
	Name     string
}

type cashiersView struct {
	Reports    []page.Offer
	Exceptions []till.Entry
}

// totalView is the orders of one currency.
type totalView struct {
	Count   string
	Sum     string
	IsFirst bool
}

// pagingView leads to the neighbouring pages. One of the two may be "".
type pagingView struct{ NewerHref, OlderHref string }

type customerRow struct {
	Href string
	Name string
	ID   string
}

func newOrdersView(l *page.Language, s *ordersSheet) *ordersView {
	view := &ordersView{
		Title:            ordersTitle(l, s),
		Behind:           s.Behind,
		Filter:           newFilterForm(l, s),
		Chosen:           s.Chosen,
		TodayHref:        s.with("from", s.Today),
		Ignored:          s.Ignored,
		HasNamesakes:     s.Namesakes,
		Cashiers:         newCashiersView(l, s.Cashiers),
		Held:             s.Held,
		Totals:           totalViews(l, s),
		AreTotalsPartial: s.Partial,
		Rows:             s.Rows,
		Paging:           newPagingView(s),
		Tickets:          newFoundTicketsView(s.Found),
	}
	hasOtherFinds := len(view.Held) > 0 || view.Cashiers != nil || view.Tickets != nil
	switch {
	case len(s.Rows) > 0:
	case s.Older != 0:
		view.EmptyPageText = l.Say("orders.none_yet")
	case s.Newer != 0:
		view.EmptyPageText = l.Say("pages.end")
	case hasOtherFinds:
	case s.onlySales():
		view.EmptyText = l.Say("orders.no_sales")
	case len(s.Asked) > 0:
		view.EmptyText = l.Say("orders.none_found")
	default:
		view.EmptyText = l.Say("orders.none")
	}
	for _, c := range s.Customers {
		view.Customers = append(view.Customers, customerRow{Href: page.CustomerPath(c.ID), Name: c.Label(), ID: page.IDAmong(c, s.Customers)})
	}
	if s.Ticket != "" {
		view.Ticket = &page.Offer{Label: l.Say("orders.technical", "ID", s.Ticket), Path: "/tickets/" + s.Ticket}
	}
	return view
}

// onlySales reports whether the list can hold nothing but sales of the till.
func (s *ordersSheet) onlySales() bool {
	return s.Asked.Get("source") == book.Till || slices.Equal(s.Sources, []string{book.Till})
}

func ordersTitle(l *page.Language, s *ordersSheet) string {
	switch {
	case s.Asked.Has("q"):
		return l.Say("orders.found", "Query", page.Visible(s.Asked.Get("q")))
	case s.onlySales():
		return l.Say("orders.sales")
	}
	return l.Say("orders.title")
}

func newFilterForm(l *page.Language, s *ordersSheet) filterForm {
	form := filterForm{From: s.Asked.Get("from"), To: s.Asked.Get("to"), Name: s.Asked.Get("name")}
	for _, name := range []string{"q", "customer"} {
		if s.Asked.Has(name) {
			form.Hidden = append(form.Hidden, hiddenField{Name: name, Value: s.Asked.Get(name)})
		}
	}
	for _, state := range views.OrderStates {
		form.States = append(form.States, option{Value: state, Label: l.Say("orders.state." + state), IsChosen: state == s.Asked.Get("state")})
	}
	for _, source := range s.Sources {
		value := cmp.Or(source, directSource)
		form.Sources = append(form.Sources, option{Value: value, Label: l.Source(source), IsChosen: value == s.Asked.Get("source")})
	}
	return form
}

func newCashiersView(l *page.Language, found reports.CashiersFound) *cashiersView {
	if len(found.Names) == 0 {
		return nil
	}
	view := &cashiersView{Exceptions: found.Entries}
	for _, name := range found.Names {
		view.Reports = append(view.Reports, page.Offer{
			Label: l.Say("reports.of_cashier", "Name", page.Visible(name)),
			Path:  pathWith("/reports/cashiers", "span", "month", "who", ":"+name),
		})
	}
	return view
}

func totalViews(l *page.Language, s *ordersSheet) (all []totalView) {
	count := "orders.count"
	if s.onlySales() {
		count = "reports.count"
	}
	for i, t := range s.Totals {
		all = append(all, totalView{Count: l.Say(count, "N", t.Sold.N), Sum: l.Amount(t.Sold.Amount, t.Currency), IsFirst: i == 0})
	}
	return all
}

func newPagingView(s *ordersSheet) *pagingView {
	if s.Newer == 0 && s.Older == 0 {
		return nil
	}
	view := &pagingView{}
	if s.Newer != 0 {
		view.NewerHref = s.with("after", strconv.FormatInt(s.Newer, 10))
	}
	if s.Older != 0 {
		view.OlderHref = s.with("before", strconv.FormatInt(s.Older, 10))
	}
	return view
}
