package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/server/httpjson"
	"comanda/handlers/server/problem"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// readRequest reads a body into a request. An unknown member is an error, so that a mistyped discount is never left out.
func readRequest(c echo.Context, into any) error {
	body, err := httpjson.Read(c.Request())
	if err != nil {
		return err
	}
	if _, err := readObject(body); err != nil {
		return err
	}
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	var mistyped *json.UnmarshalTypeError
	if err = d.Decode(into); errors.As(err, &mistyped) {
		return problem.BadRequest(fmt.Sprintf("%q is not what it should be", strings.TrimPrefix(mistyped.Field, "Request.")))
	} else if err != nil {
		return problem.BadRequest(fmt.Sprintf("%.200s", strings.TrimPrefix(err.Error(), "json: ")))
	}
	return nil
}

// readTillAct is readRequest for an act that bears its cashier's name. It also reads ?preview=1, and what is asked of the
// printer.
func readTillAct(c echo.Context, into any, r *till.Request) (preview bool, err error) {
	if err := notePrintWish(c); err != nil {
		return false, err
	}
	if preview, err = previewAsked(c); err != nil {
		return false, err
	}
	r.Who = access.VisitorOf(c).Name()
	if !preview { // a preview books nothing, so it needs no right
		r.Cashier = cashierOf(access.VisitorOf(c))
	}
	return preview, readRequest(c, into)
}

// created answers 201 with something new, and 200 otherwise.
func created(c echo.Context, isNew bool, v any, err error) error {
	if err == nil && isNew {
		return httpjson.Write(c, http.StatusCreated, v)
	}
	return ok(c, v, err)
}

// shortage warns of an article whose level a sale takes below 0.
type shortage struct {
	SKU   string       `json:"sku"`
	Name  string       `json:"name"`
	Stock money.Amount `json:"stock"` // after the sale
}

// postSale is POST /api/till/sales: 201 with a new sale, and 200 with a repeated or previewed one.
func (s *Service) postSale(c echo.Context) error {
	var cart till.Cart
	preview, err := readTillAct(c, &cart, &cart.Request)
	if err != nil {
		return err
	}
	ctx := c.Request().Context()
	var answer struct {
		journal.Outcome
		Shortages []shortage `json:"shortages"`
	}
	before := s.levelsOf(ctx, cart) // the relay may change them as soon as the sale is booked
	if preview {
		answer.Outcome, err = s.Director.PreviewSale(ctx, cart)
	} else {
		answer.Outcome, err = s.Director.Sell(ctx, cart, s.ClockDoubt(ctx))
	}
	answer.Shortages = []shortage{}
	for _, l := range answer.Goods() {
		if level := before[l.SKU].Stock; level != nil && l.Quantity.Above(*level) && !answer.Repeat {
			answer.Shortages = append(answer.Shortages, shortage{l.SKU, l.Name, level.Sub(l.Quantity).Short()})
		}
	}
	return s.answerAct(c, preview, answer.Outcome, answer, problem.OfTriage(err))
}

// levelsOf reads a cart's articles for their levels. A failure costs only the warnings, and stops no sale.
func (s *Service) levelsOf(ctx context.Context, cart till.Cart) (articles map[string]till.Article) {
	_ = s.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		articles, err = stock.In(tx).ArticlesWith(cart.SKUs())
		return err
	})
	return articles
}

// postReturn is POST /api/till/returns.
func (s *Service) postReturn(c echo.Context) error {
	var back till.Back
	preview, err := readTillAct(c, &back, &back.Request)
	if err != nil {
		return err
	}
	return s.book(c, preview, func(tx *outbox.Tx) (journal.Outcome, error) { return journal.In(tx).BookReturn(back, preview) })
}

// postDebtPayment is POST /api/till/payments.
func (s *Service) postDebtPayment(c echo.Context) error {
	var p till.DebtPayment
	preview, err := readTillAct(c, &p, &p.Request)
	if err != nil {
		return err
	}
	return s.book(c, preview, func(tx *outbox.Tx) (journal.Outcome, error) { return journal.In(tx).BookPayment(p, preview) })
}

// postCash is POST /api/till/drawer.
func (s *Service) postCash(c echo.Context) error {
	var a till.CashAction
	preview, err := readTillAct(c, &a, &a.Request)
	if err != nil {
		return err
	}
	return s.book(c, preview, func(tx *outbox.Tx) (journal.Outcome, error) { return journal.In(tx).MoveCash(a, preview) })
}

// book answers an act with its entry: 201 with a new one, and 200 with a repeated or previewed one.
func (s *Service) book(c echo.Context, preview bool, act func(*outbox.Tx) (journal.Outcome, error)) error {
	run := s.DB.AtTill
	if preview {
		run = s.DB.View
	}
	var out journal.Outcome
	err := run(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		out, err = act(tx)
		return err
	})
	return s.answerAct(c, preview, out, out, err)
}
