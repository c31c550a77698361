package api

import (
	"encoding/json"
	"errors"
	"net/http"

	"github.com/labstack/echo/v4"

	"comanda/handlers/acts"
	"comanda/handlers/server/problem"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

func creditProblem(err error) error {
	switch {
	case errors.Is(err, acts.ErrNoCustomer), errors.Is(err, shop.ErrNoPayment):
		return problem.NotFound(err.Error())
	case errors.As(err, new(acts.Doubt)):
		return &problem.Problem{Status: http.StatusConflict, Name: "conflict", State: "doubt", Detail: err.Error()}
	case errors.Is(err, shop.ErrEntryReused):
		return &problem.Problem{Status: http.StatusConflict, Name: "conflict", State: "id-reused", Detail: err.Error()}
	case errors.Is(err, shop.ErrNotOwed):
		return &problem.Problem{Status: http.StatusConflict, Name: "conflict", State: "not-owed", Detail: err.Error()}
	case errors.As(err, new(acts.Problem)):
		return &problem.Problem{Status: http.StatusUnprocessableEntity, Name: "invalid-credit", Detail: err.Error()}
	}
	return err
}

// listCustomers is GET /api/customers, by name. ?q= keeps those with these words, ?balance=open those with a balance.
func (s *Service) listCustomers(c echo.Context) error {
	l, err := readList(c, "q", "balance")
	if err != nil {
		return err
	}
	q := views.CustomerQuery{Text: l.values.Get("q"), Open: l.values.Get("balance") == "open"}
	if !q.Open && l.values.Has("balance") {
		return problem.BadRequest("balance must be open, or be left out")
	}
	if q.After, err = l.after("customers"); err != nil {
		return err
	}
	p, err := readPage(c.Request().Context(), s.DB, l, "customers", func(r shop.CustomerCredit) string { return r.ID },
		func(tx *outbox.Tx, limit int) ([]shop.CustomerCredit, error) {
			q.Limit = limit
			return views.In(tx).CustomersWithCredit(q)
		})
	return ok(c, p, err)
}

// getAccount is GET /api/customers/{id}/account.
func (s *Service) getAccount(c echo.Context) error {
	var credit shop.CustomerCredit
	err := s.DB.View(c.Request().Context(), func(tx *outbox.Tx) error {
		customer, err := acts.FindCustomer(tx, pathID(c))
		if err == nil {
			credit, err = views.In(tx).CreditOf(customer)
		}
		return err
	})
	return ok(c, credit, creditProblem(err))
}

// putAccount is PUT /api/customers/{id}/account {"name":…,"mode":…}.
func (s *Service) putAccount(c echo.Context) error {
	change := acts.CustomerChange{Customer: pathID(c)}
	if _, err := s.readFields(c, []string{"name", "mode"}, map[string]any{"name": &change.Name, "mode": &change.Mode}); err != nil {
		return err
	}
	if change.Name == nil && change.Mode == "" {
		return creditProblem(acts.Problem("give name, mode or both"))
	}
	var credit shop.CustomerCredit
	err := s.DB.Update(c.Request().Context(), func(tx *outbox.Tx) error {
		customer, err := change.Carry(tx, who(c))
		if err == nil {
			credit, err = views.In(tx).CreditOf(customer)
		}
		return err
	})
	return ok(c, credit, creditProblem(err))
}

// listEntries is GET /api/customers/{id}/history, newest first.
func (s *Service) listEntries(c echo.Context) error {
	l, err := readList(c)
	if err != nil {
		return err
	}
	before, err := l.before("history")
	if err != nil {
		return err
	}
	p, err := readPage(c.Request().Context(), s.DB, l, "history", func(e shop.Entry) string { return number(e.Seq) },
		func(tx *outbox.Tx, limit int) ([]shop.Entry, error) {
			customer, err := acts.FindCustomer(tx, pathID(c))
			if err != nil {
				return nil, creditProblem(err)
			}
			return shop.In(tx).Entries(customer.ID, before, limit)
		})
	return ok(c, p, err)
}

// postEntry is POST /api/customers/{id}/payments or /charges {"id":…,"amount":…,"currency":…,"note":…}. A payment may have "order_id".
func (s *Service) postEntry(kind string) echo.HandlerFunc {
	return func(c echo.Context) error {
		p := acts.Posting{Kind: kind, Customer: pathID(c)}
		_, err := s.readFields(c, []string{"id", "amount", "currency", "note", "order_id"},
			map[string]any{"id": &p.ID, "amount": (*json.Number)(&p.Amount), "currency": &p.Currency, "note": &p.Note, "order_id": &p.Order})
		if err != nil {
			return err
		}
		var posted acts.Posted
		err = s.DB.Update(c.Request().Context(), func(tx *outbox.Tx) (err error) {
			posted, err = p.Carry(tx, who(c))
			return err
		})
		return ok(c, posted, creditProblem(err))
	}
}

// undoPayment is POST /api/customers/{id}/payments/undo {"id":…,"note":…}.
func (s *Service) undoPayment(c echo.Context) error {
	u := acts.PaymentUndo{Customer: pathID(c)}
	if _, err := s.readFields(c, []string{"id", "note"}, map[string]any{"id": &u.ID, "note": &u.Note}); err != nil {
		return err
	}
	var posted acts.Posted
	err := s.DB.Update(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		posted, err = u.Carry(tx, who(c))
		return err
	})
	return ok(c, posted, creditProblem(err))
}

// getBook is GET /api/credit.
func (s *Service) getBook(c echo.Context) error {
	var mode string
	err := s.DB.View(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		mode, err = shop.In(tx).BookMode()
		return err
	})
	return ok(c, map[string]string{"mode": mode}, err)
}

// putBook is PUT /api/credit {"mode":"account|order"}.
func (s *Service) putBook(c echo.Context) error {
	var mode string
	if _, err := s.readFields(c, []string{"mode"}, map[string]any{"mode": &mode}); err != nil {
		return err
	}
	if mode != shop.ModeAccount && mode != shop.ModeOrder {
		return creditProblem(acts.Problem("the mode must be account or order"))
	}
	err := s.DB.Update(c.Request().Context(), func(tx *outbox.Tx) error { return shop.In(tx).SetBookMode(mode, who(c)) })
	return ok(c, map[string]string{"mode": mode}, err)
}
