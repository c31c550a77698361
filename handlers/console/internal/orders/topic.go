// Package orders has the orders with their money, those that wait for a person, and the connected shops with their messages.
package orders

import (
	"embed"
	"html/template"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/reports"
	"comanda/handlers/console/internal/till"
	"comanda/handlers/settings/setup"
	"comanda/handlers/shop/classify"
)

//go:embed templates words static
var files embed.FS

// Topic is the templates, texts and static files of these pages.
var Topic = &page.Topic{Name: "orders", Files: files, Imports: []*page.Topic{reports.Topic, till.Topic}, Funcs: funcs}

// funcs build the views of the parts that other topics call.
func funcs(l *page.Language) template.FuncMap {
	return template.FuncMap{
		"heldCauseView":    func(s CauseSheet) causeView { return newCauseView(l, s) },
		"stuckStepButtons": func(s StuckStep) []linkButton { return stuckStepButtons(l, s) },
	}
}

// Pages has what these pages need. console.Options documents the fields of the same name.
type Pages struct {
	*page.Site
	Rules       *classify.Rules
	Setup       *setup.Editor
	ListFailure func(source string) error
}

// Routes lists the pages with their access levels.
func (c *Pages) Routes() []access.Route {
	return []access.Route{
		c.Get("/orders", c.orders),
		c.Get("/orders/:id", c.order),
		c.Get("/orders/:id/receipt", c.receipt),
		c.Get("/orders/:id/slip", c.slip),
		c.Get("/search", c.search),

		c.Form("/money", c.moneyForm),
		c.Post("/money", c.actOnMoney),
		c.Form("/refund", c.refundForm),
		c.Post("/refund", c.giveBack),
		c.Post("/refund/paid", c.notePaid),
		c.Post("/refund/undo", c.undoRefund),

		c.Get("/waiting", c.waiting),
		c.Form("/waiting/confirm", c.confirmChoice),
		c.Post("/waiting/confirm", page.ToConfirmation),
		c.Post("/waiting/act", c.choose),
		c.Post("/waiting/undo", c.undoChoice),

		c.Get("/sources", c.sources),
		c.Post("/sources/gap", c.closeGap),
		c.Get("/deliveries", c.deliveries),
		c.Get("/deliveries/:id", c.delivery),
		c.Post("/deliveries/retry", c.retryDeliveries),
	}
}
