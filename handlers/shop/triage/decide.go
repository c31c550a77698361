package triage

import (
	"encoding/json"
	"strings"

	"comanda/handlers/shop/classify"
	"comanda/handlers/shop/order"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The two ways an order can be decided.
const (
	Refund    = "refund"
	Inventory = "inventory"
)

// Decision is the fate of an order, with its tickets.
type Decision struct {
	Name    string // Refund or Inventory
	Tickets []outbox.NewTicket
}

// Keys are the idempotency keys of the tickets, in their order.
func (d Decision) Keys() []string {
	keys := make([]string, len(d.Tickets))
	for i, t := range d.Tickets {
		keys[i] = t.Key
	}
	return keys
}

// Decide is the whole rule: with credit the goods are reserved, one ticket a SKU in the order of first
// appearance; without it what was paid goes back, one ticket. It is a pure function of the order and the
// credit, so a standing decision's tickets can be told again at any time.
func Decide(o *order.Order, creditOK bool) Decision {
	if !creditOK {
		paid := o.Amount
		if o.Unpaid {
			paid = o.Deposit
			if paid.IsZero() { // declined: there is nothing to give back
				return Decision{Name: Refund}
			}
		}
		return Decision{Refund, []outbox.NewTicket{{
			AggregateID: o.OrderID,
			EffectType:  outbox.TicketIssueRefund,
			Payload:     shop.RefundPayload(paid.String(), o.Currency),
			Key:         outbox.Key(outbox.LedgerRefund, o.OrderID),
		}}}
	}
	d := Decision{Inventory, make([]outbox.NewTicket, len(o.Lines))}
	for i, l := range o.Lines {
		d.Tickets[i] = outbox.NewTicket{
			AggregateID: o.OrderID,
			EffectType:  outbox.TicketInventorySync,
			Payload:     l.JSON(),
			Key:         outbox.Key(outbox.LedgerInventory, o.OrderID, l.SKU),
		}
	}
	return d
}

// class is the category and the priority of an order. They are recorded, and no ticket follows from them.
type class struct{ category, priority string }

func classOf(o *order.Order, rules *classify.Rules) class {
	category, priority := rules.Classify(o.Lines)
	return class{category, priority}
}

// Row is an order with its decision as the file keeps it. creditSource is one of the Source constants. rules give its
// category and priority; nil means the built-in ones.
func Row(o *order.Order, d Decision, creditSource string, rules *classify.Rules) *shop.Order {
	return classifiedRow(o, d, creditSource, classOf(o, rules))
}

func classifiedRow(o *order.Order, d Decision, creditSource string, class class) *shop.Order {
	lines := make([]string, len(o.Lines))
	for i, l := range o.Lines {
		lines[i] = l.Kept()
	}
	var deposit string
	if !o.Deposit.IsZero() {
		deposit = o.Deposit.String()
	}
	return &shop.Order{
		OrderID:    o.OrderID,
		EventID:    o.EventID,
		CustomerID: o.CustomerID,
		Amount:     o.Amount.String(),
		Currency:   o.Currency,
		Category:   class.category,
		Priority:   class.priority,
		CreditOK:   d.Name == Inventory,
		Decision:   d.Name,
		Unpaid:     o.Unpaid,

		Deposit:      deposit,
		CreditSource: creditSource,
		LineItems:    shop.JSON("[" + strings.Join(lines, ",") + "]"),
	}
}

// Standing is the reverse of Row. A field that another client wrote unreadably stays empty, and so differs from any event.
func Standing(r shop.Order) *order.Order {
	o := &order.Order{EventID: r.EventID, OrderID: r.OrderID, CustomerID: r.CustomerID, Currency: r.Currency, Unpaid: r.Unpaid}
	if a, err := order.ParseAmount(r.Amount, r.Currency); err == nil {
		o.Amount = a
	}
	o.Deposit, _ = order.ParseAmount(r.Deposit, r.Currency) // most orders have none
	if json.Unmarshal(r.LineItems, &o.Lines) != nil {
		o.Lines = nil
	}
	return o
}
