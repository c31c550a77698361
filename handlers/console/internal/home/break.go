package home

import (
	"errors"
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/schema/breakit"
)

// breakPage is GET /break. It starts nothing.
func (c *Pages) breakPage(v *page.Visit) error {
	board, err := c.Break.Look(v.Request().Context())
	if err != nil {
		return err
	}
	return v.Show(http.StatusOK, "break", page.Sheet{Live: true, Every: 5, Body: newBreakView(v.Lang, board)})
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
