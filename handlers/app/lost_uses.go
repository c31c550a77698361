package app

import (
	"slices"

	"comanda/handlers/ops/recovery"
	"comanda/handlers/settings"
	"comanda/handlers/shop/uses"
	"comanda/store/outbox"
)

// usesOfLostFile tells from the real settings what a lost file was used for. The box
// is taken for an outbox if its settings have an own effect and no sign of a shop. A till may look so too, so no warning
// may depend on this guess.
// A Go function is no sign of either, since a shop may be built with one.
func usesOfLostFile(c settings.ServeConfig, hadCashier bool) uses.Set {
	var own []string
	var hasShopsTarget bool
	for _, t := range c.Remote.Targets {
		if outbox.IsOwnEffect(t.Name) {
			own = append(own, t.Name)
		} else {
			hasShopsTarget = true
		}
	}
	takesOrders := len(c.Sources) > 0 || len(settings.Gateways(c.Remote.Targets)) > 0 || len(c.Remote.Rules) > 0
	hasShopsSettings := takesOrders || hasShopsTarget || c.Credit.URL != ""
	mayBeShop := hasShopsSettings || hadCashier || recovery.Managed(c)
	if mayBeShop || len(own) == 0 {
		return uses.Set{WebShop: takesOrders, HasSources: len(c.Sources) > 0}
	}
	slices.Sort(own)
	return uses.Set{Outbox: true, Effects: own}
}
