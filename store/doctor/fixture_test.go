package doctor

import (
	"comanda/store/outbox/outboxtest"
	"comanda/store/shop/shoptest"
)

var layer = shoptest.OnShop(On)

// The shared fixtures, for this package's Tx.
var (
	openNew = layer.New
	plan    = outboxtest.Plan
)
