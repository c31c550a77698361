package triage

import (
	"comanda/handlers/shop/order"
	"comanda/handlers/text/strictjson"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// incoming is an event on its way to a decision.
type incoming struct {
	order  *order.Order
	body   []byte
	digest []byte
	from   Arrival
	claim  claim

	asksOnlyBook bool // it came to /webhooks/orders, and no source outside answers for credit
}

// receive decodes the body of an event.
func (d *Director) receive(from Arrival, body []byte) (incoming, error) {
	o, err := order.DecodeFrom(body, from.Sender)
	if err != nil {
		return incoming{}, err
	}
	digest := o.Digest()
	return incoming{order: o, body: body, digest: digest[:], from: from, claim: d.Doors.claimOf(o),
		asksOnlyBook: from.Source == "" && d.Credit == nil}, nil
}

// writeTickets writes the event, the decision and the tickets of a new order.
func (in incoming) writeTickets(tx *outbox.Tx, class class, credit Credit, d Decision) (Answer, error) {
	remarks, err := in.remarks(tx)
	if err != nil {
		return Answer{}, err
	}
	lacksOnlyLimit := in.asksOnlyBook && !credit.OK && credit.Unknown
	if lacksOnlyLimit && credit.Terms.RealRefunds && len(d.Tickets) > 0 {
		remarks = append(remarks, holdFor(book.NoLimit))
	}
	rows := shop.Decision{
		Event:   in.event(outcomeDecided, nil),
		Order:   classifiedRow(in.order, d, credit.Source, class),
		Tickets: d.Tickets,
		Payment: in.claim.payment,
		Remarks: remarks,
	}
	if err := credit.record(tx, rows); err != nil {
		return Answer{}, err
	}
	if in.claim.vendorOrder != "" {
		if err := shop.In(tx).NameVendorOrder(in.order.OrderID, in.claim.vendorOrder); err != nil {
			return Answer{}, err
		}
	}
	return Answer{Status: StatusAccepted, EventID: in.order.EventID, OrderID: in.order.OrderID, CreditOK: credit.OK, Decision: d.Name, Tickets: d.Keys()}, nil
}

// event is the row of this event; the store puts in the time.
func (in incoming) event(outcome string, differs []string) shop.Event {
	e := shop.Event{EventID: in.order.EventID, OrderID: in.order.OrderID, Body: in.body, Digest: in.digest, Outcome: outcome,
		Source: in.from.Source, WebhookID: in.from.WebhookID, ClockUntrusted: in.from.ClockUntrusted}
	if differs != nil {
		e.Differs = []byte(strictjson.Text(differs))
	}
	return e
}
