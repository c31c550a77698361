package api

import (
	"encoding/json"
	"errors"
	"net/http"

	"github.com/labstack/echo/v4"

	"comanda/handlers/acts"
	"comanda/handlers/server/httpjson"
	"comanda/handlers/server/problem"
	"comanda/handlers/shop/order"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// getCredit is GET /api/customers/{id}/credit: the customer's limits by currency, all on one page.
func (s *Service) getCredit(c echo.Context) error {
	id, err := customerID(c)
	if err != nil {
		return err
	}
	p, err := readPage(c.Request().Context(), s.DB, list{limit: mostLimit}, "credit", func(r shop.Credit) string { return r.Currency },
		func(tx *outbox.Tx, limit int) ([]shop.Credit, error) {
			terms, err := shop.In(tx).Terms(id, "") // the customer that a PUT would change
			if err != nil {
				return nil, err
			}
			return shop.In(tx).Credits(terms.CustomerID, "", terms.CustomerID, limit)
		})
	return ok(c, p, err)
}

// putCredit is PUT /api/customers/{id}/credit: it sets one limit and answers the row that stands then.
func (s *Service) putCredit(c echo.Context) error {
	id, err := customerID(c)
	if err != nil {
		return err
	}
	body, err := httpjson.Read(c.Request())
	if err != nil {
		return err
	}
	limit, currency, err := decodeLimit(body)
	if err != nil {
		return err
	}
	var row shop.Credit
	err = s.DB.Update(c.Request().Context(), func(tx *outbox.Tx) error {
		customer, err := acts.CustomerChange{Customer: id, Limit: limit.String(), Currency: currency}.Carry(tx, who(c))
		row = shop.Credit{CustomerID: customer.ID, Currency: currency, Limit: limit.String(), UpdatedAt: tx.Now()}
		return err
	})
	return ok(c, row, creditProblem(err))
}

func customerID(c echo.Context) (string, error) {
	id := pathID(c)
	if fault := order.CheckID("customer id", id); fault != "" {
		return "", &problem.Problem{Status: http.StatusUnprocessableEntity, Name: "invalid-credit", Detail: fault}
	}
	return id, nil
}

// decodeLimit reads {"limit":"5000.00","currency":"MXN"}. The limit may be a number too, written
// without an exponent; either way it is read digit by digit.
func decodeLimit(body []byte) (money.Amount, string, error) {
	fields, err := readObject(body, "limit", "currency")
	if err != nil {
		return money.Amount{}, "", err
	}
	var faults []order.Fault
	currency, isText := fields["currency"].(string)
	if _, err := order.ParseAmount("0", currency); err != nil || !isText {
		faults = append(faults, order.Fault{Pointer: "/currency", Detail: "must be a currency that ISO 4217 knows, in upper case, such as MXN"})
	}
	var limit money.Amount
	switch given := fields["limit"].(type) {
	case string:
		limit, err = order.ParseAmount(given, currency)
	case json.Number:
		limit, err = order.ParseAmount(given.String(), currency)
	default:
		err = errors.New(`must be a decimal number, such as "5000.00"`)
	}
	if err != nil && (len(faults) == 0 || fields["limit"] == nil) {
		faults = append(faults, order.Fault{Pointer: "/limit", Detail: err.Error()})
	}
	if len(faults) > 0 {
		return money.Amount{}, "", &problem.Problem{Status: http.StatusUnprocessableEntity, Name: "invalid-credit",
			Detail: faults[0].Pointer + " " + faults[0].Detail, Faults: faults}
	}
	return limit, currency, nil
}
