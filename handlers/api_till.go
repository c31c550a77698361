package handlers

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
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
)

// tillRoutes are the addresses of the till and its articles. The till's pages use no others.
func (s *Server) tillRoutes() []access.Route {
	get, post, put := http.MethodGet, http.MethodPost, http.MethodPut
	return []access.Route{
		{Method: get, Path: "/api/till", Level: access.TillView, Handler: s.getTill},
		{Method: get, Path: "/api/till/tiles", Level: access.TillView, Handler: s.listTiles},
		{Method: get, Path: "/api/till/journal", Level: access.TillView, Handler: s.listJournal},
		{Method: get, Path: "/api/till/journal/:id", Level: access.TillView, Handler: s.getJournalEntry},
		{Method: get, Path: "/api/articles", Level: access.TillView, Handler: s.listArticles},
		{Method: get, Path: "/api/articles/:id", Level: access.TillView, Handler: s.getArticle},
		{Method: get, Path: "/api/articles/:id/stock", Level: access.View, Handler: s.listStockMoves},
		{Method: get, Path: "/api/unmatched-lines", Level: access.View, Handler: s.listUnmatched},

		{Method: post, Path: "/api/till/sales", Level: access.Till, Handler: s.postSale},
		{Method: post, Path: "/api/till/returns", Level: access.Till, Handler: s.postReturn},
		{Method: post, Path: "/api/till/payments", Level: access.Till, Handler: s.postDebtPayment},
		{Method: post, Path: "/api/till/drawer", Level: access.Till, Handler: s.postCash},
		{Method: post, Path: "/api/till/customers", Level: access.Till, Handler: s.postTillCustomer},

		{Method: put, Path: "/api/till", Level: access.Operate, Handler: s.putTill},
		{Method: put, Path: "/api/till/new-customers", Level: access.Operate, Handler: s.putNewCustomerLimit},
		{Method: put, Path: "/api/articles/:id", Level: access.Operate, Handler: s.putArticle},
		{Method: post, Path: "/api/articles/:id/stock", Level: access.Operate, Handler: s.postStockMove},
		{Method: put, Path: "/api/unmatched-lines/:id", Level: access.Operate, Handler: s.matchLine},
	}
}

func tillProblem(r *till.Refusal) *Problem {
	p := badRequest(r.Why)
	if !r.Code.Invalid() {
		p = &Problem{Status: http.StatusConflict, Name: "conflict", State: string(r.Code), Detail: r.Why}
	}
	p.Refusal = r
	return p
}

// readRequest reads a body into a request. An unknown member is an error, so that a mistyped discount is never left out.
func readRequest(c echo.Context, into any) error {
	_, err := readMembers(c, into)
	return err
}

// readMembers is readRequest, and also returns the body's members, which tell an absent one from an empty one.
func readMembers(c echo.Context, into any) (map[string]any, error) {
	body, err := readJSON(c.Request())
	if err != nil {
		return nil, err
	}
	members, err := readObject(body)
	if err != nil {
		return nil, err
	}
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	var mistyped *json.UnmarshalTypeError
	if err = d.Decode(into); errors.As(err, &mistyped) {
		return nil, badRequest(fmt.Sprintf("%q is not what it should be", strings.TrimPrefix(mistyped.Field, "Request.")))
	} else if err != nil {
		return nil, badRequest(fmt.Sprintf("%.200s", strings.TrimPrefix(err.Error(), "json: ")))
	}
	return members, nil
}

// readTillAct is readRequest for an act that bears its cashier's name. It also reads ?preview=1.
func readTillAct(c echo.Context, into any, r *till.Request) (preview bool, err error) {
	if preview, err = previewAsked(c); err != nil {
		return false, err
	}
	r.Who = access.VisitorOf(c).Name()
	return preview, readRequest(c, into)
}

// created answers 201 with something new, and 200 otherwise.
func created(c echo.Context, isNew bool, v any, err error) error {
	if err == nil && isNew {
		return writeJSON(c, http.StatusCreated, v)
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
func (s *Server) postSale(c echo.Context) error {
	var cart till.Cart
	preview, err := readTillAct(c, &cart, &cart.Request)
	if err != nil {
		return err
	}
	ctx := c.Request().Context()
	var answer struct {
		store.TillOutcome
		Shortages []shortage `json:"shortages"`
	}
	before := s.levelsOf(ctx, cart) // the relay may change them as soon as the sale is booked
	if preview {
		answer.TillOutcome, err = s.director.PreviewSale(ctx, cart)
	} else {
		answer.TillOutcome, err = s.director.Sell(ctx, cart, s.opt.ClockDoubt(ctx))
	}
	answer.Shortages = []shortage{}
	for _, l := range answer.Goods() {
		if level := before[l.SKU].Stock; level != nil && l.Quantity.Above(*level) && !answer.Repeat {
			answer.Shortages = append(answer.Shortages, shortage{l.SKU, l.Name, level.Sub(l.Quantity).Short()})
		}
	}
	return created(c, !preview && !answer.Repeat, answer, triageProblem(err))
}

// levelsOf reads a cart's articles for their levels. A failure costs only the warnings, and stops no sale.
func (s *Server) levelsOf(ctx context.Context, cart till.Cart) (articles map[string]till.Article) {
	_ = s.opt.DB.View(ctx, func(tx *store.Tx) (err error) {
		articles, err = tx.ArticlesWith(cart.SKUs())
		return err
	})
	return articles
}

// postReturn is POST /api/till/returns.
func (s *Server) postReturn(c echo.Context) error {
	var back till.Back
	preview, err := readTillAct(c, &back, &back.Request)
	if err != nil {
		return err
	}
	return s.book(c, preview, func(tx *store.Tx) (store.TillOutcome, error) { return tx.BookReturn(back, preview) })
}

// postDebtPayment is POST /api/till/payments.
func (s *Server) postDebtPayment(c echo.Context) error {
	var p till.DebtPayment
	preview, err := readTillAct(c, &p, &p.Request)
	if err != nil {
		return err
	}
	return s.book(c, preview, func(tx *store.Tx) (store.TillOutcome, error) { return tx.BookPayment(p, preview) })
}

// postCash is POST /api/till/drawer.
func (s *Server) postCash(c echo.Context) error {
	var a till.CashAct
	preview, err := readTillAct(c, &a, &a.Request)
	if err != nil {
		return err
	}
	return s.book(c, preview, func(tx *store.Tx) (store.TillOutcome, error) { return tx.MoveCash(a, preview) })
}

// book answers an act with its entry: 201 with a new one, and 200 with a repeated or previewed one.
func (s *Server) book(c echo.Context, preview bool, act func(*store.Tx) (store.TillOutcome, error)) error {
	run := s.opt.DB.AtTill
	if preview {
		run = s.opt.DB.View
	}
	var out store.TillOutcome
	err := run(c.Request().Context(), func(tx *store.Tx) (err error) {
		out, err = act(tx)
		return err
	})
	return created(c, !preview && !out.Repeat, out, err)
}
