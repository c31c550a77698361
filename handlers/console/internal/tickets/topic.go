// Package tickets has the tickets and the acts on them, and the technical pages: relays, graph and checks.
package tickets

import (
	"context"
	"embed"
	"html/template"

	"comanda/handlers/access"
	"comanda/handlers/acts/graph"
	"comanda/handlers/console/internal/backup"
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/runs"
)

//go:embed templates words
var files embed.FS

// Topic is the templates, texts and static files of these pages.
var Topic = &page.Topic{Name: "tickets", Files: files, Imports: []*page.Topic{orders.Topic, runs.Topic}, Funcs: funcs}

func funcs(l *page.Language) template.FuncMap {
	return template.FuncMap{"ticketname": func(id int64) string { return ticketHeading(l, id) }}
}

// Pages has what these pages need. console.Options documents the fields of the same name.
type Pages struct {
	*page.Site
	Graph    graph.Graph
	Settings []page.Setting
	Backups  backup.Backups
	Sample   func(context.Context) (orderID string, err error)

	Truth Truth
}

// Routes lists the pages with their access levels.
func (c *Pages) Routes() []access.Route {
	return []access.Route{
		c.Get("/rail", c.rail),
		c.Get("/tickets/:id", c.ticket),
		c.Form("/rail/confirm", c.confirm),
		c.Post("/rail/confirm", page.ToConfirmation),
		c.Post("/rail/act", c.act),
		c.Post("/rail/undo", c.undoAct),

		c.Get("/relay", c.relay),
		c.Post("/relay", c.setRelay),
		c.Post("/targets/:id", c.setTarget),
		c.Post("/sample", c.sendSample),
		c.Get("/graph", c.graph),
		c.Get("/truth", c.truthPage),
		c.Post("/truth", c.askTruth),
	}
}
