package tickets

import (
	"cmp"
	"slices"
	"strings"

	"comanda/handlers/acts/ticketact"
	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// actList is the names of some acts that the rail offers, in the order of its buttons.
type actList []string

// String is the list as the style sheet reads it.
func (l actList) String() string { return strings.Join(l, " ") }

func railActsAmong(allowed []string) (names actList) {
	for _, kind := range ticketact.All {
		if kind.OnRail && slices.Contains(allowed, kind.Name) {
			names = append(names, kind.Name)
		}
	}
	return names
}

// sends reports whether a ticket goes out after the act of this name.
func sends(name string) bool {
	kind, _ := ticketact.Find(name)
	return kind.Sends
}

// railOffers are the acts that a page of the rail offers. The rule that checks an act has allowed each of them.
type railOffers struct {
	Of      map[int64]actList // by ticket
	OfAll   actList           // for all that match
	Buttons actList
}

func (d *railData) readOffers(tx *outbox.Tx) (railOffers, error) {
	tickets, err := d.choosableTickets(tx)
	if err != nil {
		return railOffers{}, err
	}
	each, err := outbox.Map(tx, tickets, func(t outbox.TicketTrace) ([]string, error) { return shop.Operator(tx).TicketOffers(t.ID) })
	if err != nil {
		return railOffers{}, err
	}
	o := railOffers{Of: map[int64]actList{}}
	var ofAll []string
	for i, t := range tickets {
		o.Of[t.ID] = railActsAmong(each[i])
		if t.Scheduled { // only a ticket that is chosen by itself goes early
			each[i] = slices.DeleteFunc(each[i], sends)
		}
		ofAll = append(ofAll, each[i]...)
	}
	if d.matching() > 1 {
		o.OfAll = railActsAmong(ofAll)
	}
	offered := slices.Clone(o.OfAll)
	for _, t := range d.Tickets {
		offered = append(offered, o.Of[t.ID]...)
	}
	o.Buttons = railActsAmong(offered)
	return o, nil
}

// choosableTickets are those of the page that can be chosen. If finished tickets have pushed others off the page, the newest
// of those are added to speak for all that match.
func (d *railData) choosableTickets(tx *outbox.Tx) (tickets []outbox.TicketTrace, err error) {
	shown := map[int64]bool{}
	for _, t := range d.Tickets {
		if slices.Contains(choosable, t.Status) {
			shown[t.ID] = true
			tickets = append(tickets, outbox.TicketTrace{ID: t.ID, Scheduled: t.Scheduled()})
		}
	}
	showsAllItCan := int64(len(tickets)) >= min(d.matching(), page.PageRows)
	if showsAllItCan || d.Filter.Status != "" {
		return tickets, nil
	}
	each, err := outbox.Map(tx, choosable, func(status string) ([]outbox.TicketTrace, error) {
		return tx.TicketTraces(outbox.TicketFilter{Status: status, EffectType: d.Filter.EffectType, AggregateID: d.Filter.AggregateID, Limit: page.PageRows})
	})
	others := slices.DeleteFunc(slices.Concat(each...), func(t outbox.TicketTrace) bool { return shown[t.ID] })
	slices.SortFunc(others, func(a, b outbox.TicketTrace) int { return cmp.Compare(b.ID, a.ID) })
	return append(tickets, others[:min(len(others), page.PageRows-len(tickets))]...), err
}

// matching is how many tickets under the rail's filter can be chosen.
func (d *railData) matching() (n int64) {
	if d.Filter.Key != "" || d.Waits != "" { // the counts are without these
		return 0
	}
	for _, status := range choosable {
		if d.Filter.Status == "" || d.Filter.Status == status {
			n += d.Counts[status]
		}
	}
	return n
}
