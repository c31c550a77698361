package page

import (
	"slices"

	"comanda/store/shop"
)

// IsRemoved reports whether a source has left the settings. One that this server lacks still counts if another server has noted
// it since this one started.
func (c *Site) IsRemoved(source shop.Source, now int64) bool {
	isInSettings := slices.Contains(c.ShopSources, source.Name) || slices.Contains(c.TicketSources, source.Name)
	isServedElsewhere := source.SeenAt >= c.startedAt && source.Served(now)
	return !isInSettings && !isServedElsewhere
}
