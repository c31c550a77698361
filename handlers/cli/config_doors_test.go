package cli

import (
	"strings"
	"testing"

	"comanda/handlers/settings"
	"comanda/handlers/settings/target"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

func TestASendTokenHoldsRefundsUnlessToldNotTo(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	path := storetest.Path(t)
	b, run := newBench(), commandsOn(t, path)
	for _, flag := range []string{"--hold-refunds", "--no-hold-refunds"} {
		run(2, "give --role send", "token", "add", "reader", "--role", "view", flag)
	}
	run(2, "together", "token", "add", "both", "--role", "send", "--hold-refunds", "--no-hold-refunds")
	run(0, "comanda_", "token", "add", "a", "--role", "send")
	run(0, "comanda_", "token", "add", "b", "--role", "send", "--hold-refunds")
	run(0, "comanda_", "token", "add", "c", "--role", "send", "--no-hold-refunds")
	run(0, "comanda_", "token", "add", "d", "--role", "view")
	var holding []string
	for line := range strings.Lines(b.must(t, "token", "list", "--db", path)) {
		if strings.Contains(line, "refunds wait") {
			holding = append(holding, strings.Fields(line)[0])
		}
	}
	if got := strings.Join(holding, " "); got != "a b" {
		t.Errorf("these tokens hold refunds: %q", got)
	}
}

func TestRefundsByTheRefsThatAGatewayUses(t *testing.T) {
	gateway := func(name, url string, c target.Config) settings.TargetConfig {
		return settings.TargetConfig{Name: name, URL: url, Dialect: &target.Dialect{Config: c}}
	}
	by := settings.RemoteConfig{Targets: []settings.TargetConfig{
		gateway("refund.stripe", "", target.Config{Serves: []string{"stripe"}, NeedsRefs: []string{"payment"}}),
		gateway("refund.shop", "https://shop.example/orders/{order}/refunds", target.Config{Serves: []string{"*", "!cash"}}),
	}}.RefundsBy()
	for c, want := range map[[2]string]bool{{"payment", "stripe"}: true, {"order", "stripe"}: false, {"order", "cards"}: true, {"payment", "cards"}: false, {"order", "cash"}: false} {
		if by(c[0], c[1]) != want {
			t.Errorf("a refund at %s uses refs.%s: %v", c[1], c[0], !want)
		}
	}
	if (settings.RemoteConfig{Targets: []settings.TargetConfig{{Name: "inventory"}}}).RefundsBy() != nil {
		t.Error("simulated refunds use refs")
	}
}
