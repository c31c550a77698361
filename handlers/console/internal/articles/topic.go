// Package articles has the articles of a shop: their list, prices, stock and import.
package articles

import (
	"embed"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
)

//go:embed templates words static
var files embed.FS

// Topic is the templates, texts and static files of these pages.
var Topic = &page.Topic{Name: "articles", Files: files}

// Pages has what these pages need. console.Options documents the fields of the same name.
type Pages struct {
	*page.Site
}

// Routes lists the pages with their access levels.
func (c *Pages) Routes() []access.Route {
	return []access.Route{
		c.Get("/articles", c.articles),
		c.Post("/articles", c.savePrices),
		c.Form("/articles/prices", c.percentPage),
		c.Post("/articles/prices", c.savePercent),
		c.Form("/articles/tax", c.taxPage),
		c.Post("/articles/tax", c.saveTax),
		c.Get("/articles/export", c.exportArticles),
		c.Get("/articles/import", c.articlesImportPage),
		c.Post("/articles/import", c.WithUpload(c.importArticles)),
		c.Form("/articles/stock", c.stockPage),
		c.Post("/articles/stock", c.moveStock),
		c.Form(correctionPath, c.correctionPage),
		c.Post(correctionPath, c.saveCorrection),
		c.Get(UnmatchedPath, c.unmatchedPage),
		c.Post(UnmatchedPath, c.matchLine),
		c.Get("/article", c.article),
		c.Post("/article", c.saveArticle),
	}
}
