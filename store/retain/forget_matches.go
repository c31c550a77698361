package retain

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"comanda/store/db"
)

// Match is a run, or a ticket of no run, that the search for a customer has found.
type Match struct {
	ID          int64    `json:"id"`
	IsRun       bool     `json:"run"`
	Type        string   `json:"effect_type"`
	Key         string   `json:"idempotency_key"`
	AggregateID string   `json:"aggregate_id"`
	Others      []string `json:"other_customers,omitempty"` // the ids for whose sake it is kept
}

// Matches are the runs and tickets that the search has found, beside those of the customer's orders.
type Matches struct {
	Named       []Match `json:"named"`        // they name the customer, or are linked to a run or a webhook that does
	ByAggregate []Match `json:"by_aggregate"` // they name nobody, and their aggregate is the customer's id
	Kept        []Match `json:"kept"`         // they stay whole, since they or their aggregate's tickets name another customer
}

// sortTickets decides which of the tickets that were found are the customer's, and adds the rest of their runs.
// It returns the keys of all tickets that will be cleared.
func (d *DB) sortTickets(ctx context.Context, t *traces, own []string) (keys map[string]bool, err error) {
	named, err := d.walkTickets(ctx, ticketWalk{own: own}, t.tickets)
	if err != nil {
		return nil, err
	}
	onlyByAggregate := slices.DeleteFunc(t.ofAggregate, func(ticket string) bool {
		id, _ := strconv.ParseInt(ticket, 10, 64) // a rowid
		return named.takes(id)
	})
	aggregate, err := d.walkTickets(ctx, ticketWalk{own: own}, onlyByAggregate)
	if err != nil {
		return nil, err
	}
	if others := aggregate.others(); len(others) > 0 { // the aggregate is no customer, but such as the number of another's order
		aggregate.keepAll(others)
	}
	ofOrders, err := d.ticketsOfOrders(ctx, t.orders)
	if err != nil {
		return nil, err
	}
	ordered, err := d.walkTickets(ctx, ticketWalk{own: ownIDs(nil, nil, slices.Concat(own, t.others)), isOfOrder: true}, ofOrders)
	if err != nil {
		return nil, err
	}

	taken := maps.Clone(named.taken)
	maps.Copy(taken, aggregate.taken)
	t.tickets, t.keptOfOrders = distinct(idTexts(slices.Collect(maps.Keys(taken)))), ordered.kept
	maps.Copy(taken, ordered.taken)

	matches := maps.Clone(ordered.matches)
	maps.Copy(matches, aggregate.matches)
	maps.Copy(matches, named.matches)
	t.matches = Matches{Named: []Match{}, ByAggregate: []Match{}, Kept: []Match{}}
	for _, id := range slices.Sorted(maps.Keys(matches)) {
		m := matches[id]
		switch {
		case named.takes(id):
			m.Others = nil
			t.matches.Named = append(t.matches.Named, m)
		case aggregate.takes(id):
			m.Others = nil
			t.matches.ByAggregate = append(t.matches.ByAggregate, m)
		case !ordered.takes(id):
			t.matches.Kept = append(t.matches.Kept, m)
		}
	}
	keys = map[string]bool{}
	for _, key := range taken {
		keys[key] = true
	}
	return keys, nil
}

const sqlIDsOfOrder = `SELECT id ` + ticketsOfOrder

func (d *DB) ticketsOfOrders(ctx context.Context, orders []string) (tickets []string, err error) {
	err = d.viewEach(ctx, orders, func(tx *Tx, order string) error {
		ids, err := db.Collect(tx.sql, sqlIDsOfOrder, []any{order}, db.ScanText)
		tickets = append(tickets, ids...)
		return err
	})
	return tickets, err
}

func idTexts(ids []int64) (texts []string) {
	for _, id := range ids {
		texts = append(texts, strconv.FormatInt(id, 10))
	}
	return texts
}
