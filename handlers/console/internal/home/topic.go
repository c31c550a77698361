// Package home has the first page and Attention, which sum the other topics up, and the pages of the demo.
package home

import (
	"embed"

	"comanda/handlers/access"
	"comanda/handlers/acts/graph"
	"comanda/handlers/console/internal/backup"
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/reports"
	"comanda/handlers/console/internal/runs"
	"comanda/handlers/console/internal/settings"
	"comanda/handlers/console/internal/tickets"
	"comanda/handlers/console/internal/trends"
	"comanda/handlers/ops/whole"
	"comanda/handlers/settings/setup"
	"comanda/schema/breakit"
	"comanda/schema/health"
)

//go:embed templates words static
var files embed.FS

// Topic is the templates, texts and static files of these pages.
var Topic = &page.Topic{Name: "home", Files: files, Imports: []*page.Topic{settings.Topic, reports.Topic, orders.Topic, backup.Topic, runs.Topic, trends.Topic, tickets.Topic}}

// Pages has what these pages need. console.Options documents the fields of the same name.
type Pages struct {
	*page.Site
	SettingsPages *settings.Pages
	BackupPages   *backup.Pages

	Troubles   func() health.List
	Graph      graph.Graph
	Setup      *setup.Editor
	Keeper     *whole.Keeper
	NoUnsigned bool
	Break      breakit.Game

	lowRanked lowCache
}

// Routes lists the pages with their access levels.
func (c *Pages) Routes() []access.Route {
	all := []access.Route{
		c.Get("/", c.counter),
		c.Get("/attention", c.attention),
		c.Form("/attention/confirm", c.confirmSettle),
		c.Post("/attention/settle", c.settleItems),
		c.Post("/attention/undo", c.reopenItems),
		c.Get(differencesPath, c.differencesPage),
		c.Post(differencesPath, c.actOnDifferences),
	}
	if c.Break != nil {
		all = append(all, c.Get("/break", c.breakPage), c.Post("/break", c.pressButton))
	}
	if c.IsDemo {
		all = append(all, c.Get("/demo", c.demoPage), c.Get("/demo/checkout", c.demoCheckoutPage), c.Post("/demo/checkout", c.startDemoCheckout))
	}
	return all
}
