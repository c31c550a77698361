package console

import (
	"comanda/handlers/receipt"
	"comanda/store"
)

// orderForPeople is the upper half of a decided order's page.
type orderForPeople struct {
	store.Order
	Summary  store.OrderSummary
	Customer string
	Back     store.GivenBack
	Undoable map[string]bool // by the id of a part
	Twins    []store.Order
	Stuck    []stuckStep
}

// stuckStep is a ticket that needs a person, with the acts that help.
type stuckStep struct {
	store.Ticket
	Why  string
	Acts []string // the likeliest first
}

// mostStuckSteps bounds the cards of one order. The technical story lists all tickets.
const mostStuckSteps = 5

func (v *visit) readForPeople(tx *store.Tx, story store.Story) (p *orderForPeople, err error) {
	p = &orderForPeople{Order: *story.Order, Undoable: map[string]bool{}}
	if p.Summary, _, err = tx.Summary(p.OrderID); err != nil {
		return nil, err
	}
	if p.Customer, err = labelOf(tx, p.CustomerID); err != nil {
		return nil, err
	}
	if p.Back, err = tx.GivenBack(p.Order); err != nil {
		return nil, err
	}
	for _, part := range p.Back.Parts {
		if p.Undoable[part.ID], err = tx.MayUndo(p.OrderID, part); err != nil {
			return nil, err
		}
	}
	for _, t := range story.Tickets {
		if receipt.WantsPerson(story, t) && len(p.Stuck) < mostStuckSteps {
			p.Stuck = append(p.Stuck, v.stuckStep(tx, t))
		}
	}
	p.Twins, err = tx.Twins(p.OrderID)
	return p, err
}

// stuckStep offers a retry only where nothing can have happened, and the shop has not seen to it by itself.
func (v *visit) stuckStep(tx *store.Tx, t store.Ticket) stuckStep {
	s := stuckStep{Ticket: t, Why: v.lang.reason(t.EffectType, t.Detail)}
	may := func(do string) bool {
		_, refused := tx.MayAct(t.ID, store.TicketAct{Do: do, SendAgain: true})
		return refused == nil
	}
	switch word := reasonWord(t.Detail); {
	case !may(store.ActSettle):
		s.Acts = []string{store.ActResolve}
	case !may(store.ActRetry) || word == "stopped" || word == "twice":
		s.Acts = []string{store.ActSettle}
	default:
		s.Acts = []string{store.ActRetry, store.ActSettle}
	}
	return s
}

// Headline is the id of the sentence that says how the order stands.
func (p *orderForPeople) Headline() string {
	if state := p.Summary.State; p.Unpaid && (state == store.OrderDelivered || state == store.OrderPartRefunded || state == store.OrderRefunded) {
		if p.Back.All() {
			return "order.is.taken_back"
		}
		return "order.is.on_account"
	}
	return "order.is." + p.Summary.State
}

// Tone is the headline's class.
func (p *orderForPeople) Tone() string {
	return map[string]string{store.OrderNeedsYou: "bad", store.OrderWaitsGateway: "warn", store.OrderWaitsWarehouse: "warn"}[p.Summary.State]
}

// CanGiveBack reports whether a part refund would be taken.
func (p *orderForPeople) CanGiveBack() bool { return p.CreditOK && !p.Compensating && p.Back.AnyLeft() }

// Some reports whether an amount is above 0.
func (*orderForPeople) Some(amount string) bool { return store.SignOf(amount) > 0 }
