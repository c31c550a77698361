package home

import (
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/manual"
)

// demoSheet is the data of the demo's ways in.
type demoSheet struct {
	Lesson string // the address of the manual's page
	Break  bool   // this system can play "Break it"
}

// demoPage is GET /demo: what comanda is, and the ways into the sample.
func (c *Pages) demoPage(v *page.Visit) error {
	return v.Show(http.StatusOK, "demo", page.Sheet{Body: demoSheet{Lesson: manual.Address("lesson", v.Lang.Code), Break: c.Break != nil}})
}
