package outbox

import (
	"context"
	"slices"

	"comanda/store/db"
)

// ticketsAtOnce is how many tickets EachTicket holds.
const ticketsAtOnce = 500

// EachTicket calls do for the tickets that Tickets lists. It reads them in pages, each a snapshot of its own, and do runs
// outside any transaction, so the list may be long and do slow.
func (d *DB) EachTicket(ctx context.Context, f TicketFilter, do func(Ticket) error) error {
	next := pagesByID(f)
	byState := f.AggregateID == "" && f.Key == "" && !f.Unscheduled
	if f.Status == StatusPending && byState && f.Limit > ticketsAtOnce {
		next = pendingPages(f)
	}
	for more := true; more; {
		var page []Ticket
		if err := d.View(ctx, func(tx *Tx) (err error) { page, more, err = next(tx); return err }); err != nil {
			return err
		}
		for _, t := range page {
			if err := do(t); err != nil {
				return err
			}
		}
	}
	return nil
}

// ticketPages reads the next page at each call.
type ticketPages func(*Tx) (page []Ticket, more bool, err error)

func pagesByID(f TicketFilter) ticketPages {
	left := f.Limit
	return func(tx *Tx) ([]Ticket, bool, error) {
		f.Limit = min(left, ticketsAtOnce)
		page, err := tx.Tickets(f)
		if len(page) < ticketsAtOnce {
			return page, false, err
		}
		f.Before, left = page[len(page)-1].ID, left-len(page)
		return page, left > 0, err
	}
}

const (
	sqlPendingIDs   = `SELECT id FROM outbox WHERE status = 'pending' AND ($1 = 0 OR id < $1) AND ($2 = '' OR effect_type = $2)`
	sqlStillPending = `SELECT ` + TicketColumns + ` FROM outbox WHERE id IN (SELECT value FROM json_each($1)) AND +status = 'pending' ORDER BY id DESC`
)

// pendingPages reads all ids first, 8 bytes each. outbox_pending is not ordered by id, so pagesByID would read the whole
// index for every page.
func pendingPages(f TicketFilter) ticketPages {
	var ids []int64
	return func(tx *Tx) (page []Ticket, more bool, err error) {
		if ids == nil {
			ids, err = db.Collect(tx.sql, sqlPendingIDs, []any{f.Before, f.EffectType}, db.ScanID)
			slices.Sort(ids)
			ids = ids[max(0, len(ids)-f.Limit):]
			return nil, len(ids) > 0, err
		}
		rest := max(0, len(ids)-ticketsAtOnce)
		page, err = tx.readTickets(sqlStillPending, []any{db.IDList(ids[rest:])}, f.Brief)
		ids = ids[:rest]
		return page, rest > 0, err
	}
}
