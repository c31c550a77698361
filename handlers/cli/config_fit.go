package cli

import (
	"fmt"
	"slices"
	"strings"

	"comanda/handlers/source"
	"comanda/handlers/target"
	"comanda/store"
)

// The checks in this file ask whether sources and targets, each right in itself, fit each other.

func vendorOf(c source.Config) string {
	name, _, _ := strings.Cut(c.Preset, "@")
	return name
}

// table is the target's table in the file; the zero value without one.
func (t TargetConfig) table() target.Config {
	if t.Dialect == nil {
		return target.Config{}
	}
	return t.Dialect.Config
}

func (t TargetConfig) needsPayment() bool {
	c := t.table()
	return slices.Contains(c.NeedsRefs, "payment") || c.Refs == "" && (strings.Contains(t.URL, "{payment}") || strings.Contains(c.Send, ".refs.payment"))
}

func gateways(targets []TargetConfig) []TargetConfig {
	return slices.DeleteFunc(slices.Clone(targets), func(t TargetConfig) bool { return store.Family(t.Name) != store.LedgerRefund })
}

// misfits are the pairs with which a server does not start.
func misfits(sources []source.Config, remote RemoteConfig) (all []error) {
	targets := remote.Targets
	for _, t := range targets {
		if strings.Contains(t.table().Preset, "-cancel@") && slices.Contains(remote.Rules, store.Rule{On: "refund.decided", Ticket: t.Name}) {
			all = append(all, fmt.Errorf(`effect %s: an order that is cancelled before its refund is sent stops that refund: write on = "refund.done"`, t.Name))
		}
	}
	refunds := gateways(targets)
	needPayment := len(refunds) > 0 && !slices.ContainsFunc(refunds, func(t TargetConfig) bool { return !t.needsPayment() })
	for _, s := range sources {
		if needPayment && !s.MayNamePayments() {
			all = append(all, fmt.Errorf("source %s never gives a payment id, and every refund needs one: refund through the shop's own system, or have its map give refs.payment and write payment-ids = true (`comanda help gateway`)", s.Name))
		}
		for _, t := range targets {
			c := t.table()
			if t.Name == store.LedgerInventory && c.Vendor != "" && c.Vendor == vendorOf(s) && (c.TakesStock == nil || *c.TakesStock) && (s.TakesStock == nil || *s.TakesStock) {
				all = append(all, fmt.Errorf("source %s: %s takes the stock of its own orders, so [inventory] there would count each sale twice: remove it, or write takes-stock = false into it if that stock was not moved", s.Name, c.Vendor))
			}
		}
	}
	return all
}

// stillPacked warns of each source that will show a refunded order as paid, since the money goes back by another way and
// no rule tells it.
func stillPacked(sources []source.Config, c RemoteConfig) (warnings []string) {
	for _, s := range sources {
		vendor := vendorOf(s)
		elsewhere := slices.ContainsFunc(gateways(c.Targets), func(t TargetConfig) bool { return t.table().Vendor != vendor })
		own := slices.ContainsFunc(gateways(c.Targets), func(t TargetConfig) bool { return t.table().Vendor == vendor })
		told := slices.ContainsFunc(c.Targets, func(t TargetConfig) bool { return t.Effect && t.table().Vendor == vendor && c.followsRefunds(t.Name) })
		presets := slices.DeleteFunc(target.Presets("effect"), func(p string) bool { return !strings.HasPrefix(p, vendor+"-") })
		if !elsewhere || told || s.Map == "" || own && len(presets) == 0 { // a gateway's own payments go back through it
			continue
		}
		advice := "cancel each refunded order there by hand, or by an [effect.NAME]"
		if len(presets) > 0 {
			advice = "add an [effect.NAME] with the preset " + strings.Join(presets, " or ")
		}
		warnings = append(warnings, fmt.Sprintf(`source %s: refunds don't go through the system that sent the order, so it still shows a refunded order as paid, and it may be packed: %s and a [[rule]] on "refund.done"`, s.Name, advice))
	}
	return warnings
}

// followsRefunds reports whether a rule makes tickets of an effect for refunds.
func (c RemoteConfig) followsRefunds(effect string) bool {
	for _, r := range c.Rules {
		if r.Ticket == effect && (r.On == "refund.done" || r.On == "refund.decided") {
			return true
		}
	}
	return false
}
