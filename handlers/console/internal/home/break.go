package home

import (
	"errors"
	"html/template"
	"net/http"
	"strconv"

	"comanda/handlers/acts/graph"
	"comanda/handlers/console/internal/page"
	"comanda/schema/breakit"
)

// breakPage is GET /break. It starts nothing.
func (c *Pages) breakPage(v *page.Visit) error {
	view, err := c.readGame(v)
	if err != nil {
		return err
	}
	return v.Show(http.StatusOK, "break", page.Sheet{Live: true, Every: 5, Body: view})
}

// readGame draws the lesson's graph with the game's own counts, which leave the sample shop's orders out.
func (c *Pages) readGame(v *page.Visit) (breakView, error) {
	board, err := c.Break.Look(v.Request().Context())
	if err != nil {
		return breakView{}, err
	}
	counts := map[string]string{
		"outbox":                    v.Lang.Say("graph.waiting", "N", max(0, board.Owed-board.Ledger)),
		"outbox-relay>issue-refund": strconv.Itoa(board.Paid),
	}
	if board.News.What == breakit.Killed {
		counts["outbox-relay"] = v.Lang.Say("break.relay_killed")
	}
	view := newBreakView(v.Lang, board)
	drawing := c.Graph.OfLesson().SVG(graph.SVGOptions{Counts: counts, Words: v.Lang.Graph, NoNotes: true})
	view.Graph = template.HTML(drawing) // SVG escapes its input
	return view, nil
}

// pressButton is POST /break.
func (c *Pages) pressButton(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	press := breakit.Press{Button: breakit.Button(f.Get("do")), Form: f.Get("form"), Order: f.Get("order")}
	if errors.Is(c.Break.Press(press), breakit.ErrNoButton) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	return v.Back("/break")
}
