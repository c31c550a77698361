package form

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode"
)

// Ticket has the columns of outbox that a program fills.
type Ticket struct {
	AggregateID string
	EffectType  string
	Payload     string // JSON text
	Key         string
	NotBefore   int64 // as NotBeforeMS returns it

	Traceparent string // valid, or ""
}

// The bounds of the constraint outbox_not_before.
const (
	EarliestNotBefore = 100_000_000_000
	latestNotBefore   = 253_402_300_799_999
)

// NotBeforeMS is a time as the column not_before takes it. It refuses a time that does not fit.
func NotBeforeMS(at time.Time) (int64, error) {
	switch {
	case at.IsZero():
		return 0, nil
	case at.Before(time.UnixMilli(EarliestNotBefore)) || at.After(time.UnixMilli(latestNotBefore)):
		return 0, fmt.Errorf("not_before must lie between the years 1974 and 9999, not in %d", at.Year())
	}
	return at.Add(time.Millisecond - 1).UnixMilli(), nil
}

// longestKey is in bytes. It leaves room for the longest order id and SKU.
const longestKey = 1000

// CheckKey refuses a key by which an effect would be lost or doubled: that of a later ticket of another effect, which would
// count as added already, and a second key for an order's refund. ledgerType is the ledger's name for t's effect.
func CheckKey(t Ticket, ledgerType string) error {
	prefix, _, _ := strings.Cut(t.Key, ":")
	refundKey := Key(LedgerRefund, t.AggregateID)
	switch {
	case len(t.Key) > longestKey || strings.TrimSpace(t.Key) == "" || strings.ContainsFunc(t.Key, unicode.IsControl):
		return fmt.Errorf("idempotency_key must be visible text of at most %d bytes", longestKey)
	case strings.ContainsRune(t.Key+t.AggregateID, unicode.ReplacementChar): // every half of a surrogate pair is read as this
		return errors.New("aggregate_id and idempotency_key must be valid Unicode, without half of a surrogate pair")
	case prefix == stepPrefix, prefix == periodicPrefix, prefix == EndPrefix, prefix == rerunPrefix:
		return fmt.Errorf("keys that begin with %q are comanda's own: begin this one with %q", prefix+":", ledgerType+":")
	case t.EffectType == TicketIssueRefund && t.Key != refundKey:
		return fmt.Errorf("an order is refunded once: the idempotency_key of this refund must be %q", refundKey)
	case prefix != ledgerType && slices.Contains([]string{LedgerRefund, LedgerPartRefund, LedgerInventory, LedgerRelease}, prefix):
		return fmt.Errorf("keys that begin with %q are another effect's: begin this one with %q", prefix+":", ledgerType+":")
	}
	return nil
}

// Same reports whether asked repeats has, the ticket that has its key. It ignores white space and the order of a payload's
// members. Numbers must have the same digits. Any time will do once the ticket's own has come, since a person may have sent
// it early.
func Same(asked, has Ticket, now time.Time) bool {
	timeHasCome := has.NotBefore > 0 && has.NotBefore <= now.UnixMilli()
	sameTime := asked.NotBefore == has.NotBefore || timeHasCome
	sameSubject := asked.AggregateID == has.AggregateID && asked.EffectType == has.EffectType
	if has.Payload == "" { // a repair has lost it and the time, so as with a pruned ticket nothing is left to differ
		return sameSubject
	}
	return sameTime && sameSubject && reflect.DeepEqual(valueOf(asked.Payload), valueOf(has.Payload))
}

func valueOf(text string) (v any) {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if !json.Valid([]byte(text)) || d.Decode(&v) != nil {
		return []byte(text) // equal to no JSON value
	}
	return v
}
