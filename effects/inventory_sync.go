package effects

import (
	"encoding/json"
	"regexp"

	"comanda/store"
	"comanda/store/outbox"
)

// InventorySync takes one SKU of an order off the stock: payload {"sku":"CF-ARA-500","quantity":12}, or 1.250 by weight.
// Its key is inventory:ORD-2041:CF-ARA-500. Without the SKU in it, the articles of an order would count as one effect.
// This type only names the effect and checks its payload.
//
// Without --inventory-url the movement is simulated. It is then a row in external_effects_log, which Tx.SettleLocal
// writes (store/outbox/settle.go) in step 4 of relay/internal/local. It happens once because the same transaction
// first inserts the key into the ledger, where it is unique, and writes the movement only if that row is new.
//
// With --inventory-url the warehouse changes its stock, when [Target.Send] posts the ticket to it in step 5 of
// relay/internal/send. It happens once because every repeat has the same Idempotency-Key, which the warehouse recognises. A
// send whose answer was lost is repeated only while the warehouse surely remembers that key. After that the relay looks
// the movement up or asks a person (Plan in relay/internal/rules).
type InventorySync struct{}

// Kind implements config.Effect.
func (InventorySync) Kind() store.Kind {
	return store.Kind{
		Name: "inventory-sync", TicketType: outbox.TicketInventorySync, LedgerType: outbox.LedgerInventory, KeyPrefix: "inventory",
		Mark: "E", Does: "changes stock", Resource: "warehouse system", SharedWith: "the stock count", Rank: 2,
	}
}

// aboveZero is a quantity as the director writes it: whole, or with up to five decimals for goods by weight.
var aboveZero = regexp.MustCompile(`^(?:[1-9][0-9]{0,9}(?:\.[0-9]{1,5})?|0\.[0-9]{0,4}[1-9][0-9]{0,4})$`)

// Check implements config.Checker.
func (InventorySync) Check(payload string) error {
	var p struct {
		SKU      string      `json:"sku"`
		Quantity json.Number `json:"quantity"`
	}
	if err := decode(payload, &p); err != nil {
		return err
	}
	if p.SKU == "" {
		return undecodable("it names no sku")
	}
	if !aboveZero.MatchString(p.Quantity.String()) {
		return undecodable("its quantity is not a number above 0 with at most five decimals")
	}
	return nil
}
