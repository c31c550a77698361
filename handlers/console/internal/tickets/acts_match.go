package tickets

import (
	"net/http"
	"net/url"
	"slices"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
	"comanda/store/views"
)

// takeMatching chooses the tickets of a cause (cause=KEY), or those under the rail's filter (all=1). One act takes the
// newest acts.MostAtOnce, and a.Next leads to the others. Only a confirmation asks this: an act names its tickets.
func (a *askedAct) takeMatching(v *page.Visit, f url.Values) error {
	below, err := page.Before(v)
	if err != nil {
		return err
	}
	more := false
	err = v.View(func(tx *outbox.Tx) (err error) {
		if f.Has("cause") {
			a.IDs, more, err = ticketsOfCause(tx, f.Get("cause"), below)
		} else {
			a.IDs, err = openTickets(tx, outbox.TicketFilter{Status: f.Get("status"), EffectType: f.Get("type"), AggregateID: f.Get("of"), Before: below,
				Unscheduled: a.Kind.Sends}) // only a ticket that is chosen by itself goes early
		}
		return err
	})
	if len(a.IDs) > acts.MostAtOnce || (more && len(a.IDs) > 0) {
		a.IDs = a.IDs[:min(len(a.IDs), acts.MostAtOnce)]
		a.Next = v.Continued(a.IDs[len(a.IDs)-1])
	}
	return err
}

func ticketsOfCause(tx *outbox.Tx, key string, below int64) (ids []int64, more bool, err error) {
	causes, err := views.In(tx).Causes(2 * page.MostCauses) // it may have lost its place since it was shown
	i := slices.IndexFunc(causes, func(c views.Cause) bool { return c.Key() == key })
	if i < 0 {
		return nil, false, err
	}
	for _, t := range causes[i].Tickets {
		if below == 0 || t.ID < below {
			ids = append(ids, t.ID)
		}
	}
	return ids, causes[i].Partial, nil
}

// choosable are the states in which a ticket can be chosen for an act.
var choosable = []string{"pending", "review", "dead"}

// openTickets lists the newest choosable tickets under a filter, newest first: more than one act takes, if there are.
func openTickets(tx *outbox.Tx, f outbox.TicketFilter) (ids []int64, err error) {
	wanted := f.Status
	if wanted != "" && !outbox.IsStatus(wanted) {
		return nil, page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	for _, status := range choosable {
		if wanted != "" && status != wanted {
			continue
		}
		f.Status, f.Limit = status, acts.MostAtOnce+1
		tickets, err := tx.TicketTraces(f)
		if err != nil {
			return nil, err
		}
		for _, t := range tickets {
			ids = append(ids, t.ID)
		}
	}
	slices.Sort(ids)
	slices.Reverse(ids)
	return ids, nil
}
