// Package customers has the customers, their credit limits, debts and payments.
package customers

import (
	"embed"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
)

//go:embed templates words static
var files embed.FS

// Topic is the templates, texts and static files of these pages.
var Topic = &page.Topic{Name: "customers", Files: files}

// Pages has what these pages need. console.Options documents the fields of the same name.
type Pages struct {
	*page.Site
	Presets map[string]string
}

// Routes lists the pages with their access levels.
func (c *Pages) Routes() []access.Route {
	return []access.Route{
		c.Get("/customers", c.customers),
		c.Post("/customers", c.saveCustomer),
		c.Get("/customers/:id", c.customer),
		c.Get("/credit/slip", c.paymentSlip),
		c.Get("/credit/confirm", c.confirmPosting),
		c.Post("/credit/mode", c.setBookMode),
		c.Post("/credit/note", c.notePosting),
		c.Get("/credit/correct", c.correctionPage),
		c.Post("/credit/correct", c.correctCharge),
		c.Post("/credit/undo", c.undoPayment),
		c.Get("/credit/import", c.importPage),
		c.Post("/credit/import", c.WithUpload(c.importCredit)),
	}
}
