package retain

import (
	"comanda/store/internal/outbox/outboxtest"
	"comanda/store/internal/shop/shoptest"
)

var layer = shoptest.OnShop(On)

// The shared fixtures, for this package's Tx.
var (
	decisionOf   = shoptest.DecisionOf
	migratedPath = layer.MigratedPath
	noError      = outboxtest.NoError
	open         = layer.Open
	pesos        = shoptest.Pesos
)
