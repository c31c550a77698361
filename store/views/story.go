package views

import (
	"fmt"
	"math"
	"slices"

	"comanda/schema/book"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// Story is everything that the file knows about one order.
type Story struct {
	Order    *shop.Order             `json:"order"` // nil when it was not decided, or only tickets put in by hand name the order
	Decision *string                 `json:"decision"`
	Events   []shop.Event            `json:"events"`
	Tickets  []outbox.Ticket         `json:"tickets"`
	Attempts []outbox.Attempt        `json:"attempts"`
	Retired  []outbox.RetiredKey     `json:"retired_keys"`
	Ledger   []outbox.LedgerRow      `json:"ledger"`
	Effects  []outbox.EffectRow      `json:"effects"`
	Sale     *shop.Sale              `json:"sale"`       // as the shop's own system told of it; nil for other senders
	Told     []shop.Delivery         `json:"deliveries"` // that told of it, without their bodies
	Acts     []outbox.OperatorAction `json:"-"`          // of operators, on the order and its tickets: lines of the timeline
	Copies   []shop.Copies           `json:"-"`          // of its events, that came after them: lines of the timeline
	Refused  []shop.RefusedBody      `json:"-"`          // that name one of its events: lines of the timeline
	Timeline []Moment                `json:"timeline"`
	Pruned   *shop.Pruned            `json:"pruned,omitempty"`     // nil while the order is whole
	Back     *shop.GivenBack         `json:"given_back,omitempty"` // nil unless the order has parts or is taken back

	// These count the older rows that BriefStory has left out.
	TicketsOmitted int64 `json:"tickets_omitted,omitempty"`
	LedgerOmitted  int64 `json:"ledger_omitted,omitempty"`
	EffectsOmitted int64 `json:"effects_omitted,omitempty"`
	shortened      bool  // BriefStory has shortened a text outside the tickets

	Money *book.Statement `json:"-"` // nil unless the order is decided or waits

	PrunedKeys []string `json:"-"` // the keys in Ledger of an application's tickets whose attempts were pruned, sorted

	// Simulated are the keys of stock movements that were carried out in this file alone while refunds went out for real:
	// the shop's stock was not moved by them.
	Simulated map[string]bool `json:"-"`

	Till    []till.Entry    `json:"-"` // its sale at the till, if it is one, and then the returns that tills have taken
	Moved   map[string]bool `json:"-"` // the keys of the tickets that have changed a level in this file
	Stocked map[string]bool `json:"-"` // the SKUs whose levels this file keeps now

	AwaitingMatch []string `json:"-"` // the keys of the releases whose line names no article yet

	AwaitsRefund bool `json:"-"` // returned goods go back into stock with a refund that has not ended

	Runs []runs.Run `json:"-"` // that its tickets have started, oldest first. BriefStory has only the newest

	OnServer bool `json:"-"` // the story was read from PostgreSQL
}

// Noun is "order", or "aggregate" for a story that has nothing but tickets of an application's own effects.
func (s Story) Noun() string {
	if s.Order != nil || s.Sale != nil || len(s.Events)+len(s.Told) > 0 ||
		slices.ContainsFunc(s.Tickets, func(t outbox.Ticket) bool { return outbox.MovesOrder(t.EffectType) }) ||
		slices.ContainsFunc(s.Ledger, func(l outbox.LedgerRow) bool { return outbox.MovesOrder(l.EffectType) }) ||
		slices.ContainsFunc(s.Effects, func(e outbox.EffectRow) bool { return outbox.MovesOrder(e.EffectType) }) {
		return "order"
	}
	return "aggregate"
}

// HexLiteral writes a text as its bytes, in the SQL of the story's database.
func (s Story) HexLiteral(text string) string {
	if s.OnServer {
		return fmt.Sprintf(`convert_from(decode('%X', 'hex'), 'UTF8')`, text)
	}
	return fmt.Sprintf(`CAST(X'%X' AS TEXT)`, text)
}

// The rows of an order, by index in each table.
const (
	sqlOrderEvents     = `SELECT ` + shop.EventColumns + ` FROM events WHERE ` + shop.EventOfOrder + ` ORDER BY seq`
	sqlOrderLedger     = `SELECT ` + outbox.LedgerColumns + ` FROM ledger WHERE ` + shop.EffectOfOrder + ` ORDER BY seq, effect_key`
	sqlOrderEffects    = `SELECT ` + outbox.EffectColumns + ` FROM external_effects_log WHERE ` + shop.EffectOfOrder + ` ORDER BY +id`
	sqlOrderPrunedKeys = `SELECT effect_key FROM ledger WHERE ` + shop.EffectOfOrder + ` AND ` + isPrunedKey + ` ORDER BY effect_key || ''`
	isPrunedKey        = `(SELECT count(*) FROM pruned_keys AS p WHERE p.effect_key = ledger.effect_key) > 0`
)

// Story returns the story of an order, or ErrNotFound. It has every payload, as an audit trail needs them.
func (tx *Tx) Story(orderID string) (Story, error) { return tx.story(orderID, false) }

func (tx *Tx) story(orderID string, brief bool) (Story, error) {
	s := Story{OnServer: outbox.DBOf(tx.outboxTx).OnServer()}
	var b *shop.OrderBook
	err := tx.Together(func() error { return tx.storyRows(&s, orderID, brief) }, func() (err error) { b, err = tx.moneyStory(&s, orderID); return err })
	if err != nil {
		return s, err
	}
	if b != nil && s.Order != nil && (s.Order.Compensating || slices.ContainsFunc(b.Rows.Returns, shop.IsPart)) {
		back, err := shop.GivenBackOf(tx.shop, b)
		s.Back = &back
		if err != nil {
			return s, err
		}
	}
	if brief {
		s.shortenHistory()
	}
	s.Timeline = s.timeline()
	return s, nil
}

func (tx *Tx) runsOf(aggregate string, brief bool) ([]runs.Run, error) {
	filter := runs.RunFilter{AggregateID: aggregate, Limit: math.MaxInt32}
	if brief {
		filter.Limit = mostInStory
	}
	all, err := runs.In(tx.outboxTx).Runs(filter)
	if err != nil {
		return nil, err
	}
	slices.Reverse(all)
	if !brief { // a receipt needs no positions
		return all, nil
	}
	return all, runs.In(tx.outboxTx).LocateRuns(all)
}

// storyRows reads the rows that name the order, and then those that follow from them.
func (tx *Tx) storyRows(s *Story, orderID string, brief bool) error {
	args := []any{orderID}
	readRows := tx.wholeRows
	if brief {
		readRows = tx.briefRows
	}
	var orders []shop.Order
	var usesTill bool
	err := tx.Together(
		db.CollectInto(&orders, tx.sql, shop.SQLOrder, args, shop.ScanOrder),
		db.CollectInto(&s.Events, tx.sql, sqlOrderEvents, args, shop.ScanEvent),
		func() error { return readRows(s, orderID) },
		db.CollectInto(&s.Refused, tx.sql, shop.SQLOrderRefused, args, shop.ScanRefused),
		db.Into(&usesTill, journal.In(tx.outboxTx).UsesTill),
		func() (err error) { s.Runs, err = tx.runsOf(orderID, brief); return err },
		func() (err error) { s.Told, err = tx.shop.OrderDeliveries(orderID); return err },
		func() (err error) { s.Copies, err = shop.CopiesOf(tx.shop, orderID); return err },
		func() (err error) { s.Pruned, err = shop.PrunedOf(tx.shop, orderID); return err },
		func() (err error) { s.Acts, err = outbox.ActsOnOrder(tx.outboxTx, orderID); return err },
		func() error {
			sale, found, err := tx.shop.Sale(orderID)
			if found {
				s.Sale = &sale
			}
			return err
		})
	switch {
	case err != nil:
		return err
	case len(orders) > 0:
		s.Order, s.Decision = &orders[0], &orders[0].Decision
		if s.Sale != nil {
			s.Order.OrderName = s.Sale.OrderName
		}
	case s.Sale == nil && len(s.Events)+len(s.Tickets)+len(s.Ledger)+len(s.Effects)+len(s.Told) == 0:
		return outbox.ErrNotFound
	}
	reads := []func() error{func() error { return tx.ticketStories(s) }}
	if usesTill {
		reads = append(reads, func() error { return tx.tillStory(s, orderID) })
	}
	if err := tx.Together(reads...); err != nil {
		return err
	}
	return tx.simulated(s)
}

// wholeRows reads all tickets of an order, and all that they have left in the ledger and in the lab's world.
func (tx *Tx) wholeRows(s *Story, orderID string) error {
	args := []any{orderID}
	return tx.Together(
		db.CollectInto(&s.Tickets, tx.sql, outbox.SQLOrderTickets, args, outbox.ScanTicket),
		db.CollectInto(&s.Ledger, tx.sql, sqlOrderLedger, args, outbox.ScanLedger),
		db.CollectInto(&s.Effects, tx.sql, sqlOrderEffects, args, outbox.ScanEffect),
		db.CollectInto(&s.PrunedKeys, tx.sql, sqlOrderPrunedKeys, args, db.ScanText))
}

// moneyStory adds the statement, and returns the order's book, or nil.
func (tx *Tx) moneyStory(s *Story, orderID string) (*shop.OrderBook, error) {
	b, err := shop.ReadBook(tx.shop, orderID)
	if shop.NoBook(err) { // the story of an unreadable order is the way to mend it
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	s.Money = &b.Statement
	s.AwaitsRefund, err = shop.AwaitsRefund(tx.shop, b)
	return b, err
}

// simulated asks the operator log how refunds went at the time of each stock movement: a receipt must not change when the
// targets do.
func (tx *Tx) simulated(s *Story) error {
	s.Simulated = map[string]bool{}
	var modes []outbox.OperatorAction
	for _, l := range s.Ledger {
		if l.How != "local" || s.Moved[l.EffectKey] || (l.EffectType != outbox.LedgerInventory && l.EffectType != outbox.LedgerRelease) {
			continue
		}
		if modes == nil {
			var err error
			if modes, err = tx.ActsOf(outbox.LedgerRefund, outbox.LogTargetReal, outbox.LogTargetLocal); err != nil || len(modes) == 0 {
				return err
			}
		}
		for _, m := range modes {
			if m.Seq < l.Seq {
				s.Simulated[l.EffectKey] = m.Code == outbox.LogTargetReal
			}
		}
	}
	return nil
}

// ticketStories adds the tickets' attempts and retired keys, and the operators' acts.
func (tx *Tx) ticketStories(s *Story) error {
	each, err := db.Map(tx.sql, s.Tickets, func(t outbox.Ticket) (one Story, err error) {
		err = tx.Together(
			func() (err error) { one.Attempts, err = tx.Attempts(t.ID); return err },
			func() (err error) {
				one.Acts, err = outbox.ActsOnTicket(tx.outboxTx, t.ID)
				return err
			})
		if err == nil && len(one.Attempts) > 0 {
			one.Retired, err = tx.RetiredKeys(t.ID)
		}
		return one, err
	})
	s.Attempts, s.Retired = []outbox.Attempt{}, []outbox.RetiredKey{}
	for _, one := range each {
		s.Attempts, s.Retired, s.Acts = append(s.Attempts, one.Attempts...), append(s.Retired, one.Retired...), append(s.Acts, one.Acts...)
	}
	return err
}

// inLabWorld reports whether the lab's gateway and warehouse stand in for the target of a ledger type. The row of any
// other local effect shows only that its ticket was settled, and a story must not say that it went out.
func inLabWorld(ledgerType string) bool {
	return outbox.TargetOf(ledgerType) == outbox.LedgerRefund || ledgerType == outbox.LedgerInventory || ledgerType == outbox.LedgerRelease
}
