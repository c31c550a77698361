package tickets

import (
	"cmp"
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/store"
)

// railActs are the acts that the rail can offer, in the order of its buttons.
var railActs = actList{store.ActRetry, store.ActDiscard, store.ActResolve, store.ActSettle}

// actList is some of railActs.
type actList []string

// String is the list as the style sheet reads it.
func (l actList) String() string { return strings.Join(l, " ") }

func railActsAmong(allowed []string) actList {
	return slices.DeleteFunc(slices.Clone(railActs), func(do string) bool { return !slices.Contains(allowed, do) })
}

// railOffers are the acts that a page of the rail offers. The rule that checks an act has allowed each of them.
type railOffers struct {
	Of      map[int64]actList // by ticket
	OfAll   actList           // for all that match
	Buttons actList
}

func (s *railSheet) readOffers(tx *store.Tx) (railOffers, error) {
	tickets, err := s.choosableTickets(tx)
	if err != nil {
		return railOffers{}, err
	}
	each, err := store.Map(tx, tickets, func(t store.TicketTrace) ([]string, error) { return tx.TicketOffers(t.ID) })
	if err != nil {
		return railOffers{}, err
	}
	o := railOffers{Of: map[int64]actList{}}
	var ofAll []string
	for i, t := range tickets {
		o.Of[t.ID] = railActsAmong(each[i])
		if t.Scheduled { // only a ticket that is chosen by itself goes early
			each[i] = slices.DeleteFunc(each[i], func(do string) bool { return do == store.ActRetry })
		}
		ofAll = append(ofAll, each[i]...)
	}
	if s.Matching() > 1 {
		o.OfAll = railActsAmong(ofAll)
	}
	offered := slices.Clone(o.OfAll)
	for _, t := range s.Tickets {
		offered = append(offered, o.Of[t.ID]...)
	}
	o.Buttons = railActsAmong(offered)
	return o, nil
}

// choosableTickets are those of the page that can be chosen. If finished tickets have pushed others off the page, the newest
// of those are added to speak for all that match.
func (s *railSheet) choosableTickets(tx *store.Tx) (tickets []store.TicketTrace, err error) {
	shown := map[int64]bool{}
	for _, t := range s.Tickets {
		if slices.Contains(choosable, t.Status) {
			shown[t.ID] = true
			tickets = append(tickets, store.TicketTrace{ID: t.ID, Scheduled: t.Scheduled()})
		}
	}
	showsAllItCan := int64(len(tickets)) >= min(s.Matching(), page.PageRows)
	if showsAllItCan || s.Filter.Status != "" {
		return tickets, nil
	}
	each, err := store.Map(tx, choosable, func(status string) ([]store.TicketTrace, error) {
		return tx.TicketTraces(store.TicketFilter{Status: status, EffectType: s.Filter.EffectType, OrderID: s.Filter.OrderID, Limit: page.PageRows})
	})
	others := slices.DeleteFunc(slices.Concat(each...), func(t store.TicketTrace) bool { return shown[t.ID] })
	slices.SortFunc(others, func(a, b store.TicketTrace) int { return cmp.Compare(b.ID, a.ID) })
	return append(tickets, others[:min(len(others), page.PageRows-len(tickets))]...), err
}
