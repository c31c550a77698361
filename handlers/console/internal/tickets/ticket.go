package tickets

import (
	"errors"
	"net/http"
	"slices"
	"strconv"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/runs"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// ticketData is what is read for the page of one ticket.
type ticketData struct {
	Ticket    outbox.Ticket
	Names     page.Aggregates
	Retired   []outbox.RetiredKey
	Attempts  []outbox.Attempt
	Questions []orders.Question // that park it
	Simulated bool              // it is a refund for which no money moved
	Run       *runs.TicketsRun  // nil if it has none
	Waits     []acts.Wait
	Target    outbox.Target
	Offers    []string // the acts that its state allows
}

func (c *Pages) ticket(v *page.Visit) error {
	id, err := strconv.ParseInt(v.ID(), 10, 64)
	if err != nil {
		return outbox.ErrNotFound
	}
	var d ticketData
	err = v.View(func(tx *outbox.Tx) (err error) {
		if d.Ticket, err = tx.Ticket(id); err != nil {
			return err
		}
		return tx.Together(
			func() (err error) { d.Names, err = page.NameAggregates(tx, d.Ticket); return err },
			func() (err error) { d.Retired, err = tx.RetiredKeys(id); return err },
			func() (err error) { d.Attempts, err = tx.Attempts(id); return err },
			func() error { return d.readMoney(v, tx) },
			func() (err error) { d.Run, err = runs.ReadTicketsRun(tx, id); return err },
			func() (err error) { d.Waits, err = c.waitsOf(tx, d.Ticket); return err },
			func() (err error) { d.Target, err = tx.Target(d.Ticket.EffectType); return err },
			func() (err error) { d.Offers, err = shop.Operator(tx).TicketOffers(id); return err })
	})
	if err != nil {
		return err
	}
	view := newTicketView(v, &d)
	return v.Show(http.StatusOK, "ticket", page.Sheet{Live: true, Every: 30, Title: view.Heading, Body: view})
}

// readMoney reads what the order's statement says of the ticket.
func (d *ticketData) readMoney(v *page.Visit, tx *outbox.Tx) error {
	t := d.Ticket
	m, err := shop.In(tx).Statement(t.AggregateID)
	if errors.Is(err, outbox.ErrNotFound) { // a ticket needs no order
		return nil
	}
	if err != nil {
		return err
	}
	if t.Status == outbox.StatusDead || t.Status == outbox.StatusReview {
		d.Questions = orders.QuestionsOf(v, orders.Parking(m, t.ID, t.EffectType), ticketPath(t.ID))
	}
	d.Simulated = slices.ContainsFunc(m.Returns, func(p book.Promised) bool { return p.Key == t.Key && p.Simulated })
	return nil
}
