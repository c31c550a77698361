package acts

import (
	"slices"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// Source is a shop's own system as it is shown. Times are Unix milliseconds.
type Source struct {
	shop.Source
	InSettings   bool             `json:"in_settings"`   // false once its [[source]] is gone: its waiting deliveries go on waiting
	Counts       map[string]int64 `json:"deliveries"`    // by state; a state without any is left out
	LastDelivery int64            `json:"last_delivery"` // the id of the newest, or 0
	LastAt       *int64           `json:"last_at"`       // when that came
	FoundByPull  int64            `json:"found_by_pull"` // orders that were found in the shop's list before any webhook told of them

	AddsTickets bool `json:"adds_tickets,omitempty"` // it is no shop, and of shop.Source it has only the name
}

// Sources is AllSources for settings that have no source with tickets.
func Sources(tx *outbox.Tx, inSettings []string) ([]Source, error) {
	return AllSources(tx, inSettings, nil)
}

// AllSources lists the shops' sources that the file knows, and then the sources with tickets. inSettings are the names of all
// that are read now, and withTickets those of them that have tickets.
func AllSources(tx *outbox.Tx, inSettings, withTickets []string) ([]Source, error) {
	known, err := shop.In(tx).Sources()
	if err != nil {
		return nil, err
	}
	counts, err := shop.In(tx).DeliveryCounts()
	if err != nil {
		return nil, err
	}
	shops := len(known)
	known = append(known, ticketSources(known, counts, withTickets)...)
	all := make([]Source, 0, len(known))
	for i, k := range known {
		s := Source{Source: k, AddsTickets: i >= shops, InSettings: slices.Contains(inSettings, k.Name), Counts: map[string]int64{}}
		for _, c := range counts {
			if c.Source == k.Name {
				s.Counts[c.State], s.LastDelivery = c.N, max(s.LastDelivery, c.Last)
			}
		}
		if s.FoundByPull, err = shop.In(tx).FoundByPull(k.Name); err != nil {
			return nil, err
		}
		last, found, err := shop.In(tx).DeliveryRow(s.LastDelivery)
		if err != nil {
			return nil, err
		}
		if found {
			s.LastAt = &last.ReceivedAt
		}
		all = append(all, s)
	}
	return all, nil
}

// ticketSources are those of the settings, and those that have left deliveries. Only a shop's source has a row.
func ticketSources(shops []shop.Source, counts []shop.DeliveryCount, inSettings []string) (all []shop.Source) {
	names := slices.Clone(inSettings)
	for _, c := range counts {
		names = append(names, c.Source)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if !slices.ContainsFunc(shops, func(s shop.Source) bool { return s.Name == name }) {
			all = append(all, shop.Source{Name: name})
		}
	}
	return all
}
