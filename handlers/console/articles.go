package console

import (
	"bytes"
	"errors"
	"net/http"
	"strings"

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
		c.post("/articles", c.savePrices),
		c.route(http.MethodGet, "/articles/prices", access.Operate, c.percentPage),
		c.post("/articles/prices", c.savePercent),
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
	if !isPlainText(v.QueryParams()) {
		return refusal{http.StatusBadRequest, "articles.garbled", ""}
	}
	return nil
}

// exportArticles is GET /articles/export.
func (c *Console) exportArticles(v *visit) error {
	if err := v.plainQuery(); err != nil {
		return err
	}
	if q := readArticleQuery(v.QueryParams()); q.Show == "low" {
		return exportLow(v, q)
	}
	table, err := articlelist.Export(v.Request().Context(), c.opt.DB, v.lang.code)
	if err != nil {
		return err
	}
	return v.downloadArticles("articles", table)
}

func (v *visit) downloadArticles(name string, table spreadsheet.Table) error {
	file := bytes.NewBufferString(spreadsheet.BOM)
	if err := spreadsheet.WriteCSV(file, table); err != nil {
		return err
	}
	v.Response().Header().Set("Content-Disposition", `attachment; filename="comanda-`+name+"-"+v.lang.time(v.console.opt.DB.Now().UnixMilli(), "2006-01-02")+`.csv"`)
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
