package orders

import (
	"net/url"
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/store"
)

// foundTickets are an application's tickets whose aggregate or idempotency key begins with a search.
type foundTickets struct {
	Tickets []store.Ticket
	IsCut   bool // more may fit
}

func (f *foundTickets) read(tx *store.Tx, search string) error {
	search = strings.TrimSpace(search)
	if search == "" || !page.IsPlainText(url.Values{"q": {search}}) {
		return nil
	}
	all, err := tx.TicketsBeginning(search, page.PageRows)
	f.IsCut = len(all) >= page.PageRows
	f.Tickets = slices.DeleteFunc(all, func(t store.Ticket) bool { return !store.IsOwnEffect(t.EffectType) })
	return err
}
