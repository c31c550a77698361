package settings

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"comanda/handlers/settings/config"
	"comanda/handlers/settings/target"
	"comanda/handlers/shop/source"
	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The checks in this file ask whether sources and targets, each right in itself, fit each other.

// Table is the target's table in the file; the zero value without one.
func (t TargetConfig) Table() target.Config {
	if t.Dialect == nil {
		return target.Config{}
	}
	return t.Dialect.Config
}

func (t TargetConfig) needsPayment() bool {
	c := t.Table()
	return slices.Contains(c.NeedsRefs, "payment") || (c.Refs == "" && (strings.Contains(t.URL, "{payment}") || strings.Contains(c.Send, ".refs.payment")))
}

// Gateways are the targets that take refunds.
func Gateways(targets []TargetConfig) []TargetConfig {
	return slices.DeleteFunc(slices.Clone(targets), func(t TargetConfig) bool { return outbox.Family(t.Name) != outbox.LedgerRefund })
}

// misfits are the pairs with which a server does not start.
func misfits(sources []source.Config, remote RemoteConfig) (all []error) {
	targets := remote.Targets
	for _, t := range targets {
		cancelsOrder := t.Table().Vendor != "" && strings.HasSuffix(t.Table().Preset, "-cancel") // stripe-cancel has no shop
		if cancelsOrder && slices.Contains(remote.Rules, shop.Rule{On: "refund.decided", Ticket: t.Name}) {
			all = append(all, fmt.Errorf(`effect %s: an order that is cancelled before its refund is sent stops that refund: write on = "refund.done"`, t.Name))
		}
	}
	refunds := Gateways(targets)
	needPayment := len(refunds) > 0 && !slices.ContainsFunc(refunds, func(t TargetConfig) bool { return !t.needsPayment() })
	for _, s := range sources {
		if needPayment && !s.MayNamePayments() {
			all = append(all, translate.Errorf("source %s never gives a payment id, and every refund needs one: refund through the shop's own system, or have its map give refs.payment and write payment-ids = true (`comanda help gateway`)", s.Name))
		}
	}
	return all
}

// StillPacked warns of each source that will show a refunded order as paid, since the money goes back by another way and
// no rule tells it.
func StillPacked(sources []source.Config, c RemoteConfig) (warnings []string) {
	for _, s := range sources {
		vendor := s.Preset
		elsewhere := slices.ContainsFunc(Gateways(c.Targets), func(t TargetConfig) bool { return t.Table().Vendor != vendor })
		own := slices.ContainsFunc(Gateways(c.Targets), func(t TargetConfig) bool { return t.Table().Vendor == vendor })
		told := slices.ContainsFunc(c.Targets, func(t TargetConfig) bool { return t.Effect && t.Table().Vendor == vendor && c.followsRefunds(t.Name) })
		presets := presetsThatTell(vendor)
		if !elsewhere || told || s.Map == "" || (own && len(presets) == 0) { // a gateway's own payments go back through it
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

// presetsThatTell lists the presets of effects that act on an order at a vendor's shop. Those for a workflow's steps name no
// vendor.
func presetsThatTell(vendor string) []string {
	return slices.DeleteFunc(target.Presets("effect"), func(preset string) bool {
		table, _ := target.Merged("effect", map[string]any{"preset": preset}) // it was just listed
		return table["vendor"] != vendor
	})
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

// RefundsBy is triage.Doors.RefundsBy for these settings; nil while refunds are simulated.
func (c RemoteConfig) RefundsBy() func(ref, gateway string) bool {
	targets := Gateways(c.Targets)
	if len(targets) == 0 {
		return nil
	}
	tables := make([]target.Config, len(targets))
	for i, t := range targets {
		tables[i] = t.Table()
	}
	return func(ref, gateway string) bool {
		i := target.Route(tables, gateway)
		return i >= 0 && targets[i].uses(ref)
	}
}

// uses reports whether a target's requests are made with a ref.
func (t TargetConfig) uses(ref string) bool {
	c := t.Table()
	return slices.Contains(c.NeedsRefs, ref) || strings.Contains(t.URL+c.Path, "{"+ref+"}") || strings.Contains(c.Ask+c.Refs+c.Send, ".refs."+ref)
}

// AllSources lists the shops' sources, and then those with tickets.
func (c ServeConfig) AllSources() []source.Config { return slices.Concat(c.Sources, c.TicketSources) }

// addFile adds the sources and the classification of comanda.toml. None of its sources may be one that --source gives.
func (to *ServeConfig) addFile(file *config.File) error {
	if file == nil {
		return nil
	}
	to.Sources, to.Classify, to.Warnings = file.Sources, file.Classify, file.Warnings
	to.TicketSources = file.TicketSources
	wrong := []error{to.addOffsite(file.Offsite)}
	for _, one := range to.AllSources() {
		if slices.ContainsFunc(to.Webhooks.Senders, func(sender SenderConfig) bool { return sender.Name == one.Name }) {
			wrong = append(wrong, translate.Errorf("--source %s is a [[source]] in %s too: leave one of them out", one.Name, file.Path))
		}
	}
	if len(to.Remote.Targets) > 0 {
		refunds := slices.ContainsFunc(to.Remote.Targets, func(t TargetConfig) bool { return outbox.Family(t.Name) == outbox.LedgerRefund })
		wrong = append(wrong, source.FitReal(to.Sources, refunds))
	}
	to.Warnings = append(to.Warnings, StillPacked(to.Sources, to.Remote)...)
	for _, one := range to.Sources {
		if warning := one.PaceWarning(); warning != "" {
			to.Warnings = append(to.Warnings, warning)
		}
	}
	return Usage(errors.Join(append(wrong, misfits(to.Sources, to.Remote)...)...))
}
