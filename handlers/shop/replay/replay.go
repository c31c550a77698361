// Package replay decides stored orders again by today's settings and credit book, and tells the difference. It only
// reads, and has no client: neither a target, a shop nor a credit source is asked.
//
// A customer's account counts with the balance that it had before the order. If another system answers for credit, its old
// answer is used. Messages that never led to a decision are not replayed. On PostgreSQL, a replay reads the database itself
// instead of a copy.
package replay

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"comanda/handlers/shop/classify"
	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// Today holds the settings that decide an order.
type Today struct {
	Sources      []source.Config
	Classes      *classify.Rules
	Rules        []shop.Rule
	RemoteCredit bool

	mappings map[string]*mapping.Mapping // by source, compiled at first use
}

// The values of Outcome.Decision beside triage.Refund and triage.Inventory.
const (
	Held     = "held"     // it would wait for a person
	Declined = "declined" // it is not paid and has no credit
	None     = "none"     // it would not be taken for a paid order
)

// Outcome is one decision on an order.
type Outcome struct {
	Decision string   `json:"decision"`
	Why      string   `json:"why"`
	Customer string   `json:"customer_id"`
	Amount   string   `json:"amount"` // with its currency
	Lines    string   `json:"lines"`
	Class    string   `json:"class"`
	Tickets  []string `json:"tickets"` // keys, sorted
}

// Result compares an order's decision with today's.
type Result struct {
	EventID     string   `json:"event_id"`
	OrderID     string   `json:"order_id"`
	DecidedAt   int64    `json:"decided_at"`
	Then        Outcome  `json:"then"`
	Now         Outcome  `json:"now"`
	Differences []string `json:"differences"`
	Notes       []string `json:"notes"` // the parts that could not be replayed
}

// Event replays the order of an event, or returns outbox.ErrNotFound.
func (t *Today) Event(ctx context.Context, db *store.DB, eventID string) (r Result, err error) {
	err = db.View(ctx, func(tx *outbox.Tx) error {
		e, found, err := shop.In(tx).Event(eventID)
		if err != nil {
			return err
		}
		if !found {
			return outbox.ErrNotFound
		}
		r, err = t.order(ctx, tx, e.OrderID)
		return err
	})
	if err == nil && r.EventID != eventID {
		r.Notes = append(r.Notes, fmt.Sprintf("event %s came after the decision and decided nothing, as it would today", eventID))
	}
	return r, err
}

// Order replays a decided order. It returns outbox.ErrNotFound for any other id.
func (t *Today) Order(ctx context.Context, db *store.DB, id string) (r Result, err error) {
	err = db.View(ctx, func(tx *outbox.Tx) error {
		_, found, err := shop.In(tx).Order(id)
		if err != nil {
			return err
		}
		if !found {
			return outbox.ErrNotFound
		}
		r, err = t.order(ctx, tx, id)
		return err
	})
	return r, err
}

// Since replays every order that was decided at or after a time in Unix milliseconds, oldest first.
func (t *Today) Since(ctx context.Context, db *store.DB, since int64, take func(Result) error) error {
	return db.Shop.OrdersSince(ctx, since, func(id string) error {
		var r Result
		err := db.View(ctx, func(tx *outbox.Tx) (err error) {
			r, err = t.order(ctx, tx, id)
			return err
		})
		if err != nil {
			return err
		}
		return take(r)
	})
}

func (t *Today) order(ctx context.Context, tx *outbox.Tx, id string) (Result, error) {
	s, err := views.In(tx).Story(id)
	if err != nil {
		return Result{}, err
	}
	if s.Order == nil {
		return Result{}, fmt.Errorf("the decision on order %s is missing: run `comanda doctor`", id)
	}
	c := &hearing{Today: t, tx: tx, story: s, notes: []string{}}
	now, err := c.decide(ctx)
	if err != nil {
		return Result{}, fmt.Errorf("replay order %s: %w", id, err)
	}
	then := outcomeOf(*s.Order, whyThen(*s.Order), ruleKeys(s))
	return Result{s.Order.EventID, id, s.Order.DecidedAt, then, now, differences(then, now), c.notes}, nil
}

func outcomeOf(row shop.Order, why string, ruleKeys []string) Outcome {
	o := triage.Standing(row)
	keys := append(triage.Decide(o, row.CreditOK).Keys(), ruleKeys...)
	slices.Sort(keys)
	if row.Unpaid && !row.CreditOK && row.Deposit == "" {
		row.Decision = Declined
	}
	return Outcome{Decision: row.Decision, Why: why, Customer: row.CustomerID, Amount: row.Amount + " " + row.Currency,
		Lines: linesText(o.Lines), Class: row.Category + ", " + row.Priority, Tickets: slices.Compact(keys)}
}

func linesText(lines []order.Line) string {
	var all []string
	for _, l := range lines {
		all = append(all, l.Amount()+" × "+l.SKU)
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

// decidedMark stands between a rule's ticket and its cause in the key of a ticket that the decision brought about.
const decidedMark = ":decided:"

// ruleKeys are the keys of the tickets that rules added to a decision. The ledger has those that were pruned.
func ruleKeys(s views.Story) (keys []string) {
	for _, t := range s.Tickets {
		keys = append(keys, t.Key)
	}
	for _, l := range s.Ledger {
		keys = append(keys, l.EffectKey)
	}
	return slices.DeleteFunc(keys, func(key string) bool { return !strings.Contains(key, decidedMark+s.Order.Decision+":") })
}

func whyThen(o shop.Order) string {
	said := "no credit"
	if o.CreditOK {
		said = "credit"
	}
	switch o.CreditSource {
	case triage.SourcePerson:
		return "a person decided"
	case triage.SourceNobody:
		return "no credit was asked for"
	case triage.SourceRemote:
		return "the credit source gave " + said
	}
	return "the credit book gave " + said
}

var (
	wasDone = map[string]string{triage.Refund: "it was refunded", triage.Inventory: "its goods were reserved", Declined: "it was declined"}
	wouldDo = map[string]string{triage.Refund: "it would be refunded", triage.Inventory: "its goods would be reserved",
		Declined: "it would be declined", Held: "it would need attention", None: "nothing would be decided"}
)

func differences(then, now Outcome) []string {
	all := []string{}
	if then.Decision != now.Decision {
		all = append(all, fmt.Sprintf("%s; today %s: %s", wasDone[then.Decision], wouldDo[now.Decision], now.Why))
	}
	if now.Decision == Held || now.Decision == None {
		return all
	}
	for _, f := range [][3]string{{"customer", then.Customer, now.Customer}, {"amount", then.Amount, now.Amount},
		{"lines", then.Lines, now.Lines}, {"class", then.Class, now.Class}} {
		if f[1] != f[2] {
			all = append(all, fmt.Sprintf("its %s would be %q instead of %q", f[0], f[2], f[1]))
		}
	}
	if then.Decision != now.Decision {
		return all
	}
	for _, key := range now.Tickets {
		if !slices.Contains(then.Tickets, key) {
			all = append(all, "it would also get the ticket "+key)
		}
	}
	for _, key := range then.Tickets {
		if !slices.Contains(now.Tickets, key) {
			all = append(all, "it would not get the ticket "+key)
		}
	}
	return all
}
