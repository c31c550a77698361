// Package shoptest opens the databases, and makes the orders, that the tests of the shop's higher layers share.
package shoptest

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// Pesos is an order that is still to be decided.
func Pesos(id, customer, amount string) shop.Order {
	return shop.Order{OrderID: id, CustomerID: customer, Amount: amount, Currency: "MXN"}
}

// DecisionOf accepts an order with a line for each SKU. Without any it refuses the order.
func DecisionOf(o shop.Order, skus ...string) shop.Decision {
	d := shop.Decision{Event: shop.Event{EventID: "E" + o.OrderID, OrderID: o.OrderID, Body: shop.Text(`{}`), Digest: make([]byte, 32), Outcome: "decided"}, Order: &o}
	if source, _, named := strings.Cut(o.OrderID, "/"); named {
		d.Event.Source = source
	}
	add := func(ticketType, payload, key string) {
		d.Tickets = append(d.Tickets, outbox.NewTicket{AggregateID: o.OrderID, EffectType: ticketType, Payload: payload, Key: key})
	}
	var lines []string
	for _, sku := range skus {
		line := fmt.Sprintf(`{"sku":%q,"quantity":1}`, sku)
		lines = append(lines, line)
		add(outbox.TicketInventorySync, line, outbox.Key(outbox.LedgerInventory, o.OrderID, sku))
	}
	o.EventID, o.LineItems, o.Decision, o.CreditOK = d.Event.EventID, shop.JSON("["+strings.Join(lines, ",")+"]"), "inventory", true
	if len(skus) == 0 {
		o.Decision, o.CreditOK = "refund", false
		if !o.Unpaid {
			add(outbox.TicketIssueRefund, shop.RefundPayload(o.Amount, o.Currency), outbox.Key(outbox.LedgerRefund, o.OrderID))
		}
	}
	return d
}

// Refunded is the decision on the event EVT-id, whose order ORD-id is refunded.
func Refunded(id string) shop.Decision {
	digest := sha256.Sum256([]byte(id))
	return shop.Decision{
		Event: shop.Event{EventID: "EVT-" + id, OrderID: "ORD-" + id, Body: shop.Text("{\"ñ\":\x00\xff}"), Digest: digest[:], Outcome: "decided"},
		Order: &shop.Order{OrderID: "ORD-" + id, EventID: "EVT-" + id, CustomerID: "CUS-7", Amount: "2154.00", Currency: "MXN", Category: "deposit",
			Priority: "normal", Decision: "refund", LineItems: shop.JSON(`[{"sku":"CF-ARA-500","quantity":12}]`)},
		Tickets: []outbox.NewTicket{{AggregateID: "ORD-" + id, EffectType: outbox.TicketIssueRefund, Payload: `{"amount":2154.00,"currency":"MXN"}`, Key: outbox.Key("refund", "ORD-"+id)}},
	}
}

// Tx is the transaction of the shop, or of a layer above it.
type Tx interface {
	Event(id string) (shop.Event, bool, error)
	Order(id string) (shop.Order, bool, error)
	CreditLimit(customerID, currency string) (string, bool, error)
	Record(d shop.Decision) (int, error)
}

// Accept takes the event of Refunded as the director does.
func Accept[T Tx](tx T, id string) error {
	d := Refunded(id)
	_, repeat, err := tx.Event(d.Event.EventID)
	if err != nil {
		return err
	}
	if repeat {
		return nil
	}
	_, decided, err := tx.Order(d.Event.OrderID)
	if err != nil {
		return err
	}
	if decided {
		return nil
	}
	if _, _, err := tx.CreditLimit(d.Order.CustomerID, d.Order.Currency); err != nil {
		return err
	}
	_, err = tx.Record(d)
	return err
}
