package breakit

import (
	"context"
	"fmt"
	"slices"

	"comanda/e2e/internal/harness"
	"comanda/schema/breakit"
)

// breakRows is how many orders the board lists.
const breakRows = 6

// Each query gives an order's id, or its payment's, once for each refund.
const (
	sqlBreakLedger = `SELECT order_id FROM ledger WHERE effect_type = 'refund'`
	sqlBreakPaid   = `SELECT order_id FROM external_effects_log WHERE effect_type = 'refund'`
	sqlBreakReview = `SELECT aggregate_id FROM outbox WHERE status = 'review'`
)

// breakBooks counts the refunds of each order in comanda's file, and of each payment in the gateway's.
type breakBooks struct {
	ledger, paid, review map[string]int
	asked                string // the newest order that asks
}

func (b breakBooks) of(o *breakOrder) breakit.Counts {
	return breakit.Counts{Owed: 1, Ledger: b.ledger[o.id], Paid: b.paid[o.payment()]}
}

// asks reports whether an order was refunded by hand and waits for an answer.
func (b breakBooks) asks(o *breakOrder) bool {
	return o.button == breakit.ByHand && b.review[o.id] > 0 && !o.denied
}

// readBooks reads the gateway last, so that a refund that ends meanwhile is never in the ledger and unpaid.
func (g *BreakIt) readBooks(ctx context.Context) (b breakBooks, err error) {
	if b.ledger, err = countRows(ctx, g.ledger, sqlBreakLedger); err != nil {
		return b, err
	}
	if b.review, err = countRows(ctx, g.ledger, sqlBreakReview); err != nil {
		return b, err
	}
	for _, o := range g.orders {
		if b.asks(o) {
			b.asked = o.id
		}
	}
	b.paid, err = countRows(ctx, g.gateway.log, sqlBreakPaid)
	return b, err
}

func countRows(ctx context.Context, file *harness.Outside, query string) (map[string]int, error) {
	rows, err := file.Query(ctx, query)
	counts := map[string]int{}
	for _, row := range rows {
		counts[fmt.Sprint(row[0])]++
	}
	return counts, err
}

// Look implements breakit.Game.
func (g *BreakIt) Look(ctx context.Context) (breakit.Board, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.gateway == nil {
		return breakit.Board{News: g.news(breakit.Board{}, breakBooks{})}, nil
	}
	books, err := g.readBooks(ctx)
	if err != nil {
		return breakit.Board{}, fmt.Errorf("count the refunds: %w", err)
	}
	b := breakit.Board{Over: g.sent == g.pace.most, Away: g.away, Keyless: g.keyless, Asked: books.asked}
	b.Flowing = g.left > 0 && !b.Over
	if g.relay != nil {
		b.Relay = g.relay.PID
	}
	for _, o := range slices.Backward(g.orders) {
		c := books.of(o)
		b.Owed, b.Ledger, b.Paid = b.Owed+c.Owed, b.Ledger+c.Ledger, b.Paid+c.Paid
		b.TooMany += max(0, c.Paid-c.Owed)
		if len(b.Rows) < breakRows {
			b.Rows = append(b.Rows, breakit.Row{Counts: c, Order: o.id, Button: o.button})
		}
	}
	b.News = g.news(b, books)
	return b, nil
}

// news tells what has come of the last press. It claims nothing that the books don't show.
func (g *BreakIt) news(b breakit.Board, books breakBooks) breakit.News {
	o := g.subject
	switch {
	case g.trouble != nil:
		return breakit.News{What: breakit.Failed, Detail: g.trouble.Error()}
	case g.gateway == nil:
		return breakit.News{What: breakit.NotStarted}
	case b.Over && o == nil:
		return breakit.News{What: breakit.Over}
	case !b.Flowing && !b.Over:
		return breakit.News{What: breakit.Rests}
	case g.pressed == breakit.KeyOff:
		return breakit.News{What: breakit.KeyTaken}
	case g.pressed == breakit.KeyOn:
		return breakit.News{What: breakit.KeyReturned}
	case o == nil && g.away, g.pressed == breakit.Away:
		return breakit.News{What: breakit.Gone}
	case o == nil:
		return breakit.News{What: breakit.Flows}
	case g.pressed == breakit.Back:
		return g.newsOfReturn(books)
	}
	what := o.event(books)
	if what == breakit.Aimed && g.away {
		what = breakit.Gone
	}
	return breakit.News{What: what, Order: o.id, Process: o.killed}
}

// newsOfReturn follows the orders that were sent before the gateway came back.
func (g *BreakIt) newsOfReturn(books breakBooks) breakit.News {
	news := breakit.News{What: breakit.CaughtUp}
	if books.asked != "" {
		news = breakit.News{What: breakit.Asks, Order: books.asked}
	}
	for _, o := range g.orders[:slices.Index(g.orders, g.subject)+1] {
		if books.ledger[o.id]+books.review[o.id] == 0 {
			news.What = breakit.CatchesUp
		}
	}
	return news
}

// event is how far the story of an order's button has come.
func (o *breakOrder) event(books breakBooks) breakit.Event {
	c := books.of(o)
	switch {
	case c.Paid > 1 && o.button != breakit.ByHand:
		return breakit.Doubled
	case o.denied:
		return breakit.Denied
	case o.button == breakit.Twice:
		return breakit.Duplicate
	case o.button == breakit.ByHand && c.Ledger > 0:
		return breakit.Settled
	case o.button == breakit.ByHand && books.review[o.id] > 0:
		return breakit.Asks
	case o.button == breakit.ByHand:
		return breakit.PaidByHand
	case o.struck.IsZero() || c.Paid == 0:
		return breakit.Aimed
	case o.button == breakit.Kill && c.Ledger > 0:
		return breakit.Revived
	case o.button == breakit.Kill:
		return breakit.Killed
	case c.Ledger > 0:
		return breakit.Repeated
	}
	return breakit.Lied
}
