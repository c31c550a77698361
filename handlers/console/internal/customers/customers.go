package customers

import (
	"cmp"
	"crypto/rand"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

const (
	customersAPage = 50
	entriesAPage   = 25
	lastOrders     = 5
	ordersToPay    = 50 // that a payment's form offers
)

// customersSheet is a page of the credit book.
type customersSheet struct {
	views.CustomerQuery
	Rows     []shop.CustomerCredit
	More     string // the id after which the next page begins
	Alike    int    // customers that are called exactly like the search
	Debtors  int
	Debts    []shop.CreditLine
	BookMode string
	Form     customerForm
}

// customers is GET /customers.
func (c *Pages) customers(v *page.Visit) error {
	if v.QueryParam("id") != "" {
		return c.customer(v)
	}
	s := customersSheet{CustomerQuery: views.CustomerQuery{Text: strings.TrimSpace(v.QueryParam("q")), Open: v.QueryParam("balance") == "open",
		After: v.QueryParam("after"), Limit: customersAPage + 1}, Form: customerForm{New: true, Mode: shop.ModeBook}}
	if err := v.View(s.read); err != nil {
		return err
	}
	if rows, more := shop.Page(s.Rows, customersAPage); more {
		s.Rows, s.More = rows, rows[len(rows)-1].ID
	}
	if s.Form.Currency == "" && len(s.Rows) > 0 && len(s.Rows[0].Lines) > 0 {
		s.Form.Currency = s.Rows[0].Lines[0].Currency
	}
	return v.Show(http.StatusOK, "customers", page.Sheet{Body: newCustomersView(v, s)})
}

func (s *customersSheet) read(tx *outbox.Tx) error {
	var alike []shop.Customer
	err := tx.Together(db.Into(&s.BookMode, shop.In(tx).BookMode),
		func() error { return s.readRows(tx) },
		func() error { return s.Form.suggestCurrency(tx) },
		func() (err error) { alike, err = shop.In(tx).CustomersCalled(s.Text); return err },
		func() (err error) { s.Debtors, s.Debts, err = views.In(tx).Debts(); return err })
	s.Alike = len(alike)
	return err
}

// readRows shows customers without a name as their orders name them.
func (s *customersSheet) readRows(tx *outbox.Tx) (err error) {
	if s.Rows, err = views.In(tx).CustomersWithCredit(s.CustomerQuery); err != nil {
		return err
	}
	all := make([]*shop.Customer, len(s.Rows))
	for i := range s.Rows {
		all[i] = &s.Rows[i].Customer
	}
	return views.In(tx).NameBuyers(all...)
}

// suggestCurrency fills in the shop's usual one, if it has one.
func (f *customerForm) suggestCurrency(tx *outbox.Tx) (err error) {
	f.Currency, err = page.UsualCurrency(tx)
	return err
}

// customerSheet is one customer, who may be known by orders alone.
type customerSheet struct {
	shop.CustomerCredit
	Namesakes acts.Doubt
	Entries   []shop.Entry
	Names     page.OrderNames // of the entries' orders
	Older     int64
	Orders    views.OrderList
	Open      []shop.OpenOrder
	Form      customerForm
	PostingID string // drawn here, so that a confirmation that is opened twice counts once
}

// customer is GET /customers/ID. A name leads to its customer, or to the list of all who have it.
func (c *Pages) customer(v *page.Visit) error {
	text := cmp.Or(v.ID(), v.QueryParam("id"))
	before, _ := strconv.ParseInt(v.QueryParam("before"), 10, 64) // anything else is the first page
	s := customerSheet{PostingID: rand.Text()[:12]}
	var terms shop.Terms
	err := v.View(func(tx *outbox.Tx) (err error) {
		if terms, err = shop.In(tx).Terms(text, ""); err != nil {
			return err
		}
		return s.read(tx, terms.CustomerID, before)
	})
	switch {
	case err != nil:
		return err
	case text == shop.Forgotten, text == till.WalkIn:
		return outbox.ErrNotFound
	case terms.Doubt:
		return v.Back("/customers?q=" + url.QueryEscape(text))
	}
	s.Form.ID, s.Form.Name, s.Form.Mode = s.ID, s.Name, s.Mode
	if len(s.Lines) > 0 {
		s.Form.Limit, s.Form.Currency = v.Lang.Decimal(s.Lines[0].Limit), s.Lines[0].Currency
	}
	return v.Show(http.StatusOK, "customer", page.Sheet{Title: page.Visible(s.Label()), Body: newCustomerView(v, s)})
}

func (s *customerSheet) read(tx *outbox.Tx, id string, before int64) error {
	return tx.Together(
		func() (err error) {
			s.Orders, err = views.In(tx).ListOrders(views.OrderFilter{Customer: id, Limit: lastOrders})
			return err
		},
		func() error { return s.readCredit(tx, id) },
		func() error { return s.Form.suggestCurrency(tx) },
		func() error { return s.readEntries(tx, id, before) })
}

func (s *customerSheet) readCredit(tx *outbox.Tx, id string) error {
	customer, _, err := shop.In(tx).Customer(id)
	if err != nil {
		return err
	}
	if s.CustomerCredit, err = views.In(tx).CreditOf(customer); err != nil {
		return err
	}
	return tx.Together(
		func() error { return views.In(tx).NameBuyers(&s.Customer) },
		func() (err error) {
			s.Namesakes, err = acts.Namesakes(tx, shop.Customer{ID: customer.ID, Name: customer.Name})
			return err
		},
		func() (err error) { s.Open, err = shop.In(tx).OpenOrders(s.CustomerCredit, ordersToPay); return err })
}

func (s *customerSheet) readEntries(tx *outbox.Tx, id string, before int64) (err error) {
	s.Entries, err = shop.In(tx).Entries(id, before, entriesAPage+1)
	if rows, more := shop.Page(s.Entries, entriesAPage); more {
		s.Entries, s.Older = rows, rows[len(rows)-1].Seq
	}
	if err == nil {
		s.Names, err = page.NameOrders(tx, s.Entries, func(e shop.Entry) string { return e.OrderID })
	}
	return err
}
