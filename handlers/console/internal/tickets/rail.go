package tickets

import (
	"net/http"
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
	"comanda/store/views"
)

// statuses in the order in which the rail shows them.
var statuses = []string{"pending", "processing", "review", "dead", "done", "discarded"}

// railData is what is read for a page of tickets.
type railData struct {
	Names   page.Aggregates
	Filter  outbox.TicketFilter
	Waits   string           // narrows the pending tickets: "time" to the scheduled ones, "now" to the others, "turn" to those behind another
	Counts  map[string]int64 // by status, under the other filters
	Types   []string         // effect types to choose from
	Tickets []outbox.Ticket
	Pruned  *outbox.PrunedKey // of the key that was asked for, if its ticket is gone
	Older   int64             // the id that the next page begins below; 0 on the last page
	Offers  railOffers
	Rates   []string // the settings of the rates that hold the chosen effect's tickets back
}

func (c *Pages) rail(v *page.Visit) error {
	f := outbox.TicketFilter{Status: v.QueryParam("status"), EffectType: v.QueryParam("type"), AggregateID: v.QueryParam("order"),
		Key: v.QueryParam("key"), Limit: page.PageRows + 1, Brief: true}
	if f.Status != "" && !outbox.IsStatus(f.Status) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	var err error
	if f.Before, err = page.Before(v); err != nil {
		return err
	}
	waits := v.QueryParam("waits")
	f.Scheduled = waits == "time"
	f.HeldBack = waits == "turn"
	f.Unscheduled = waits == "now"
	narrowsPending := f.Status == outbox.StatusPending && (f.Scheduled || f.HeldBack || f.Unscheduled)
	if waits != "" && !narrowsPending {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	d := railData{Filter: f, Waits: waits}
	for t := range c.LedgerTypes {
		d.Types = append(d.Types, t)
	}
	slices.Sort(d.Types)
	if f.EffectType != "" && !slices.Contains(d.Types, f.EffectType) {
		d.Types = append(d.Types, f.EffectType) // of a ticket put in by hand
	}
	err = v.View(func(tx *outbox.Tx) (err error) {
		counts, err := views.In(tx).TicketCounts(f)
		if err != nil {
			return err
		}
		d.Counts = byStatus(counts)
		if d.Tickets, err = tx.Tickets(f); err != nil {
			return err
		}
		if d.Pruned, err = tx.PrunedTicket(f.Key); err != nil {
			return err
		}
		if len(d.Tickets) > page.PageRows {
			d.Tickets = d.Tickets[:page.PageRows]
			d.Older = d.Tickets[page.PageRows-1].ID
		}
		return tx.Together(
			func() (err error) { d.Names, err = page.NameAggregates(tx, d.Tickets...); return err },
			func() (err error) { d.Rates, err = c.ratesThatHold(tx, f.EffectType); return err },
			func() (err error) { d.Offers, err = d.readOffers(tx); return err })
	})
	if err != nil {
		return err
	}
	if v.Uses.NoShop() {
		d.Names.Word = "aggregate.word"
	}
	asksForBuiltIn := f.EffectType != "" && !outbox.IsOwnEffect(f.EffectType)
	if v.Uses.NoShop() && !asksForBuiltIn {
		d.Types = page.OwnTypes(d.Types)
	}
	return v.Show(http.StatusOK, "rail", page.Sheet{Live: f.Before == 0, Every: 30, Body: newRailView(v, &d)})
}

func byStatus(c views.Counts) map[string]int64 {
	return map[string]int64{"pending": c.Pending, "processing": c.Processing, "review": c.Review, "dead": c.Dead, "done": c.Done, "discarded": c.Discarded}
}
