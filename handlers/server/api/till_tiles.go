package api

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/labstack/echo/v4"

	"comanda/handlers/server/problem"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/stock"
	"comanda/store/views"
)

// tile is what the till needs of an article to show it and to put it into a cart.
type tile struct {
	SKU   string        `json:"sku"`
	Name  string        `json:"name"`
	Unit  till.Unit     `json:"unit"`
	Price *money.Amount `json:"price"`
}

// tilePage is a page of tiles. Only the first has the departments.
type tilePage struct {
	page[tile]
	Departments []string `json:"departments,omitempty"`
}

// listTiles is GET /api/till/tiles. Its pages run from A to Z, and the first has the likeliest articles in front of that.
func (s *Service) listTiles(c echo.Context) error {
	l, err := readList(c, "department")
	if err != nil {
		return err
	}
	f := stock.ArticleFilter{Department: l.values.Get("department")}
	if f.After, err = l.after("tiles"); err != nil {
		return err
	}
	if text := f.Department + f.After; !utf8.ValidString(text) || strings.ContainsRune(text, 0) {
		return problem.BadRequest("this is no text: choose the department again")
	}
	answer := tilePage{page: page[tile]{Items: []tile{}}}
	var first []till.Article
	byName, err := readPage(c.Request().Context(), s.DB, l, "tiles", func(a till.Article) string { return a.SKU },
		func(tx *outbox.Tx, limit int) (all []till.Article, err error) {
			f.Limit = limit
			if f.After != "" {
				return stock.In(tx).Articles(f)
			}
			err = tx.Together(db.Into(&answer.Departments, stock.In(tx).Departments),
				func() (err error) { first, err = views.In(tx).FirstTiles(f.Department); return err },
				func() (err error) { all, err = stock.In(tx).Articles(f); return err })
			return all, err
		})
	answer.Next = byName.Next
	for _, a := range slices.Concat(first, byName.Items) {
		if !slices.ContainsFunc(answer.Items, func(t tile) bool { return t.SKU == a.SKU }) {
			answer.Items = append(answer.Items, tile{a.SKU, a.Name, a.Unit, a.Price})
		}
	}
	return ok(c, answer, err)
}
