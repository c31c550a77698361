package console

import (
	"bytes"
	"errors"
	"net/http"
	"strings"
	"unicode/utf8"

	"comanda/handlers/access"
	"comanda/handlers/internal/articlelist"
	"comanda/handlers/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
)

// articleRoutes name an article in the query, since a code may be any text.
func (c *Console) articleRoutes() []access.Route {
	return []access.Route{
		c.get("/articles", c.articles),
		c.get("/articles/export", c.exportArticles),
		c.get("/articles/import", c.articlesImportPage),
		c.post("/articles/import", c.withUpload(c.importArticles)),
		c.route(http.MethodGet, "/articles/stock", access.Operate, c.stockPage),
		c.post("/articles/stock", c.moveStock),
		c.get(unmatchedPath, c.unmatchedPage),
		c.post(unmatchedPath, c.matchLine),
		c.get("/article", c.article),
		c.post("/article", c.saveArticle),
	}
}

const articlesOnAPage = 50

type articlesView struct {
	Text, Show  string // Show is "", "low" or "archived"
	After, More string // the codes after which this page and the next begin
	Rows        []till.Article
	KeepsStock  bool
}

// articles is GET /articles. A scanned or typed code leads straight to its article.
func (c *Console) articles(v *visit) error {
	if err := v.plainQuery(); err != nil {
		return err
	}
	s := articlesView{Text: strings.TrimSpace(v.QueryParam("q")), Show: v.QueryParam("show"), After: v.QueryParam("after")}
	var coded bool
	err := v.view(func(tx *store.Tx) (err error) {
		if s.KeepsStock, err = tx.KeepsStock(); err == nil {
			s.Rows, coded, err = findArticles(tx, store.ArticleFilter{Words: s.Text, Low: s.Show == "low", Archived: s.Show == "archived", After: s.After, Limit: articlesOnAPage + 1})
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case coded && len(s.Rows) == 1:
		return v.back(articlePath(s.Rows[0].SKU))
	case len(s.Rows) > articlesOnAPage:
		s.Rows, s.More = s.Rows[:articlesOnAPage], s.Rows[articlesOnAPage-1].SKU
	}
	return v.show(http.StatusOK, "articles", sheet{Body: s})
}

// findArticles takes the filter's words for a code or a barcode first.
func findArticles(tx *store.Tx, f store.ArticleFilter) (found []till.Article, coded bool, err error) {
	if f.Words != "" && !f.Archived {
		if found, err = tx.ArticlesCoded(f.Words); err != nil || len(found) > 0 {
			return found, true, err
		}
	} else if a, known, err := tx.Article(f.Words); err != nil || known {
		return []till.Article{a}, true, err
	}
	found, err = tx.Articles(f)
	return found, false, err
}

// plainQuery refuses a query with bytes that no text in the database can hold, such as those of a garbled scan.
func (v *visit) plainQuery() error {
	for _, values := range v.QueryParams() {
		if !utf8.ValidString(values[0]) || strings.ContainsRune(values[0], 0) {
			return refusal{http.StatusBadRequest, "articles.garbled", ""}
		}
	}
	return nil
}

// exportArticles is GET /articles/export.
func (c *Console) exportArticles(v *visit) error {
	table, err := articlelist.Export(v.Request().Context(), c.opt.DB, v.lang.code)
	if err != nil {
		return err
	}
	file := bytes.NewBufferString(spreadsheet.BOM)
	if err := spreadsheet.WriteCSV(file, table); err != nil {
		return err
	}
	v.Response().Header().Set("Content-Disposition", `attachment; filename="comanda-articles-`+v.lang.time(c.opt.DB.Now().UnixMilli(), "2006-01-02")+`.csv"`)
	return v.Blob(http.StatusOK, spreadsheet.TypeCSV, file.Bytes())
}

func articlePath(sku string) string { return "/article?" + string(queryWith("sku", sku)) }

// articleRefusal returns the sentence and the code of a *till.Refusal. Other errors have neither.
func (l *language) articleRefusal(err error) (string, till.Code) {
	var r *till.Refusal
	if !errors.As(err, &r) {
		return "", ""
	}
	return l.sayOr("till.refused."+string(r.Code), r.Why, "Name", r.Name, "Amount", r.Amount), r.Code
}

// articlePrice is "MXN 12.50", with "/kg" where that applies.
func (l *language) articlePrice(a till.Article) string {
	if a.Price == nil {
		return l.say("articles.open_price")
	}
	return l.amount(a.Price.String(), string(a.Currency)) + map[till.Unit]string{till.Kilo: "/kg"}[a.Unit]
}

// shelf writes a quantity with the region's decimal mark.
func (l *language) shelf(n money.Amount, unit till.Unit) string {
	mark := strings.Trim(l.numbers.Sprintf("%.1f", 0.0), "0")
	return strings.NewReplacer(".", mark, "-", "−").Replace(n.String()) + map[till.Unit]string{till.Kilo: "\u00a0kg"}[unit]
}
