package settings

import (
	"strings"
	"testing"

	"comanda/handlers/settings/target"
	"comanda/handlers/shop/source"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Stripe's presets for steps share a name with its source, and can't mark an order there as refunded.
func TestShopTakesNoStepPresetForItsOwn(t *testing.T) {
	sources := []source.Config{{Name: "shop", Preset: "stripe", Map: "."}}
	release := &target.Dialect{Config: target.Config{Preset: "stripe-cancel"}}
	remote := RemoteConfig{
		Targets: []TargetConfig{{Name: outbox.LedgerRefund}, {Name: "release-hold", Effect: true, Dialect: release}},
		Rules:   []shop.Rule{{On: "refund.decided", Ticket: "release-hold"}},
	}
	warnings := StillPacked(sources, remote)
	if len(warnings) != 1 || strings.Contains(warnings[0], "stripe-") {
		t.Errorf("the advice is %q", warnings)
	}
	faults := misfits(sources, remote)
	if faults != nil {
		t.Errorf("stripe-cancel is taken for an order's cancellation: %v", faults)
	}
}
