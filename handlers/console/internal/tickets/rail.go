package tickets

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/runs"
	"comanda/schema/book"
	"comanda/store"
)

// statuses in the order in which the rail shows them.
var statuses = []string{"pending", "processing", "review", "dead", "done", "discarded"}

// railSheet is a page of tickets.
type railSheet struct {
	Names   page.Aggregates
	Filter  store.TicketFilter
	Waits   string // narrows the pending tickets: "time" to the scheduled ones, "turn" to those behind another
	Tabs    []tab
	Types   []string // effect types to choose from
	Tickets []store.Ticket
	Pruned  *store.PrunedKey // of the key that was asked for, if its ticket is gone
	Older   int64            // the id that the next page begins below; 0 on the last page
	Now     int64
	Offers  railOffers
	Rates   []string // the settings of the rates that hold the chosen effect's tickets back
}

// tab is a status with the number of its tickets under the other filters.
type tab struct {
	Status string // "" is all of them
	N      int64
	Here   bool
}

func (c *Pages) rail(v *page.Visit) error {
	f := store.TicketFilter{Status: v.QueryParam("status"), EffectType: v.QueryParam("type"), OrderID: v.QueryParam("order"),
		Key: v.QueryParam("key"), Limit: page.PageRows + 1, Brief: true}
	if f.Status != "" && !store.IsStatus(f.Status) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	var err error
	if f.Before, err = page.Before(v); err != nil {
		return err
	}
	waits := v.QueryParam("waits")
	f.Scheduled = waits == "time"
	f.HeldBack = waits == "turn"
	narrowsPending := f.Status == store.StatusPending && (f.Scheduled || f.HeldBack)
	if waits != "" && !narrowsPending {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	s := railSheet{Filter: f, Waits: waits}
	for t := range c.LedgerTypes {
		s.Types = append(s.Types, t)
	}
	slices.Sort(s.Types)
	if f.EffectType != "" && !slices.Contains(s.Types, f.EffectType) {
		s.Types = append(s.Types, f.EffectType) // of a ticket put in by hand
	}
	err = v.View(func(tx *store.Tx) (err error) {
		s.Now = tx.Now()
		counts, err := tx.TicketCounts(f)
		if err != nil {
			return err
		}
		s.tabs(counts)
		if s.Tickets, err = tx.Tickets(f); err != nil {
			return err
		}
		if s.Pruned, err = tx.PrunedTicket(f.Key); err != nil {
			return err
		}
		if len(s.Tickets) > page.PageRows {
			s.Tickets = s.Tickets[:page.PageRows]
			s.Older = s.Tickets[page.PageRows-1].ID
		}
		return tx.Together(
			func() (err error) { s.Names, err = page.NameAggregates(tx, s.Tickets...); return err },
			func() (err error) { s.Rates, err = c.ratesThatHold(tx, f.EffectType); return err },
			func() (err error) { s.Offers, err = s.readOffers(tx); return err })
	})
	if err != nil {
		return err
	}
	if v.Uses.NoShop() {
		s.Names.Word = "aggregate.word"
	}
	asksForBuiltIn := f.EffectType != "" && !store.IsOwnEffect(f.EffectType)
	if v.Uses.NoShop() && !asksForBuiltIn {
		s.Types = page.OwnTypes(s.Types)
	}
	return v.Show(http.StatusOK, "rail", page.Sheet{Live: f.Before == 0, Every: 30, Body: &s})
}

func (s *railSheet) tabs(c store.Counts) {
	by := map[string]int64{"pending": c.Pending, "processing": c.Processing, "review": c.Review, "dead": c.Dead, "done": c.Done, "discarded": c.Discarded}
	all := tab{Here: s.Filter.Status == ""}
	for _, status := range statuses {
		all.N += by[status]
		s.Tabs = append(s.Tabs, tab{status, by[status], status == s.Filter.Status})
	}
	s.Tabs = append([]tab{all}, s.Tabs...)
}

// ticketSheet is one ticket with its attempts.
type ticketSheet struct {
	Names     page.Aggregates
	Asks      []orders.Question // that park it
	Simulated bool              // it is a refund for which no money moved
	Ticket    store.Ticket
	Attempts  []store.Attempt
	Retired   []store.RetiredKey
	Acts      []string // that its state allows
	Waits     []ticketWait
	Run       *runs.TicketsRun // nil if it has none
	Now       int64

	AtLeastOnce string // see atLeastOnceAdvice
}

func (c *Pages) ticket(v *page.Visit) error {
	id, err := strconv.ParseInt(v.ID(), 10, 64)
	if err != nil {
		return store.ErrNotFound
	}
	var s ticketSheet
	var waits []acts.Wait
	var target store.Target
	err = v.View(func(tx *store.Tx) (err error) {
		s.Now = tx.Now()
		if s.Ticket, err = tx.Ticket(id); err != nil {
			return err
		}
		return tx.Together(
			func() (err error) { s.Names, err = page.NameAggregates(tx, s.Ticket); return err },
			func() (err error) { s.Retired, err = tx.RetiredKeys(id); return err },
			func() (err error) { s.Attempts, err = tx.Attempts(id); return err },
			func() error { return s.readMoney(v, tx) },
			func() (err error) { s.Run, err = runs.ReadTicketsRun(tx, id); return err },
			func() (err error) { waits, err = c.waitsOf(tx, s.Ticket); return err },
			func() (err error) { target, err = tx.Target(s.Ticket.EffectType); return err },
			func() (err error) { s.Acts, err = tx.TicketOffers(id); return err })
	})
	if err != nil {
		return err
	}
	s.Waits = ticketWaits(v.Lang, waits, s.Attempts, target)
	s.AtLeastOnce = AtLeastOnceAdvice(v.Lang, target, s.Ticket.Status, s.Ticket.Cause)
	return v.Show(http.StatusOK, "ticket", page.Sheet{Live: true, Every: 30,
		Title: v.Lang.Say("ticket.heading", "ID", strconv.FormatInt(id, 10)), Body: &s})
}

// MayHang reports whether an own effect's ticket is being sent. Its page has no buttons then, and says how to give it up.
func (s *ticketSheet) MayHang() bool {
	t := s.Ticket
	return t.Status == store.StatusProcessing && store.IsOwnEffect(t.EffectType) && t.AcceptedAt == nil
}

// readMoney reads what the order's statement says of the ticket.
func (s *ticketSheet) readMoney(v *page.Visit, tx *store.Tx) error {
	t := s.Ticket
	m, err := tx.Statement(t.AggregateID)
	if errors.Is(err, store.ErrNotFound) { // a ticket needs no order
		return nil
	} else if err != nil {
		return err
	}
	if t.Status == store.StatusDead || t.Status == store.StatusReview {
		s.Asks = orders.QuestionsOf(v, orders.Parking(m, t.ID, t.EffectType), fmt.Sprint("/tickets/", t.ID))
	}
	s.Simulated = slices.ContainsFunc(m.Returns, func(p book.Promised) bool { return p.Key == t.Key && p.Simulated })
	return nil
}

// AtLeastOnceAdvice names the setting with which a ticket would not wait for a person. It is "" where that would not help.
func AtLeastOnceAdvice(l *page.Language, target store.Target, status string, cause store.TicketCause) string {
	switch {
	case status != store.StatusReview || !target.AtLeastOnceWouldSend(cause):
		return ""
	case target.Address == store.InCode:
		return l.Say("attention.at_least_once_func", "Name", page.Visible(target.Name))
	}
	return l.Say("attention.at_least_once", "Name", page.Visible(target.Name))
}
