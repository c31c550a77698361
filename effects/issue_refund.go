package effects

import (
	"encoding/json"
	"regexp"

	"comanda/store"
	"comanda/store/outbox"
)

// IssueRefund gives a deposit back: payload {"amount":2154.00,"currency":"MXN"}. Its key is refund:ORD-2041, so the
// outbox holds one such ticket for an order. This type only names the effect and checks its payload.
//
// Without --refund-url the lesson simulates the refund. It is then a row in external_effects_log, which Tx.SettleLocal writes
// (store/outbox/settle.go) in step 4 of relay/internal/local. It happens once because the same transaction first
// inserts the key into the ledger, where it is unique, and writes the refund only if that row is new.
//
// With --refund-url the gateway makes the refund, when [Target.Send] posts the ticket to it in step 5 of relay/internal/send.
// No transaction reaches that far. It happens once because every repeat has the same Idempotency-Key, which the gateway
// recognises. A send whose answer was lost is repeated only while the gateway surely remembers that key. After that
// the relay looks the refund up or asks a person (Plan in relay/internal/rules).
type IssueRefund struct{}

// Kind implements config.Effect.
func (IssueRefund) Kind() store.Kind {
	return store.Kind{
		Name: "issue-refund", TicketType: outbox.TicketIssueRefund, LedgerType: outbox.LedgerRefund, KeyPrefix: "refund",
		Mark: "E", Does: "moves money", Resource: "payment gateway", SharedWith: "the original charge", Rank: 1,
	}
}

var plainAmount = regexp.MustCompile(`^(0|[1-9][0-9]*)(\.[0-9]+)?$`)

// Check implements config.Checker.
func (IssueRefund) Check(payload string) error {
	var p struct {
		Amount   json.Number `json:"amount"`
		Currency string      `json:"currency"`
	}
	if err := decode(payload, &p); err != nil {
		return err
	}
	if !plainAmount.MatchString(p.Amount.String()) {
		return undecodable("its amount is not a plain decimal number")
	}
	if len(p.Currency) != 3 {
		return undecodable("its currency is not a three-letter code")
	}
	return nil
}
