package customers

import (
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/order"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// customerForm holds the fields of a customer as they were typed.
type customerForm struct {
	New                             bool
	ID, Name, Mode, Limit, Currency string
	Wrong                           string // the form's error
}

// change reads the form, and sets f.Wrong if it is not valid.
func (f *customerForm) change(l *page.Language) acts.CustomerChange {
	c := acts.CustomerChange{Customer: f.ID, Name: &f.Name, Mode: f.Mode, Currency: f.Currency}
	if c.Customer == "" {
		c.Customer = f.Name
	}
	if c.Check() != nil {
		f.Wrong = l.Say("customer.wrong.name")
	}
	if f.Limit == "" {
		return c
	}
	limit, err := l.ReadMoney(f.Limit, f.Currency)
	if _, known := order.Digits(f.Currency); !known {
		f.Wrong = l.Say("customer.wrong.currency")
	} else if err != nil {
		f.Wrong = page.QuestionOr(err, l.Say("customer.wrong.limit"))
	}
	c.Limit = limit.String()
	return c
}

// saveCustomer is POST /customers. The form for a new customer never changes one of the book.
func (c *Pages) saveCustomer(v *page.Visit) error {
	form, err := v.Form()
	if err != nil {
		return err
	}
	field := func(name string) string { return strings.TrimSpace(form.Get(name)) }
	f := customerForm{New: form.Has("new"), ID: form.Get("id"), Name: field("name"), Mode: field("mode"), Limit: field("limit"), Currency: strings.ToUpper(field("currency"))}
	if f.New {
		f.ID = field("id")
	}
	change := f.change(v.Lang)
	if f.Wrong != "" {
		return showWrongForm(v, f)
	}
	var saved shop.Customer
	err = c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) error {
		alike, err := shop.In(tx).FindCustomer(change.Customer)
		if f.New && len(alike) > 0 {
			return acts.Doubt(alike)
		}
		if err == nil {
			saved, err = change.Carry(tx, v.Who())
		}
		return err
	})
	if errors.As(err, new(acts.Doubt)) {
		return v.Tell("/customers?q="+url.QueryEscape(change.Customer), &page.Flash{Text: v.Lang.Say("customer.exists"), Warn: true})
	}
	if err != nil {
		return err
	}
	return v.Done(page.CustomerPath(saved.ID), v.Lang.Say("customer.saved"))
}

func showWrongForm(v *page.Visit, f customerForm) error {
	// The form depends on the box's uses, which a visit reads in its first transaction. If that fails, the last known
	// uses serve, so that the visitor keeps what was typed.
	_ = v.View(func(*outbox.Tx) error { return nil })
	view := wrongFormView{Error: f.Wrong, Form: newCustomerFormView(v, f)}
	return v.Show(http.StatusUnprocessableEntity, "customer_form", page.Sheet{Title: v.Lang.Say("customer.change"), Path: "/customers", Body: view})
}

// setBookMode is POST /credit/mode.
func (c *Pages) setBookMode(v *page.Visit) error {
	form, err := v.Form()
	mode := form.Get("mode")
	if err != nil || (mode != shop.ModeAccount && mode != shop.ModeOrder) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	if err := c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) error { return shop.In(tx).SetBookMode(mode, v.Who()) }); err != nil {
		return err
	}
	return v.Done("/customers", v.Lang.Say("customers.book."+mode))
}

// postingSheet is a payment or a charge before it is noted.
type postingSheet struct {
	acts.Posting
	Of            shop.CustomerCredit
	Open          []shop.OpenOrder // that a payment may name
	Before, After string           // balances
	Wrong         string           // the form's error
	Noted         bool             // its id was used already
}

func postingOf(form url.Values) acts.Posting {
	return acts.Posting{Kind: form.Get("kind"), ID: form.Get("id"), Customer: form.Get("customer"), Amount: form.Get("amount"),
		Currency: form.Get("currency"), Note: strings.TrimSpace(form.Get("note")), Order: form.Get("order")}
}

// emptyPosting is the empty form for a payment or a charge.
func (s customerSheet) emptyPosting(kind string) postingSheet {
	return postingSheet{Posting: acts.Posting{Kind: kind, ID: s.PostingID}, Of: s.CustomerCredit, Open: s.Open}
}

// confirmPosting is GET /credit/confirm: the typed amount as it was read, and the balance that it leaves.
func (c *Pages) confirmPosting(v *page.Visit) error {
	s := postingSheet{Posting: postingOf(v.QueryParams())}
	if s.Kind != shop.EntryCharge {
		s.Kind = shop.EntryPayment
	}
	if err := v.View(s.read); err != nil {
		return postingRefusal(err)
	}
	read := s.Posting
	amount, err := v.Lang.ReadMoney(s.Amount, s.Currency)
	read.Amount = amount.String()
	status := http.StatusUnprocessableEntity
	if err != nil || read.Check() != nil {
		s.Wrong = page.QuestionOr(err, v.Lang.Say("posting.wrong"))
	} else if s.Order != "" && !s.Noted {
		err := v.View(func(tx *outbox.Tx) error { return shop.In(tx).CheckOwed(s.Of.ID, s.Order, read.Amount, s.Currency) })
		if errors.Is(err, shop.ErrNotOwed) {
			s.Wrong = v.Lang.Say("posting.not_owed")
		} else if err != nil {
			return err
		}
	}
	if s.Wrong == "" {
		status, s.Posting = http.StatusOK, read
		if s.Kind == shop.EntryPayment {
			read.Amount = shop.Negated(read.Amount)
		}
		if s.After, err = shop.AddSigned(s.Before, read.Amount); err != nil {
			return err
		}
	}
	return v.Show(status, "posting", page.Sheet{Title: v.Lang.Say("posting.title." + s.Kind), Body: newPostingView(v.Lang, s)})
}

func (s *postingSheet) read(tx *outbox.Tx) error {
	customer, err := acts.FindCustomer(tx, s.Customer)
	if err != nil {
		return err
	}
	if s.Of, err = views.In(tx).CreditOf(customer); err != nil {
		return err
	}
	if _, s.Noted, err = shop.In(tx).NotedEntry(s.Kind, s.ID); err != nil {
		return err
	}
	if s.Open, err = shop.In(tx).OpenOrders(s.Of, ordersToPay); err != nil {
		return err
	}
	s.Before, err = shop.In(tx).Balance(customer.ID, s.Currency)
	return err
}

// notePosting is POST /credit/note. A charge's undo corrects it to 0, since a payment would count as collected.
func (c *Pages) notePosting(v *page.Visit) error {
	form, err := v.Form()
	if err != nil {
		return err
	}
	p := postingOf(form)
	var posted acts.Posted
	err = c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) (err error) {
		posted, err = p.Carry(tx, v.Who())
		return err
	})
	if err != nil {
		return postingRefusal(err)
	}
	path := page.CustomerPath(posted.CustomerID)
	if posted.Duplicate {
		return v.Done(path, v.Lang.Say("posting.before"))
	}
	back := page.Undo{Path: "/credit/undo", Fields: url.Values{"id": {p.ID}, "customer": {posted.CustomerID}}}
	if p.Kind == shop.EntryCharge {
		seq := strconv.FormatInt(posted.Seq, 10)
		back = page.Undo{Path: "/credit/correct", Fields: url.Values{"id": {"undo-charge-" + seq}, "charge": {seq}, "was": {posted.Amount},
			"amount": {"0"}, "note": {v.Lang.Say("posting.mistake")}}}
	}
	return v.Done(path, v.Lang.Say("posting.done."+p.Kind, "Sum", v.Lang.Amount(p.Amount, p.Currency)), back)
}

// undoPayment is POST /credit/undo.
func (c *Pages) undoPayment(v *page.Visit) error {
	form, err := v.Form()
	if err != nil {
		return err
	}
	u := acts.PaymentUndo{ID: form.Get("id"), Customer: form.Get("customer"), Note: v.Lang.Say("posting.mistake")}
	var posted acts.Posted
	err = c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) (err error) {
		posted, err = u.Carry(tx, v.Who())
		return err
	})
	if err != nil {
		return postingRefusal(err)
	}
	return v.Done(page.CustomerPath(posted.CustomerID), v.Lang.Say("posting.undone"))
}

func postingRefusal(err error) error {
	switch {
	case errors.Is(err, acts.ErrNoCustomer), errors.Is(err, shop.ErrNoPayment):
		return outbox.ErrNotFound
	case errors.Is(err, shop.ErrNotOwed):
		return page.Refusal{Status: http.StatusConflict, Word: "posting.not_owed"}
	case errors.Is(err, shop.ErrEntryReused):
		return page.Refusal{Status: http.StatusConflict, Word: "posting.used"}
	case errors.As(err, new(acts.Problem)), errors.As(err, new(acts.Doubt)):
		return page.Refusal{Status: http.StatusUnprocessableEntity, Word: "error.form", Detail: err.Error()}
	}
	return err
}
