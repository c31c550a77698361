package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/handlers/settings/config"
	"comanda/handlers/shop/source"
)

func TestConfigCheckOfAShopByList(t *testing.T) {
	token := filepath.Join(folder(t, "token", "a-token\n"), "token")
	dir := folder(t, "shop.toml", "[[source]]\nname = 'shop'\npreset = 'square'\ntoken-file = '"+token+"'\n")
	b := newBench()
	code := b.run("config", "check", filepath.Join(dir, "shop.toml"))
	if out := b.out.String(); code != 0 || !strings.Contains(out, "list, which is read every 1m") || strings.Contains(out, "/webhooks/") || strings.Contains(out, "switch on") {
		t.Errorf("exit code %d: %s%s", code, b.err.String(), out)
	}
}

// It says what a server would do, all that is wrong at once, and neither makes a file nor a connection.
func TestConfigCheck(t *testing.T) {
	dir := folder(t, "shop.toml", shopFile)
	named := filepath.Join(dir, "shop.toml")
	b := newBench()
	for _, args := range [][]string{{"config", "check", named}, {"config", "check", "--config", named}, {"config", "check", "--db", filepath.Join(dir, "shop.db")}} {
		if code := b.run(args...); code != 0 {
			t.Errorf("%q exits %d: %s%s", args, code, b.err.String(), b.out.String())
		}
		for _, says := range []string{"POST /webhooks/shop/orders", "no credit is asked for", "REAL: https://gateway.example/refunds", "target inventory       simulated", "\n0 problems\n"} {
			if !strings.Contains(b.out.String(), says) {
				t.Errorf("%q does not say %q:\n%s", args, says, b.out.String())
			}
		}
	}
	if left, _ := os.ReadDir(dir); len(left) != 1 {
		t.Errorf("it left %v", left)
	}
}

func TestConfigCheckTellsAllProblems(t *testing.T) {
	wrong := strings.Replace(shopFile, "credit = false", "secret-file = \"nowhere\"\ntrail = true", 1)
	named := filepath.Join(folder(t, "shop.toml", "zone = \"Mars\"\n"+strings.Replace(wrong, "\"none\"\n", "\"shopify\"\n", 1)), "shop.toml")
	b := newBench("COMANDA_BATCH=8", "COMANDA_REFUND_ULR=x")
	if code := b.run("config", "check", named); code != exitFailed {
		t.Errorf("it exits %d: %s", code, b.err.String())
	}
	for _, says := range []string{"did you mean trial?", "--zone must be", "(--zone comes from " + named + " line 1)", "by COMANDA_BATCH and another in", "COMANDA_REFUND_ULR is no setting",
		"refunds are REAL, and the source does not say", "source shop: the file of secrets can't be read", "\n6 problems\n"} {
		if !strings.Contains(b.out.String(), says) {
			t.Errorf("it does not say %q:\n%s", says, b.out.String())
		}
	}
}

// The output of `comanda preset` is a [[source]] that means the same as the preset.
func TestPresetsCanBeCopied(t *testing.T) {
	b := newBench()
	if b.run("preset") != 0 {
		t.Error(b.err.String())
	}
	list := b.out.String()
	for _, name := range source.Presets() {
		preset, err := source.Preset(name)
		if err != nil || !strings.Contains(list, name) || !strings.Contains(list, preset.About) {
			t.Errorf("the list does not tell of %s: %v", name, err)
		}
		if b.run("preset", name) != 0 {
			t.Error(b.err.String())
		}
		f, err := config.Read(filepath.Join(folder(t, "c.toml", b.out.String()), "c.toml"), nil)
		if f == nil || len(f.Sources) != 1 || f.Sources[0].Map != preset.Map || (f.Sources[0].Pull == nil) != (preset.Pull == nil) {
			t.Errorf("%s can't be copied: %v\n%s", name, err, b.out.String())
		}
		if err != nil && (strings.Contains(err.Error(), "no key") || strings.Contains(err.Error(), "TOML")) {
			t.Errorf("%s: %v", name, err)
		}
	}
	b.failed(t, exitUsage, "there is no preset", "preset", "nobody")
}

func TestConfigCheckTellsOfRefundsOfPaidOrders(t *testing.T) {
	const shop = "[[source]]\nname = 'shop'\npreset = 'woocommerce'\nsignature = 'none'\n"
	const gateway = "[refund]\nurl = 'https://gateway.example/refunds'\n"
	for text, want := range map[string]string{
		shop:                                    "or of a customer without a limit, are refunded (no gateway",
		shop + "unknown = 'accept'\n" + gateway: "PAID orders above the customer's credit limit are refunded; with credit = false",
		gateway:                                 "/webhooks/orders       PAID orders",
		shop + "credit = false\n":               "",
		shop + "credit = false\nunknown = 'accept'\n" + gateway: "",
	} {
		b := newBench()
		code := b.run("config", "check", filepath.Join(folder(t, "shop.toml", text), "shop.toml"))
		out := b.out.String()
		if code != 0 || !strings.Contains(out, want) || strings.Contains(out, "PAID") != (want != "") {
			t.Errorf("%s: exit code %d, want %q:\n%s", text, code, want, out)
		}
	}
}

func TestConfigCheckListsWorkflows(t *testing.T) {
	dir := folder(t, "shop.toml", `
[effect.mail]
url = "https://mail.example/send"
[[workflow.welcome.step]]
name = "first"
effect = "mail"
[[workflow.welcome.step]]
name = "second"
effect = "mail"
after = ["first"]
delay = "7d"
[[periodic]]
name = "nightly"
cron = "0 3 * * *"
ticket = "welcome"
`)
	out := newBench().must(t, "config", "check", filepath.Join(dir, "shop.toml"))
	for _, says := range []string{"workflow welcome       2 steps", "second: mail, after first, delayed by 7d", "periodic nightly       gives a ticket for welcome at 0 3 * * *"} {
		if !strings.Contains(out, says) {
			t.Errorf("no %q in\n%s", says, out)
		}
	}
}

func TestConfigCheckRefusesJQThatIsTooDeep(t *testing.T) {
	deep := strings.Repeat("[", 50_000) + strings.Repeat("]", 50_000)
	settings := "[effect.mail]\nurl = 'https://mail.example/'\n[[workflow.w.step]]\nname = 'a'\neffect = 'mail'\npayload = '" + deep + "'\n"
	b := newBench()
	code := b.run("config", "check", filepath.Join(folder(t, "app.toml", settings), "app.toml"))
	if said := b.out.String(); code != exitFailed || !strings.Contains(said, "line 6") || !strings.Contains(said, "more than 500 levels") || len(said) > 2000 {
		t.Errorf("it exits with %d, and says %.2000s", code, said)
	}
}
