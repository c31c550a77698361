package home

import (
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/manual"
)

// demoView is the demo's ways in.
type demoView struct {
	LessonHref  string
	OffersBreak bool // this system can play "Break it"
}

// demoPage is GET /demo: what comanda is, and the ways into the sample.
func (c *Pages) demoPage(v *page.Visit) error {
	view := demoView{LessonHref: manual.Address("lesson", v.Lang.Code), OffersBreak: c.Break != nil}
	return v.Show(http.StatusOK, "demo", page.Sheet{Body: view})
}
