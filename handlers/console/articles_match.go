package console

import (
	"cmp"
	"errors"
	"net/http"
	"strconv"
	"strings"

	"comanda/schema/till"
	"comanda/store"
)

const (
	unmatchedPath = "/articles/unmatched"
	linesOnAPage  = 25
)

// unmatchedView lists the lines that name no article, or has one of them with a search for its article.
type unmatchedView struct {
	State store.LineState
	Rows  []store.UnmatchedLine
	Names orderNames // of their newest orders
	Older int64      // the next page begins below it

	Line  *store.UnmatchedLine
	Text  string
	Found []till.Article
}

// unmatchedPage is GET /articles/unmatched?state=, or for one line ?line= with a search in ?q=.
func (c *Console) unmatchedPage(v *visit) error {
	if err := v.plainQuery(); err != nil {
		return err
	}
	s := unmatchedView{State: cmp.Or(store.LineState(v.QueryParam("state")), store.LineOpen), Text: strings.TrimSpace(v.QueryParam("q"))}
	if !s.State.Known() {
		return refusal{http.StatusBadRequest, "error.form", ""}
	}
	before, _ := strconv.ParseInt(v.QueryParam("before"), 10, 64) // 0 begins with the newest
	err := v.view(func(tx *store.Tx) error {
		if id := v.QueryParam("line"); id != "" {
			return s.readLine(tx, id)
		}
		return s.readList(tx, before)
	})
	if err != nil {
		return err
	}
	return v.show(http.StatusOK, "articles_unmatched", sheet{Body: s})
}

func (s *unmatchedView) readList(tx *store.Tx, before int64) error {
	rows, err := tx.UnmatchedLines(s.State, before, linesOnAPage+1)
	if err != nil {
		return err
	}
	rows, more := store.Page(rows, linesOnAPage)
	if more {
		s.Older = rows[len(rows)-1].Seq
	}
	s.Rows = rows
	s.Names, err = nameOrders(tx, rows, func(u store.UnmatchedLine) string { return u.OrderID })
	return err
}

func (s *unmatchedView) readLine(tx *store.Tx, id string) error {
	u, found, err := tx.UnmatchedLine(id)
	if err != nil {
		return err
	}
	if !found {
		return refusal{http.StatusNotFound, "unmatched.gone", ""}
	}
	s.Line = &u
	if s.Text == "" && u.Proposed != nil {
		s.Found = []till.Article{*u.Proposed}
		return nil
	}
	s.Found, _, err = findArticles(tx, store.ArticleFilter{Words: cmp.Or(s.Text, u.Name, u.SKU), Limit: linesOnAPage})
	return err
}

// matchLine is POST /articles/unmatched.
func (c *Console) matchLine(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	match, who := store.LineMatch{SKU: f.Get("sku"), NoStock: f.Has("no-stock")}, v.who()
	var m store.MatchedLine
	err = c.opt.DB.AtTill(v.Request().Context(), func(tx *store.Tx) (err error) {
		m, err = tx.MatchLine(f.Get("line"), match, who)
		return err
	})
	_, refused := v.lang.articleRefusal(err)
	switch {
	case errors.Is(err, store.ErrNotFound):
		return v.done(unmatchedPath, v.lang.say("unmatched.gone"))
	case refused == till.HasWarehouse:
		return refusal{http.StatusConflict, "articles.warehouse", ""}
	case refused != "":
		return refusal{http.StatusBadRequest, "error.form", ""}
	case err != nil:
		return err
	}
	line := visible(cmp.Or(m.Name, m.SKU))
	if match.NoStock || m.Article.Untracked {
		return v.done(unmatchedPath, v.lang.say("unmatched.done_no_stock", "Line", line))
	}
	a := m.Article
	return v.done(unmatchedPath, v.lang.say("unmatched.done", "Line", line, "Name", visible(a.Name), "Change", v.lang.shelf(m.Change, a.Unit), "Stock", v.lang.shelf(*a.Stock, a.Unit)))
}
