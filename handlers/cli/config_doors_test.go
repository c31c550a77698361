package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"comanda/handlers/target"
	"comanda/store/storetest"
	"comanda/store/testrun"
)

func TestATokenThatCanRefundIsWarnedOf(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	const origin, real = "allow-origin = [\"https://till.example\"]\n", "[refund]\nurl = \"https://gateway.example/refunds\"\nkey-ttl = \"24h\"\n"
	for settings, want := range map[string]string{
		origin + real: "token open: any visitor",
		origin:        "",
		real:          "",
		real + "[webhook]\nunsigned-refunds = \"send\"\n": "any caller that reaches /webhooks/orders",
	} {
		b, db := newBench(), filepath.Join(folder(t, "shop.toml", settings), "shop.db")
		run := commandsOn(t, db)
		run(0, "comanda_", "token", "add", "open", "--role", "send")
		run(0, "comanda_", "token", "add", "held", "--role", "send", "--hold-refunds")
		run(0, "comanda_", "token", "add", "reader", "--role", "view")
		said := b.must(t, "config", "check", "--db", db)
		if !strings.Contains(said, want) || strings.Count(said, "\nwarning") != min(len(want), 1) {
			t.Errorf("with %q it says\n%s\nwant the one warning %q", settings, said, want)
		}
	}
}

func TestTheDoctorNamesATokenThatCanRefund(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	path := storetest.Path(t)
	b, run := newBench(), commandsOn(t, path)
	run(2, "give --role send", "token", "add", "reader", "--role", "view", "--hold-refunds")
	run(0, "comanda_", "token", "add", "held", "--role", "send", "--hold-refunds")
	run(0, "comanda_", "token", "add", "open", "--role", "send")
	run(0, "send, refunds wait", "token", "list")
	for _, real := range []bool{false, true} {
		if real {
			storetest.Exec(t, path, `INSERT INTO targets (name, mode, url) VALUES ('refund', 'real', 'https://gateway.example')`)
		}
		b.run("doctor", "--db", path)
		if said := b.out.String(); strings.Contains(said, "warning  token open") != real || strings.Contains(said, "token held") {
			t.Errorf("with real refunds %v the doctor says\n%s", real, said)
		}
	}
}

func TestRefundsByTheRefsThatAGatewayUses(t *testing.T) {
	gateway := func(name, url string, c target.Config) TargetConfig {
		return TargetConfig{Name: name, URL: url, Dialect: &target.Dialect{Config: c}}
	}
	by := RemoteConfig{Targets: []TargetConfig{
		gateway("refund.stripe", "", target.Config{Serves: []string{"stripe"}, NeedsRefs: []string{"payment"}}),
		gateway("refund.shop", "https://shop.example/orders/{order}/refunds", target.Config{Serves: []string{"*", "!cash"}}),
	}}.RefundsBy()
	for c, want := range map[[2]string]bool{{"payment", "stripe"}: true, {"order", "stripe"}: false, {"order", "cards"}: true, {"payment", "cards"}: false, {"order", "cash"}: false} {
		if by(c[0], c[1]) != want {
			t.Errorf("a refund at %s uses refs.%s: %v", c[1], c[0], !want)
		}
	}
	if (RemoteConfig{Targets: []TargetConfig{{Name: "inventory"}}}).RefundsBy() != nil {
		t.Error("simulated refunds use refs")
	}
}
