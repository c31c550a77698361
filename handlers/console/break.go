package console

import (
	"errors"
	"net/http"
	"strconv"

	"comanda/handlers/access"
	"comanda/schema/breakit"
)

// breakRoutes exist in the demo alone.
func (c *Console) breakRoutes() []access.Route {
	if c.opt.Break == nil {
		return nil
	}
	return []access.Route{c.get("/break", c.breakPage), c.post("/break", c.pressButton)}
}

// breakSheet is the data of "Break it".
type breakSheet struct {
	breakit.Board
	Says sentence
	Form string // its id
}

// newsLevels colour the news. Other news is good.
var newsLevels = map[breakit.Event]string{
	breakit.Failed: "bad", breakit.Doubled: "bad",
	breakit.Killed: "warn", breakit.Lied: "warn", breakit.Gone: "warn", breakit.PaidByHand: "warn", breakit.Asks: "warn", breakit.Denied: "warn", breakit.KeyTaken: "warn",
	breakit.NotStarted: "calm", breakit.Rests: "calm", breakit.Over: "calm", breakit.Aimed: "calm", breakit.CatchesUp: "calm",
}

// breakPage is GET /break. It starts nothing.
func (c *Console) breakPage(v *visit) error {
	board, err := c.opt.Break.Look(v.Request().Context())
	if err != nil {
		return err
	}
	news := board.News
	says := sentence{Level: newsLevels[news.What], Said: news.Detail,
		Text: v.lang.say("break.news."+string(news.What), "Order", news.Order, "PID", strconv.Itoa(news.Process))}
	if news.What == breakit.KeyTaken && board.Away { // a kill or a lie would have to wait for the gateway
		says.Text = v.lang.say("break.key_taken_while_away")
	}
	return v.show(http.StatusOK, "break", sheet{Live: true, Every: 5, Body: breakSheet{Board: board, Says: says, Form: newFormID()}})
}

// pressButton is POST /break.
func (c *Console) pressButton(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	press := breakit.Press{Button: breakit.Button(f.Get("do")), Form: f.Get("form"), Order: f.Get("order")}
	if errors.Is(c.opt.Break.Press(press), breakit.ErrNoButton) {
		return refusal{http.StatusBadRequest, "error.form", ""}
	}
	return v.back("/break")
}
