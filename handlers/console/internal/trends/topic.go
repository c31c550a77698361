package trends

import (
	"embed"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	runpages "comanda/handlers/console/internal/runs"
)

//go:embed templates words static
var files embed.FS

// Topic is the templates, texts and static files of these pages.
var Topic = &page.Topic{Name: "trends", Files: files, Imports: []*page.Topic{runpages.Topic}}

// Pages has what these pages need. console.Options documents the fields of the same name.
type Pages struct {
	*page.Site
}

// Routes lists the pages with their access levels.
func (c *Pages) Routes() []access.Route {
	return []access.Route{c.Get("/trends", c.overview), c.Get("/trend", c.trend)}
}
