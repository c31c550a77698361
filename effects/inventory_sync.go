package effects

import (
	"encoding/json"
	"regexp"

	"comanda/store"
)

// aboveZero is a quantity as the director writes it: whole, or with up to five decimals for goods by weight.
var aboveZero = regexp.MustCompile(`^(?:[1-9][0-9]{0,9}(?:\.[0-9]{1,5})?|0\.[0-9]{0,4}[1-9][0-9]{0,4})$`)

// InventorySync takes one SKU of an order off the stock: payload {"sku":"CF-ARA-500","quantity":12}, or 1.250 by weight.
type InventorySync struct{}

// Kind implements relay.Effect.
func (InventorySync) Kind() store.Kind {
	return store.Kind{
		Name: "inventory-sync", TicketType: store.TicketInventorySync, LedgerType: store.LedgerInventory, KeyPrefix: "inventory",
		Mark: "E", Does: "changes stock", Resource: "warehouse system", SharedWith: "the stock count", Rank: 2,
	}
}

// Check implements relay.Checker.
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
