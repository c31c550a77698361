// Package ticketform checks a ticket that a program asks for by the API or by a webhook.
package ticketform

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"comanda/handlers/shop/order"
	"comanda/handlers/text/strictjson"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// Effect is what a ticket must fit.
type Effect struct {
	LedgerType   string
	Verbatim     bool                                   // its payload may be any JSON value
	CheckPayload func(ticketType, payload string) error // may be nil
}

// ParseNotBefore reads the time that a ticket waits for.
func ParseNotBefore(text string) (time.Time, error) {
	at, err := time.Parse(time.RFC3339, strings.ToUpper(text))
	if err != nil {
		return at, errors.New(`not_before must be a time with its zone, such as "2030-01-31T09:00:00-06:00"`)
	}
	_, err = outbox.NewTicket{NotBefore: at}.NotBeforeMS()
	return at, err
}

// Check refuses a ticket that could only go to review. A signal and a cancellation have no effect, so e does not count for them.
func Check(t outbox.NewTicket, e Effect) error {
	if form.GoesToRun(t.EffectType) {
		e = Effect{LedgerType: t.EffectType, Verbatim: true, CheckPayload: runs.CheckSignal}
	}
	if fault := order.CheckID("aggregate_id", t.AggregateID); fault != "" {
		return errors.New(fault)
	}
	if err := strictjson.CheckSyntax(t.Payload); err != nil {
		if e.Verbatim {
			return fmt.Errorf(`a payload in a string is read as the text of JSON, and this one %w; to send a string, write "\"hello\""`, err)
		}
		return fmt.Errorf("payload must be one JSON object, and it %w", err)
	}
	switch {
	case e.Verbatim, isObject(t.Payload):
	case outbox.IsOwnEffect(t.EffectType):
		return errors.New("payload must be one JSON object in which no key stands twice, unless the effect's table has verbatim = true")
	default:
		return errors.New("payload must be one JSON object in which no key stands twice")
	}
	if e.CheckPayload != nil {
		if err := e.CheckPayload(t.EffectType, t.Payload); err != nil {
			return fmt.Errorf("this is no payload for %s: %.200s", t.EffectType, err)
		}
	}
	return outbox.CheckTicketKey(t, e.LedgerType)
}

func isObject(payload string) bool {
	_, err := strictjson.Object([]byte(payload))
	return err == nil
}
