package articles

import (
	"cmp"
	"errors"
	"net/http"
	"strconv"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
)

// UnmatchedPath is the page of the lines that name no article.
const UnmatchedPath = "/articles/unmatched"

const linesOnAPage = 25

// unmatchedLines is a page of the lines that name no article, or one of them with a search for its article.
type unmatchedLines struct {
	State stock.LineState
	Rows  []stock.UnmatchedLine
	Names page.OrderNames // of their newest orders
	Older int64           // the next page begins below it

	Line  *stock.UnmatchedLine
	Text  string
	Found []till.Article
}

// unmatchedPage is GET /articles/unmatched?state=, or for one line ?line= with a search in ?q=.
func (c *Pages) unmatchedPage(v *page.Visit) error {
	if err := plainQuery(v); err != nil {
		return err
	}
	s := unmatchedLines{State: cmp.Or(stock.LineState(v.QueryParam("state")), stock.LineOpen), Text: strings.TrimSpace(v.QueryParam("q"))}
	if !s.State.Known() {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	before, _ := strconv.ParseInt(v.QueryParam("before"), 10, 64) // 0 begins with the newest
	err := v.View(func(tx *outbox.Tx) error {
		if id := v.QueryParam("line"); id != "" {
			return s.readLine(tx, id)
		}
		return s.readList(tx, before)
	})
	if err != nil {
		return err
	}
	return v.Show(http.StatusOK, "articles_unmatched", page.Sheet{Body: s.view(v)})
}

func (s *unmatchedLines) readList(tx *outbox.Tx, before int64) error {
	rows, err := stock.In(tx).UnmatchedLines(s.State, before, linesOnAPage+1)
	if err != nil {
		return err
	}
	rows, more := shop.Page(rows, linesOnAPage)
	if more {
		s.Older = rows[len(rows)-1].Seq
	}
	s.Rows = rows
	s.Names, err = page.NameOrders(tx, rows, func(u stock.UnmatchedLine) string { return u.OrderID })
	return err
}

func (s *unmatchedLines) readLine(tx *outbox.Tx, id string) error {
	u, found, err := stock.In(tx).UnmatchedLine(id)
	if err != nil {
		return err
	}
	if !found {
		return page.Refusal{Status: http.StatusNotFound, Word: "unmatched.gone"}
	}
	s.Line = &u
	if s.Text == "" && u.Proposed != nil {
		s.Found = []till.Article{*u.Proposed}
		return nil
	}
	s.Found, _, err = findArticles(tx, stock.ArticleFilter{Words: cmp.Or(s.Text, u.Name, u.SKU), Limit: linesOnAPage})
	return err
}

// matchLine is POST /articles/unmatched.
func (c *Pages) matchLine(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	match, who := stock.LineMatch{SKU: f.Get("sku"), NoStock: f.Has("no-stock")}, v.Who()
	var m stock.MatchedLine
	err = c.DB.AtTill(v.Request().Context(), func(tx *outbox.Tx) (err error) {
		m, err = stock.In(tx).MatchLine(f.Get("line"), match, who)
		return err
	})
	_, refused := articleRefusal(v.Lang, err)
	switch {
	case errors.Is(err, outbox.ErrNotFound):
		return v.Done(UnmatchedPath, v.Lang.Say("unmatched.gone"))
	case refused == till.HasWarehouse:
		return page.Refusal{Status: http.StatusConflict, Word: "articles.warehouse"}
	case refused != "":
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	case err != nil:
		return err
	}
	line := page.Visible(cmp.Or(m.Name, m.SKU))
	if match.NoStock || m.Article.Untracked {
		return v.Done(UnmatchedPath, v.Lang.Say("unmatched.done_no_stock", "Line", line))
	}
	a := m.Article
	return v.Done(UnmatchedPath, v.Lang.Say("unmatched.done", "Line", line, "Name", page.Visible(a.Name), "Change", v.Lang.Shelf(m.Change, a.Unit), "Stock", v.Lang.Shelf(*a.Stock, a.Unit)))
}
