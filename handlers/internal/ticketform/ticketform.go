// Package ticketform checks a ticket that a program asks for, by the API or by a call in Go.
package ticketform

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode"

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
	return checkKey(t, e.LedgerType)
}

// longestKey is in bytes. It leaves room for the longest order id and SKU.
const longestKey = 1000

// checkKey refuses a key by which an effect would be lost or doubled: that of a later ticket of another effect, which would
// count as on the rail already, and a second key for an order's refund.
func checkKey(t store.NewTicket, ledgerType string) error {
	prefix, _, _ := strings.Cut(t.Key, ":")
	switch refundKey := store.Key(store.LedgerRefund, t.OrderID); {
	case len(t.Key) > longestKey || strings.TrimSpace(t.Key) == "" || strings.ContainsFunc(t.Key, unicode.IsControl):
		return fmt.Errorf("idempotency_key must be visible text of at most %d bytes", longestKey)
	case strings.ContainsRune(t.Key+t.OrderID, unicode.ReplacementChar): // every half of a surrogate pair is read as this
		return errors.New("aggregate_id and idempotency_key must be valid Unicode, without half of a surrogate pair")
	case t.EffectType == store.TicketIssueRefund && t.Key != refundKey:
		return fmt.Errorf("an order is refunded once: the idempotency_key of this refund must be %q", refundKey)
	case prefix != ledgerType && slices.Contains([]string{store.LedgerRefund, store.LedgerPartRefund, store.LedgerInventory, store.LedgerRelease}, prefix):
		return fmt.Errorf("keys that begin with %q are another effect's: begin this one with %q", prefix+":", ledgerType+":")
	}
	return nil
}

// Same reports whether asked repeats the ticket that has its key. It ignores white space and the order of a payload's
// members. Numbers must have the same digits. Any time will do once the ticket's own has come, since a person may have sent
// it early.
func Same(asked store.NewTicket, t store.Ticket, now time.Time) bool {
	at, _ := asked.NotBeforeMS() // the caller has checked it
	sameTime := at == t.NotBefore || (t.NotBefore > 0 && t.NotBefore <= now.UnixMilli())
	return sameTime && asked.OrderID == t.AggregateID && asked.EffectType == t.EffectType && reflect.DeepEqual(valueOf(asked.Payload), valueOf(t.Payload))
}

func valueOf(text string) (v any) {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if !json.Valid([]byte(text)) || d.Decode(&v) != nil {
		return []byte(text) // equal to no JSON value
	}
	return v
}
