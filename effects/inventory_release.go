package effects

import (
	"comanda/store"
	"comanda/store/outbox"
)

// InventoryRelease returns the stock that InventorySync took, when another line of the order was rejected: payload
// {"sku":"CF-ARA-500","quantity":12}.
type InventoryRelease struct{}

// Kind implements config.Effect.
func (InventoryRelease) Kind() store.Kind {
	return store.Kind{
		Name: "inventory-release", TicketType: outbox.TicketInventoryRelease, LedgerType: outbox.LedgerRelease, KeyPrefix: "release",
		Mark: "E", Does: "gives stock back", Resource: "warehouse system", SharedWith: "the stock count", Rank: 3,
	}
}

// Check implements config.Checker.
func (InventoryRelease) Check(payload string) error {
	return InventorySync{}.Check(payload) // the same line, the other way
}
