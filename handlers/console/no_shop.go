package console

import (
	"slices"

	"comanda/handlers/acts"
	"comanda/handlers/internal/uses"
	"comanda/schema/trouble"
	"comanda/store"
)

// noShopPrefix begins the id of a message that an outbox without a shop says in place of another. words/no_shop.*.json has
// them, and TestOutboxMeetsNoWordOfShops walks the pages of such a box.
const noShopPrefix = "no_shop."

// forUses returns the language as a box with these uses speaks it.
func (l *language) forUses(u uses.Set) *language {
	if l.noShop == u.NoShop() {
		return l
	}
	return l.twin
}

// troublesWithoutShop have the words for the troubles whose own texts, which are released, speak of orders.
var troublesWithoutShop = map[trouble.Code]string{
	trouble.DiskTooFull:         "outbox_trouble.disk_too_full",
	trouble.NoRoomForOrders:     "outbox_trouble.no_room",
	trouble.DatabaseUnavailable: "outbox_trouble.database_unavailable",
	trouble.FileDamaged:         "outbox_trouble.damaged",
}

// isIdleBuiltIn reports whether a target is one of a shop's, and is neither connected nor stopped.
func isIdleBuiltIn(t acts.Target) bool {
	return !store.IsOwnEffect(t.Name) && !t.Real() && t.State == store.TargetUp
}

// ownTypes leaves the ticket types of a shop out.
func ownTypes(types []string) []string {
	return slices.DeleteFunc(types, func(ticketType string) bool { return !store.IsOwnEffect(ticketType) })
}
