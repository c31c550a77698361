package orders

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
	"comanda/store/views"
)

// foundTickets are an application's tickets whose aggregate or idempotency key begins with a search.
type foundTickets struct {
	Tickets []outbox.Ticket
	IsCut   bool // more may fit
}

func (f *foundTickets) read(tx *outbox.Tx, search string) error {
	search = strings.TrimSpace(search)
	if search == "" || !page.IsPlainText(url.Values{"q": {search}}) {
		return nil
	}
	all, err := views.In(tx).TicketsBeginning(search, page.PageRows)
	f.IsCut = len(all) >= page.PageRows
	f.Tickets = slices.DeleteFunc(all, func(t outbox.Ticket) bool { return !outbox.IsOwnEffect(t.EffectType) })
	return err
}

// foundView is the result of a search in an outbox without a shop.
type foundView struct {
	Title    string
	HasQuery bool
	Tickets  *foundTicketsView // nil without any
}

type foundTicketsView struct {
	Rows  []foundTicketRow
	IsCut bool
}

type foundTicketRow struct {
	Href        string
	AggregateID string
	State       string
	EffectType  string
	Key         string
	CreatedAt   int64
}

func newFoundView(l *page.Language, query string, found foundTickets) *foundView {
	view := &foundView{Title: l.Say("found.title"), HasQuery: query != "", Tickets: newFoundTicketsView(found)}
	if view.HasQuery {
		view.Title = l.Say("orders.found", "Query", page.Visible(query))
	}
	return view
}

// newFoundTicketsView returns nil if no ticket fits the search.
func newFoundTicketsView(found foundTickets) *foundTicketsView {
	if len(found.Tickets) == 0 && !found.IsCut {
		return nil
	}
	view := &foundTicketsView{IsCut: found.IsCut}
	for _, t := range found.Tickets {
		view.Rows = append(view.Rows, foundTicketRow{
			Href:        fmt.Sprint("/tickets/", t.ID),
			AggregateID: t.AggregateID,
			State:       t.State(),
			EffectType:  t.EffectType,
			Key:         t.Key,
			CreatedAt:   t.CreatedAt,
		})
	}
	return view
}
