// Package ticketform checks a ticket that a program asks for by the API, which knows the effects.
package ticketform

import (
	"encoding/json"
	"errors"
	"fmt"

	"comanda/handlers/order"
	"comanda/handlers/strictjson"
	"comanda/store"
)

// Effect is what a ticket must fit.
type Effect struct {
	LedgerType   string
	Verbatim     bool                                   // its payload may be any JSON value
	CheckPayload func(ticketType, payload string) error // may be nil
}

// Check refuses a ticket that could only go to review.
func Check(t store.NewTicket, e Effect) error {
	if fault := order.CheckID("aggregate_id", t.OrderID); fault != "" {
		return errors.New(fault)
	}
	switch _, err := strictjson.Object([]byte(t.Payload)); {
	case e.Verbatim && !json.Valid([]byte(t.Payload)):
		return errors.New(`a payload in a string is read as the text of JSON, and this is none: to send a string, write "\"hello\""`)
	case err == nil, e.Verbatim:
	case store.IsOwnEffect(t.EffectType):
		return errors.New("payload must be one JSON object in which no key stands twice, unless the effect's table has verbatim = true")
	default:
		return errors.New("payload must be one JSON object in which no key stands twice")
	}
	if e.CheckPayload != nil {
		if err := e.CheckPayload(t.EffectType, t.Payload); err != nil {
			return fmt.Errorf("this is no payload for %s: %.200s", t.EffectType, err)
		}
	}
	return store.CheckTicketKey(t, e.LedgerType)
}
