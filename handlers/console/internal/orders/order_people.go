package orders

import (
	"slices"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/receipt"
	"comanda/schema/book"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// orderForPeople is the upper half of a decided order's page.
type orderForPeople struct {
	shop.Order
	Summary  views.OrderSummary
	Customer string
	Back     shop.GivenBack
	Money    book.Statement
	Twins    []shop.Order
	Stuck    []StuckStep
	Lines    []orderedLine
	Prices   page.PriceSums

	Sale        *till.Entry // nil unless it was sold at the till
	TillReturns []till.Entry

	mayOperate  bool
	undelivered bool // a line has not left
}

// StuckStep is a ticket that needs a person, with the acts that help.
type StuckStep struct {
	outbox.Ticket
	Why   string
	Acts  []string // the likeliest first
	Back  string   // the page that shows it
	First bool     // nothing of its order comes before it
}

// mostStuckSteps bounds the cards of one order. The technical story lists all tickets.
const mostStuckSteps = 5

func readForPeople(v *page.Visit, tx *outbox.Tx, story views.Story) (p *orderForPeople, err error) {
	p = &orderForPeople{Order: *story.Order, Money: *story.Money, mayOperate: v.MayOperate()}
	err = tx.Together(
		func() (err error) { p.Summary, _, err = views.In(tx).Summary(p.OrderID); return err },
		func() (err error) { p.Customer, err = page.LabelOf(tx, p.CustomerID, p.Buyer); return err },
		func() (err error) { p.Back, err = shop.In(tx).GivenBack(p.Order); return err },
		func() (err error) { p.Twins, err = views.In(tx).Twins(p.OrderID); return err },
		func() error { p.Stuck = StuckSteps(v, tx, story, page.OrderPath(p.OrderID)); return nil })
	if err != nil {
		return nil, err
	}
	p.Sale = story.AtTill()
	p.readLines(story)
	p.TillReturns = slices.DeleteFunc(slices.Clone(story.Till), func(e till.Entry) bool { return e.Kind != till.Return })
	for _, t := range story.Tickets {
		p.undelivered = p.undelivered || (t.EffectType == outbox.TicketInventorySync && t.Status != outbox.StatusDone && t.Status != outbox.StatusDiscarded)
	}
	return p, nil
}

// undoable returns the id of an entry's part if that can be undone, and otherwise "". p may be nil.
func (p *orderForPeople) undoable(tx *outbox.Tx, e acts.Entry) (string, error) {
	if p == nil || !p.mayOperate || !e.First {
		return "", nil
	}
	part, found := p.Back.Part(e.Return.ID)
	if !found {
		return "", nil
	}
	may, err := shop.In(tx).MayUndo(p.OrderID, part)
	if !may {
		return "", err
	}
	return part.ID, err
}

// StuckSteps lists the tickets that need a person, but for those that a question parks.
func StuckSteps(v *page.Visit, tx *outbox.Tx, story views.Story, back string) (all []StuckStep) {
	for _, t := range story.Tickets {
		parked := len(Parking(*story.Money, t.ID, t.EffectType).Questions) > 0
		if receipt.WantsPerson(story, t) && !parked && len(all) < mostStuckSteps {
			one := stuckStep(v, tx, t, shop.StoppedBy(t, *story.Money))
			one.Back, one.First = back, len(all)+len(story.Money.Questions) == 0
			all = append(all, one)
		}
	}
	return all
}

// stuckStep offers a retry only where nothing can have happened, and the shop has not seen to it by itself.
func stuckStep(v *page.Visit, tx *outbox.Tx, t outbox.Ticket, stopped bool) StuckStep {
	s := StuckStep{Ticket: t, Why: v.Lang.Reason(t.EffectType, t.Reason(), stopped)}
	if !v.MayOperate() {
		return s
	}
	offers, _ := shop.Operator(tx).TicketOffers(t.ID) // a failed read offers nothing, and fails the transaction
	may := func(do string) bool { return slices.Contains(offers, do) }
	switch {
	case may(outbox.ActSettle) && may(outbox.ActRetry) && !stopped:
		s.Acts = []string{outbox.ActRetry, outbox.ActSettle}
	case may(outbox.ActSettle):
		s.Acts = []string{outbox.ActSettle}
	case may(outbox.ActResolve):
		s.Acts = []string{outbox.ActResolve}
	case may(outbox.ActRetry) && may(outbox.ActDiscard) && !stopped: // an at-least-once effect, whose outcome is never asked for
		s.Acts = []string{outbox.ActRetry, outbox.ActDiscard}
	case may(outbox.ActDiscard):
		s.Acts = []string{outbox.ActDiscard}
	}
	return s
}
