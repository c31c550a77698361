package home

import (
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/manual"
)

// demoView is the demo's ways in.
type demoView struct {
	LessonHref string
	Game       *breakView // nil if this program can't play "Break it"
}

// demoPage is GET /demo: the lesson's graph beside "Break it", what comanda is, and the ways into the sample.
func (c *Pages) demoPage(v *page.Visit) error {
	view := demoView{LessonHref: manual.Address("lesson", v.Lang.Code)}
	if c.Break == nil {
		return v.Show(http.StatusOK, "demo", page.Sheet{Body: view})
	}
	game, err := c.readGame(v)
	if err != nil {
		return err
	}
	view.Game = &game
	return v.Show(http.StatusOK, "demo", page.Sheet{Live: true, Every: 5, Body: view})
}
