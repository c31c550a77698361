package page

import (
	"slices"

	"comanda/handlers/acts"
	"comanda/schema/health"
	"comanda/store/outbox"
)

// NoShopPrefix begins the id of a message that an outbox without a shop says in place of another. words/no_shop.*.json has
// them, and TestOutboxMeetsNoWordOfShops walks the pages of such a box.
const NoShopPrefix = "no_shop."

// troublesWithoutShop have the words for the troubles whose own texts, which are released, speak of orders.
var troublesWithoutShop = map[health.Code]string{
	health.DiskTooFull:         "outbox_trouble.disk_too_full",
	health.NoRoomForOrders:     "outbox_trouble.no_room",
	health.DatabaseUnavailable: "outbox_trouble.database_unavailable",
	health.FileDamaged:         "outbox_trouble.damaged",
}

// IsIdleBuiltIn reports whether a target is one of a shop's, and is neither connected nor stopped.
func IsIdleBuiltIn(t acts.Target) bool {
	return !outbox.IsOwnEffect(t.Name) && !t.Real() && t.State == outbox.TargetUp
}

// OwnTypes leaves the ticket types of a shop out.
func OwnTypes(types []string) []string {
	return slices.DeleteFunc(types, func(ticketType string) bool { return !outbox.IsOwnEffect(ticketType) })
}
