package api

import (
	"cmp"
	"net/http"
	"slices"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/server/problem"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
	"comanda/store/views"
)

// tillCustomer is a customer's account in the shop's currency.
type tillCustomer struct {
	ID        string `json:"customer_id"`
	Name      string `json:"name"` // or else the id
	Balance   string `json:"balance"`
	Limit     string `json:"limit"`     // "" if there is none
	Available string `json:"available"` // for the next sale; "" without a limit
}

func tillCustomerOf(c shop.CustomerCredit, currency till.Currency) tillCustomer {
	shown := tillCustomer{ID: c.ID, Name: c.Label(), Balance: currency.Zero().String()}
	i := slices.IndexFunc(c.Lines, func(l shop.CreditLine) bool { return l.Currency == string(currency) })
	if i < 0 {
		return shown
	}
	shown.Balance, shown.Limit = cmp.Or(c.Lines[i].Balance, shown.Balance), c.Lines[i].Limit
	if left, err := c.CreditAtTill(shown.Limit, shown.Balance); err == nil { // it fails without a limit
		shown.Available = left.Like(currency.Zero()).String()
	}
	return shown
}

// findTillCustomers is GET /api/till/customers.
func (s *Service) findTillCustomers(c echo.Context) error {
	l, text, err := readSearch(c, "balance")
	if err != nil {
		return err
	}
	q := views.CustomerQuery{Text: text, Open: l.values.Get("balance") == "open", Limit: mostFound}
	if !q.Open && l.values.Has("balance") {
		return problem.BadRequest("balance must be open, or be left out")
	}
	answer := found[tillCustomer]{[]tillCustomer{}}
	err = s.DB.View(c.Request().Context(), func(tx *outbox.Tx) error {
		currency, err := stock.In(tx).ArticlesCurrency()
		if err != nil {
			return err
		}
		customers, err := views.In(tx).CustomersWithCredit(q)
		for _, one := range customers {
			if one.ID != till.WalkIn && one.ID != shop.Forgotten {
				answer.Items = append(answer.Items, tillCustomerOf(one, currency))
			}
		}
		return err
	})
	return ok(c, answer, err)
}

// postTillCustomer is POST /api/till/customers. Only the owner says how much a customer may owe, or owes already.
func (s *Service) postTillCustomer(c echo.Context) error {
	var form till.CustomerForm
	if err := readRequest(c, &form); err != nil {
		return err
	}
	namesMoney := form.Limit != "" || form.Debt != ""
	if namesMoney && !access.VisitorOf(c).MayOperate() {
		return &problem.Problem{Status: http.StatusForbidden, Name: access.Forbidden, Detail: "only the owner sets a limit or an old debt: send the name alone"}
	}
	var added tillCustomer
	err := s.DB.AtTill(c.Request().Context(), func(tx *outbox.Tx) error {
		id, err := journal.In(tx).AddCustomerAtTill(form, who(c))
		if err != nil {
			return err
		}
		added, err = readTillCustomer(tx, id)
		return err
	})
	return created(c, true, added, err)
}

func readTillCustomer(tx *outbox.Tx, id string) (tillCustomer, error) {
	currency, err := stock.In(tx).ArticlesCurrency()
	if err != nil {
		return tillCustomer{}, err
	}
	customer, _, err := shop.In(tx).Customer(id)
	if err != nil {
		return tillCustomer{}, err
	}
	credit, err := views.In(tx).CreditOf(customer)
	return tillCustomerOf(credit, currency), err
}

// putNewCustomerLimit is PUT /api/till/new-customers.
func (s *Service) putNewCustomerLimit(c echo.Context) error {
	var asked struct {
		Limit till.Typed `json:"limit"`
	}
	if err := readRequest(c, &asked); err != nil {
		return err
	}
	err := s.DB.AtTill(c.Request().Context(), func(tx *outbox.Tx) error { return journal.In(tx).SetNewCustomerLimit(asked.Limit, who(c)) })
	if err != nil {
		return err
	}
	return s.getTill(c)
}
