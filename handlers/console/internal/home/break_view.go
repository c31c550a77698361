package home

import (
	"html/template"
	"strconv"

	"comanda/handlers/console/internal/page"
	"comanda/schema/breakit"
)

// breakView is the page "Break it".
type breakView struct {
	Form               string // its id
	Owed, Ledger, Paid breakCount
	TooMany            int // payments beyond the first of each order
	News               breakNews
	IsGatewayAway      bool
	HasKey             bool   // the gateway gets the idempotency key
	RelayPID           string // "" while none runs
	Rows               []breakRow
	Graph              template.HTML // of the lesson
}

// breakCount is a number of refunds in one of the three books.
type breakCount struct {
	N     int64
	Class string // of the style sheet, or ""
}

// breakNews is what has happened last, with the button that answers it.
type breakNews struct {
	What        breakit.Event
	Says        page.Sentence
	Asked       string // the order with an open question, or ""
	OffersStart bool
}

// breakRow is one order.
type breakRow struct {
	Order, Href string
	Mark        string       // the button that has sent it, or ""
	Counts      []breakCount // owed, in the ledger, and paid
}

// newsLevels colour the news. Other news is good.
var newsLevels = map[breakit.Event]string{
	breakit.Failed: "bad", breakit.Doubled: "bad",
	breakit.Killed: "warn", breakit.Lied: "warn", breakit.Gone: "warn", breakit.PaidByHand: "warn", breakit.Asks: "warn", breakit.Denied: "warn", breakit.KeyTaken: "warn",
	breakit.NotStarted: "calm", breakit.Rests: "calm", breakit.Over: "calm", breakit.Aimed: "calm", breakit.CatchesUp: "calm",
}

func newBreakView(l *page.Language, board breakit.Board) breakView {
	view := breakView{
		Form:          page.NewFormID(),
		Owed:          breakCount{N: int64(board.Owed)},
		Ledger:        breakCount{N: int64(board.Ledger)},
		Paid:          breakCount{N: int64(board.Paid)},
		TooMany:       board.TooMany,
		News:          newBreakNews(l, board),
		IsGatewayAway: board.Away,
		HasKey:        !board.Keyless,
	}
	if board.Ledger < board.Owed {
		view.Ledger.Class = "behind"
	}
	switch {
	case board.TooMany != 0:
		view.Paid.Class = "beyond"
	case board.Paid < board.Owed:
		view.Paid.Class = "behind"
	}
	if board.Relay != 0 {
		view.RelayPID = strconv.Itoa(board.Relay)
	}
	for _, row := range board.Rows {
		view.Rows = append(view.Rows, newBreakRow(l, row))
	}
	return view
}

func newBreakNews(l *page.Language, board breakit.Board) breakNews {
	news := board.News
	text := l.Say("break.news."+string(news.What), "Order", news.Order, "PID", strconv.Itoa(news.Process))
	if news.What == breakit.KeyTaken && board.Away { // a kill or a lie would have to wait for the gateway
		text = l.Say("break.key_taken_while_away")
	}
	return breakNews{
		What:        news.What,
		Says:        page.Sentence{Level: newsLevels[news.What], Text: text, Said: news.Detail},
		Asked:       board.Asked,
		OffersStart: board.Asked == "" && !board.Flowing && !board.Over,
	}
}

func newBreakRow(l *page.Language, row breakit.Row) breakRow {
	view := breakRow{Order: row.Order, Href: page.OrderPath(row.Order)}
	if row.Button != "" {
		view.Mark = l.Say("break.mark." + string(row.Button))
	}
	for _, n := range []int{row.Owed, row.Ledger, row.Paid} {
		count := breakCount{N: int64(n)}
		switch {
		case n > 1:
			count.Class = "beyond"
		case n == 1:
			count.Class = "once"
		}
		view.Counts = append(view.Counts, count)
	}
	return view
}
