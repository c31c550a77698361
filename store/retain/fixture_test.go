package retain

import (
	"comanda/store/outbox/outboxtest"
	"comanda/store/shop/shoptest"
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
