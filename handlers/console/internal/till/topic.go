// Package till has the pages of a cashier, and the papers that she prints. Its scripts act through the public API alone.
package till

import (
	"embed"
	"net/http"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/printing"
)

//go:embed templates words static
var files embed.FS

// Topic is the templates, texts and static files of these pages.
var Topic = &page.Topic{Name: "till", Files: files}

// Pages has what these pages need. console.Options documents the fields of the same name.
type Pages struct {
	*page.Site
	Printing *printing.Spooler
}

// Routes lists the pages with their access levels.
func (c *Pages) Routes() []access.Route {
	screen := func(path, name, title string) access.Route {
		return c.Route(http.MethodGet, path, access.TillView, func(v *page.Visit) error { return c.tillPage(v, name, title) })
	}
	return []access.Route{
		screen("/till", "till", "till.title"),
		screen("/till/return", "till_return", "till_return.title"),
		screen("/till/drawer", "till_drawer", "till_drawer.title"),
		screen("/till/receive", "till_receive", "till_receive.title"),
		c.Route(http.MethodGet, "/till/paper/:id", access.TillView, c.paper),
		c.Route(http.MethodGet, "/till/account/:id", access.TillView, c.accountPaper),
		c.Form(printersPath, c.printers),
		c.Post(printersPath, c.setPrinter),
		c.Post(printersPath+"/remove", c.removePrinter),
		c.Post(printersPath+"/test", c.testPrinter),
	}
}
