package home

import (
	"errors"
	"net/http"
	"strconv"

	"comanda/handlers/console/internal/page"
	"comanda/schema/breakit"
)

// breakSheet is the data of "Break it".
type breakSheet struct {
	breakit.Board
	Says page.Sentence
	Form string // its id
}

// newsLevels colour the news. Other news is good.
var newsLevels = map[breakit.Event]string{
	breakit.Failed: "bad", breakit.Doubled: "bad",
	breakit.Killed: "warn", breakit.Lied: "warn", breakit.Gone: "warn", breakit.PaidByHand: "warn", breakit.Asks: "warn", breakit.Denied: "warn", breakit.KeyTaken: "warn",
	breakit.NotStarted: "calm", breakit.Rests: "calm", breakit.Over: "calm", breakit.Aimed: "calm", breakit.CatchesUp: "calm",
}

// breakPage is GET /break. It starts nothing.
func (c *Pages) breakPage(v *page.Visit) error {
	board, err := c.Break.Look(v.Request().Context())
	if err != nil {
		return err
	}
	news := board.News
	says := page.Sentence{Level: newsLevels[news.What], Said: news.Detail,
		Text: v.Lang.Say("break.news."+string(news.What), "Order", news.Order, "PID", strconv.Itoa(news.Process))}
	if news.What == breakit.KeyTaken && board.Away { // a kill or a lie would have to wait for the gateway
		says.Text = v.Lang.Say("break.key_taken_while_away")
	}
	return v.Show(http.StatusOK, "break", page.Sheet{Live: true, Every: 5, Body: breakSheet{Board: board, Says: says, Form: page.NewFormID()}})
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
