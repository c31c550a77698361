package doctor

import (
	"comanda/store/internal/outbox/outboxtest"
	"comanda/store/internal/shop/shoptest"
)

var layer = shoptest.OnShop(On)

// The shared fixtures, for this package's Tx.
var (
	openNew = layer.New
	plan    = outboxtest.Plan
)
