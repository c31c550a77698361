package triage

import (
	"fmt"

	"comanda/handlers/shop/classify"
	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/text/strictjson"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Sale is an order of a shop's own system that is to be decided.
type Sale struct {
	*mapping.Sale
	Source   string
	Delivery int64 // by which it was last told

	ByHoldingToken bool // that delivery came with a token that holds refunds
}

// Left is the order less the money that has gone back outside comanda.
func (s Sale) Left() *order.Order {
	o := *s.Order
	o.Amount = o.Amount.Less(s.GivenBack)
	if !o.Deposit.IsZero() {
		o.Deposit = o.Deposit.Less(s.GivenBack)
	}
	return &o
}

// Decide is the decision on Left, with the vendor's ids in its tickets.
func (s Sale) Decide(creditOK bool) Decision {
	d := Decide(s.Left(), creditOK)
	s.addRefs(d.Tickets)
	return d
}

// Record writes the decision with its event and tickets.
func (s Sale) Record(tx *outbox.Tx, credit Credit, rules *classify.Rules) error {
	event, err := s.Event(tx, outcomeDecided, nil)
	if err != nil {
		return err
	}
	o := *s.Order
	o.EventID = event.EventID
	d := s.Decide(credit.OK)
	var remarks []book.Remark
	if s.Collect {
		remarks = []book.Remark{{Says: book.ToCollect}}
	}
	if s.OnHold {
		remarks = append(remarks, book.Remark{Says: book.OnHold})
	}
	if s.ByHoldingToken {
		remarks = append(remarks, holdFor(book.Token))
	}
	if err := shop.In(tx).RetrySkipped(o.OrderID); err != nil {
		return err
	}
	return credit.record(tx, shop.Decision{Event: event, Order: Row(&o, d, credit.Source, rules), Tickets: d.Tickets, Delivered: true, Remarks: remarks})
}

// Event is the row of the delivery among the accepted events. A vendor's event id that is missing, or was used for
// something else, gives way to the delivery's number.
func (s Sale) Event(tx *outbox.Tx, outcome string, differs []string) (shop.Event, error) {
	digest := s.Order.Digest()
	e := shop.Event{EventID: s.Order.EventID, OrderID: s.Order.OrderID, Body: s.JSON(), Digest: digest[:], Outcome: outcome, Source: s.Source}
	if differs != nil {
		e.Differs = []byte(strictjson.Text(differs))
	}
	if e.EventID != "" {
		_, used, err := shop.In(tx).Event(e.EventID)
		if err != nil {
			return e, err
		}
		if !used {
			return e, nil
		}
	}
	e.EventID = fmt.Sprintf("%s/delivery-%d", s.Source, s.Delivery)
	return e, nil
}

// addRefs copies the vendor's ids into the tickets: a gateway's refund needs the payment's, and a stock movement those of
// its line, if that has any.
func (s Sale) addRefs(tickets []outbox.NewTicket) {
	for i, t := range tickets {
		refs := s.Refs
		lineHasRefs := i < len(s.LineRefs) && len(s.LineRefs[i]) > 0
		if t.EffectType == outbox.TicketInventorySync && lineHasRefs {
			refs = s.LineRefs[i]
		}
		if len(refs) > 0 {
			withoutBrace := t.Payload[:len(t.Payload)-1] // a payload is one JSON object
			tickets[i].Payload = withoutBrace + `,"refs":` + strictjson.Text(refs) + `}`
		}
	}
}
