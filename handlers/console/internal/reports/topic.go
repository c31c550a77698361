// Package reports has the figures of a day or a period, the comparison with a gateway's statement, and the centre of a chain.
package reports

import (
	"embed"
	"html/template"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/schema/money"
)

//go:embed templates words static
var files embed.FS

// Topic is the templates, texts and static files of these pages.
var Topic = &page.Topic{Name: "reports", Files: files, Funcs: funcs}

// funcs build the views of the parts that other topics call.
func funcs(l *page.Language) template.FuncMap {
	return template.FuncMap{
		"drawerchip": func(difference money.Amount, currency string) drawerChip {
			return newDrawerChip(l, difference, currency)
		},
	}
}

// Pages has what these pages need. console.Options documents the fields of the same name.
type Pages struct {
	*page.Site
}

// Routes lists the pages with their access levels.
func (c *Pages) Routes() []access.Route {
	return []access.Route{
		c.Get("/reports", c.reports),
		c.Get("/reports/articles", c.articlesReport),
		c.Get("/reports/cashiers", c.cashiersReport),
		c.Get("/reports/debts", c.debtsReport),
		c.Get(lossesPath, c.lossesReport),
		c.Get(stockPath, c.stockReport),
		c.Get("/day", c.day),
		c.Get("/day/receipts", c.downloadReceipts),
		c.Get("/reconcile", c.reconcilePage),
		c.Post("/reconcile", c.WithUpload(c.reconcile)),
		c.Get("/centre", c.centre),
		c.Get("/centre/orders", c.boxOrders),
	}
}
