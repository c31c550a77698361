package api

import (
	"cmp"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/server/problem"
	"comanda/handlers/shop/order"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// listArticles is GET /api/articles. ?code= finds a scanned or typed code, and ?q= the words of a name.
func (s *Service) listArticles(c echo.Context) error {
	l, err := readList(c, "code", "q", "low", "archived")
	if err != nil {
		return err
	}
	f := stock.ArticleFilter{Words: l.values.Get("q"), Low: l.values.Get("low") == "1", Archived: l.values.Get("archived") == "1"}
	if f.After, err = l.after("articles"); err != nil {
		return err
	}
	if text := f.Words + f.After + l.values.Get("code"); !utf8.ValidString(text) || strings.ContainsRune(text, 0) {
		return problem.BadRequest("this is no text: scan or type it again")
	}
	var answer struct {
		page[shownArticle]
		Meant string `json:"meant_code,omitempty"` // by a scanner whose keyboard layout is not the computer's
	}
	p, err := readPage(c.Request().Context(), s.DB, l, "articles", func(a till.Article) string { return a.SKU },
		func(tx *outbox.Tx, limit int) ([]till.Article, error) {
			f.Limit = limit
			if !l.values.Has("code") {
				return stock.In(tx).Articles(f)
			}
			coded, err := stock.In(tx).ArticlesCoded(l.values.Get("code"))
			if err != nil {
				return nil, err
			}
			if len(coded) == 0 {
				answer.Meant, err = stock.In(tx).MeantCode(l.values.Get("code"))
			}
			return coded, err
		})
	answer.Items, answer.Next = []shownArticle{}, p.Next
	for _, a := range p.Items {
		answer.Items = append(answer.Items, showArticle(c, a))
	}
	return ok(c, answer, err)
}

// shownArticle is an article in an answer. The JSON of a till.Article has no cost, so only showArticle can let one out.
type shownArticle struct {
	till.Article
	ShownCost *money.Amount `json:"cost,omitempty"`
	Warning   string        `json:"warning,omitempty"`
}

// showArticle adds the cost for a visitor who may see it.
func showArticle(c echo.Context, a till.Article) shownArticle {
	shown := shownArticle{Article: a}
	if !access.VisitorOf(c).SeesCosts() {
		return shown
	}
	shown.ShownCost = a.Cost
	if a.SellsAtLoss() {
		shown.Warning = fmt.Sprintf("its cost with tax is %s, above its price of %s: correct one of them, unless it is meant to sell at a loss", a.WithTax(*a.Cost), a.Price)
	}
	return shown
}

// markedArticle is an article with the mark that a count of its shelf names.
type markedArticle struct {
	shownArticle
	Mark      int64             `json:"mark"`
	VendorIDs []stock.ArticleID `json:"vendor_ids,omitempty"`
}

func (m *markedArticle) read(c echo.Context, tx *outbox.Tx) (err error) {
	sku := pathID(c)
	var found bool
	if order.CheckID("", sku) == "" {
		m.Article, found, err = stock.In(tx).Article(sku)
	}
	if err != nil || !found {
		return cmp.Or[error](err, problem.NotFound("no article has this code"))
	}
	m.shownArticle = showArticle(c, m.Article)
	m.VendorIDs, err = stock.In(tx).ArticleIDs(m.SKU)
	if err != nil {
		return err
	}
	m.Mark, err = stock.In(tx).StockMark()
	return err
}

// getArticle is GET /api/articles/{sku}.
func (s *Service) getArticle(c echo.Context) error {
	var a markedArticle
	err := s.DB.View(c.Request().Context(), func(tx *outbox.Tx) error { return a.read(c, tx) })
	return ok(c, a, err)
}

// putArticle is PUT /api/articles/{sku}. With If-None-Match: * it replaces none.
func (s *Service) putArticle(c echo.Context) error {
	sku := pathID(c)
	patch, namedSKU, err := readArticlePatch(c)
	if err != nil {
		return err
	}
	if fault := order.CheckID("an article's code", sku); fault != "" {
		return till.Refuse(till.BadID, sku, "", "%s", fault)
	}
	if namedSKU != "" && namedSKU != sku {
		return till.Refuse(till.BadID, sku, "", "the body names another sku than the address")
	}
	var a till.Article
	var added bool
	err = s.DB.AtTill(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		if c.Request().Header.Get("If-None-Match") == "*" {
			if was, taken, err := stock.In(tx).Article(sku); err != nil || taken {
				return cmp.Or[error](err, till.Refuse(till.CodeTaken, was.Name, sku, "%q is the code of %q already", sku, was.Name))
			}
		}
		a, added, err = stock.In(tx).PatchArticle(sku, patch.Replacing(), who(c))
		return err
	})
	return created(c, added, showArticle(c, a), err)
}

// postStockMove is POST /api/articles/{sku}/stock: goods were received, counted or lost.
func (s *Service) postStockMove(c echo.Context) error {
	var act till.StockAction
	if err := readRequest(c, &act); err != nil {
		return err
	}
	var answer struct {
		till.Move
		Article markedArticle `json:"article"`
	}
	if err := s.DB.View(c.Request().Context(), func(tx *outbox.Tx) error { return answer.Article.read(c, tx) }); err != nil {
		return err
	}
	var added bool
	err := s.DB.AtTill(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		if answer.Move, added, err = stock.In(tx).MoveStock(pathID(c), act, access.VisitorOf(c).Name()); err != nil {
			return err
		}
		return answer.Article.read(c, tx)
	})
	answer.Article.Mark = max(answer.Article.Mark, answer.Seq)
	return created(c, added, answer, err)
}

// listStockMoves is GET /api/articles/{sku}/stock.
func (s *Service) listStockMoves(c echo.Context) error {
	l, err := readList(c)
	if err != nil {
		return err
	}
	before, err := l.before("stock")
	if err != nil {
		return err
	}
	p, err := readPage(c.Request().Context(), s.DB, l, "stock", func(m till.Move) string { return number(m.Seq) },
		func(tx *outbox.Tx, limit int) ([]till.Move, error) {
			var a markedArticle
			if err := a.read(c, tx); err != nil {
				return nil, err
			}
			return stock.In(tx).StockMoves(a.SKU, before, limit)
		})
	return ok(c, p, err)
}
