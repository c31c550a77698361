package store

import (
	"slices"

	"comanda/schema/book"
)

// Story is everything that the file knows about one order.
type Story struct {
	Order    *Order        `json:"order"` // nil when it was not decided, or only tickets put in by hand name the order
	Decision *string       `json:"decision"`
	Events   []Event       `json:"events"`
	Tickets  []Ticket      `json:"tickets"`
	Attempts []Attempt     `json:"attempts"`
	Retired  []RetiredKey  `json:"retired_keys"`
	Ledger   []LedgerRow   `json:"ledger"`
	Effects  []EffectRow   `json:"effects"`
	Sale     *Sale         `json:"sale"`       // as the shop's own system told of it; nil for other senders
	Told     []Delivery    `json:"deliveries"` // that told of it, without their bodies
	Acts     []OperatorAct `json:"-"`          // of operators, on the order and its tickets: lines of the timeline
	Copies   []Copies      `json:"-"`          // of its events, that came after them: lines of the timeline
	Refused  []RefusedBody `json:"-"`          // that name one of its events: lines of the timeline
	Timeline []Moment      `json:"timeline"`
	Pruned   *Pruned       `json:"pruned,omitempty"`     // nil while the order is whole
	Back     *GivenBack    `json:"given_back,omitempty"` // nil unless the order has parts or is taken back

	Money *book.Statement `json:"-"` // nil unless the order is decided or waits

	// Simulated are the keys of stock movements that were carried out in this file alone while refunds went out for real:
	// the shop's stock was not moved by them.
	Simulated map[string]bool `json:"-"`
}

// The rows of an order, by index in each table.
const (
	sqlOrderEvents  = `SELECT ` + eventColumns + ` FROM events WHERE ` + eventOfOrder + ` ORDER BY seq`
	sqlOrderTickets = `SELECT ` + ticketColumns + ` FROM outbox WHERE aggregate_id = $1 ORDER BY id`
	sqlOrderLedger  = `SELECT ` + ledgerColumns + ` FROM ledger WHERE ` + effectOfOrder + ` ORDER BY seq, effect_key`
	sqlOrderEffects = `SELECT ` + effectColumns + ` FROM external_effects_log WHERE ` + effectOfOrder + ` ORDER BY +id`
)

// Story returns the story of an order, or ErrNotFound.
func (tx *Tx) Story(orderID string) (Story, error) {
	var s Story
	o, found, err := first(tx, sqlOrder, []any{orderID}, scanOrder)
	if err != nil {
		return s, err
	}
	if found {
		s.Order, s.Decision = &o, &o.Decision
	}
	args := []any{orderID}
	if s.Events, err = collect(tx, sqlOrderEvents, args, scanEvent); err != nil {
		return s, err
	}
	if s.Tickets, err = collect(tx, sqlOrderTickets, args, scanTicket); err != nil {
		return s, err
	}
	if s.Ledger, err = collect(tx, sqlOrderLedger, args, scanLedger); err != nil {
		return s, err
	}
	if s.Effects, err = collect(tx, sqlOrderEffects, args, scanEffect); err != nil {
		return s, err
	}
	if err := tx.shopStory(&s, orderID); err != nil {
		return s, err
	}
	if s.Copies, err = tx.copiesOf(orderID); err != nil {
		return s, err
	}
	if s.Refused, err = collect(tx, sqlOrderRefused, args, scanRefused); err != nil {
		return s, err
	}
	if err := tx.ticketStories(&s, orderID); err != nil {
		return s, err
	}
	if !found && s.Sale == nil && len(s.Events)+len(s.Tickets)+len(s.Ledger)+len(s.Effects)+len(s.Told) == 0 {
		return s, ErrNotFound
	}
	if err := tx.simulated(&s); err != nil {
		return s, err
	}
	if s.Pruned, err = tx.pruned(orderID); err != nil {
		return s, err
	}
	if err := tx.moneyStory(&s, orderID); err != nil {
		return s, err
	}
	s.Timeline = s.timeline()
	return s, nil
}

func (tx *Tx) moneyStory(s *Story, orderID string) error {
	b, err := tx.readBook(orderID)
	if noBook(err) { // the story of an unreadable order is the way to mend it
		return nil
	} else if err != nil {
		return err
	}
	s.Money = &b.Statement
	if s.Order == nil || !s.Order.Compensating && !slices.ContainsFunc(b.facts.Returns, isPart) {
		return nil
	}
	back, err := tx.givenBack(b)
	s.Back = &back
	return err
}

// shopStory adds the order's sale and deliveries.
func (tx *Tx) shopStory(s *Story, orderID string) error {
	sale, found, err := tx.Sale(orderID)
	if err != nil {
		return err
	}
	if found {
		s.Sale = &sale
	}
	s.Told, err = tx.OrderDeliveries(orderID)
	return err
}

// simulated asks the operator log how refunds went at the time of each stock movement: a receipt must not change when the
// targets do.
func (tx *Tx) simulated(s *Story) error {
	s.Simulated = map[string]bool{}
	var modes []OperatorAct
	for _, l := range s.Ledger {
		if l.How != "local" || l.EffectType != LedgerInventory && l.EffectType != LedgerRelease {
			continue
		}
		if modes == nil {
			var err error
			if modes, err = tx.acts("target is ", LedgerRefund); err != nil || len(modes) == 0 {
				return err
			}
		}
		for _, m := range modes {
			if m.Seq < l.Seq {
				s.Simulated[l.EffectKey] = m.Action == targetIsReal
			}
		}
	}
	return nil
}

// ticketStories adds the tickets' attempts and retired keys, and the operators' acts.
func (tx *Tx) ticketStories(s *Story, orderID string) (err error) {
	s.Attempts, s.Retired = []Attempt{}, []RetiredKey{}
	if s.Acts, err = tx.acts("order ", orderID); err != nil {
		return err
	}
	for _, t := range s.Tickets {
		attempts, err := tx.Attempts(t.ID)
		if err != nil {
			return err
		}
		acts, err := tx.acts("ticket ", TicketSubject(t.ID))
		if err != nil {
			return err
		}
		s.Attempts, s.Acts = append(s.Attempts, attempts...), append(s.Acts, acts...)
		if len(attempts) == 0 {
			continue
		}
		retired, err := tx.RetiredKeys(t.ID)
		if err != nil {
			return err
		}
		s.Retired = append(s.Retired, retired...)
	}
	return nil
}
