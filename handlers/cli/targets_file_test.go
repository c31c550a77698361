package cli

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/handlers/settings"
	"comanda/handlers/settings/cmdline"
	"comanda/handlers/settings/config"
	"comanda/handlers/settings/target"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// withTables writes settings beside a file "token", and returns their path. A | ends a line.
func withTables(t *testing.T, text string) string {
	t.Helper()
	dir := folder(t, "c.toml", strings.ReplaceAll(text, "|", "\n"))
	if err := os.WriteFile(filepath.Join(dir, "token"), []byte("name:0123456789abcdef"), 0o600); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, "c.toml")
}

const (
	atStripe    = `preset="stripe"|token-file="token"|`
	atShopify   = `preset="shopify"|url="https://a.example"|token-file="token"|with={location="1"}|`
	fromShopify = `[[source]]|name="shop"|preset="shopify"|secret-file="token"|credit=false|`
)

func TestTablesOfTargets(t *testing.T) {
	for text, want := range map[string]string{
		`[refund]|` + atStripe + `limit=["5000 mxn/day"]`:                                        "refund 1h0m0s 20s",
		`[[refund]]|` + atStripe + `timeout="5s"|[[refund]]|name="rest"|url="https://a.example"`: "refund.stripe 24h0m0s 5s refund.rest 1h0m0s 20s",
		`[effect.receipt]|url="https://a.example"|key-ttl=0`:                                     "receipt 0s 20s",
	} {
		b := newBench()
		if b.run("relay", "--config", withTables(t, text), "--refund-key-ttl", "1h") != 0 {
			t.Fatalf("%s: %s", text, &b.err)
		}
		var got []string
		for _, c := range b.asked.(settings.RelayConfig).Remote.Targets {
			got = append(got, c.Name, c.KeyTTL.String(), c.Timeout.String())
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s gives %v, want %s", text, got, want)
		}
	}
}

func TestTablesThatAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		`[refund]|preset="stripes"`:                                                                                        "take one of",
		`[refund]|preset="stripe"`:                                                                                         "token-file is missing",
		`[refund]|send="{amount}"`:                                                                                         "url is missing",
		`[refund]|` + atStripe + `anser="."`:                                                                               "did you mean answer?",
		`[refund]|` + atStripe + `send="{a"`:                                                                               "line 4",
		`[refund]|` + atStripe + `headers={X-Api-Key="s"}`:                                                                 "carries a secret",
		`[refund]|` + atStripe + `ask-url="https://b.example"`:                                                             "at the host of url",
		`[refund]|` + atStripe + `limit="5,000 MXN/day"`:                                                                   "--refund-limit",
		`[refund]|` + atStripe + `limit="5000 MXN"`:                                                                        "20/day",
		`[[refund]]|` + atStripe + `[[refund]]|name="b"|` + atStripe:                                                       "serves",
		`[refund]|` + atStripe + `limit="5.000 MXN/day"`:                                                                   "without a separator",
		`[refund]|` + atStripe + `serves=[]`:                                                                               "serves is empty",
		`[refund.stripe]|token-file="token"`:                                                                               "write [[refund]] with preset",
		`[effect.refund]|url="https://a.example"`:                                                                          "can't be called",
		`[effect.refund.done]|url="https://a.example"`:                                                                     "are comanda's own",
		`[effect."inventory.low"]|url="https://a.example"`:                                                                 "are comanda's own",
		`[effect."a..b"]|url="https://a.example"`:                                                                          "can't be called",
		`[effect.a.b]|url="https://a.example"|[effect."a.b"]|url="https://a.example"`:                                      "two tables",
		`[effect.a]|url="https://a.example"|[effect.a.b]|url="https://a.example"`:                                          `write [effect."a.b"]`,
		`[effect.a.b]|url="https://a.example"|rat="1/s"`:                                                                   "line 3",
		`[effect.a]|url="https://a.example"|verbatim=true|send="{a}"`:                                                      "leave one of them out",
		`[effect.a]|url="https://a.example"|verbatim=true|key="body"`:                                                      "name a header",
		`[refund]|url="https://a.example"|payload-headers={a=".a"}`:                                                        "can have payload-headers",
		`[effect.a]|url="https://a.example"|key="X-Id"|payload-headers={x_id=".a"}`:                                        "carries the key",
		`[effect.a]|url="https://a.example"|payload-headers={Host=".a"}`:                                                   "comanda's own header",
		`[refund]|url="https://a.example"|verbatim=true`:                                                                   "only an [effect.NAME]",
		`[effect.a]|url="https://a.example"|key-form="guid"`:                                                               "target a, line 1: key-form must be one of",
		fromShopify + `[refund]|` + atStripe:                                                                               "never gives a payment id",
		`[[rule]]|on="refund.decided"|ticket="c"|[effect.c]|` + strings.Replace(atShopify, "shopify", "shopify-cancel", 1): "stops that refund",
		fromShopify + strings.Replace(fromShopify, `name="`, `name="b`, 1) + `[inventory]|` + atShopify:                    "might count twice",
	} {
		newBench().failed(t, exitUsage, want, "serve", "--config", withTables(t, text))
	}
}

func TestWooCommerceTakesNoKeyTTL(t *testing.T) {
	const atWoo, want = `preset="woocommerce"|url="https://a.example"|token-file="token"|`, "WooCommerce has no idempotency keys"
	for _, name := range []string{"refund", "inventory", "release"} {
		table := "[" + name + "]|" + atWoo
		newBench().failed(t, exitUsage, want, "serve", "--config", withTables(t, table+`key-ttl="24h"`))
		newBench().failed(t, exitUsage, want, "serve", "--config", withTables(t, table), "--"+name+"-key-ttl", "24h")
	}
}

func TestRefundedAndStillPackedIsSaid(t *testing.T) {
	elsewhere := `[refund]|url="https://b.example"|`
	tag := `[effect.tag]|` + strings.Replace(atShopify, "shopify", "shopify-tag", 1)
	for text, warns := range map[string]bool{
		elsewhere: true, elsewhere + tag: true, elsewhere + tag + `[[rule]]|on="refund.done"|ticket="tag"`: false,
		`[refund]|` + atShopify + `[inventory]|takes-stock=false|` + atShopify: false,
	} {
		for _, command := range [][]string{{"config", "check"}, {"source", "test", "shop"}} {
			b := newBench()
			b.program.Stdin = strings.NewReader(`{"financial_status":"pending"}`)
			code := b.run(append(command, "--config", withTables(t, fromShopify+text))...)
			if code != 0 || strings.Contains(b.out.String(), "still shows a refunded order as paid") != warns {
				t.Errorf("%v of %s exits %d, and should warn: %t\n%s%s", command, text, code, warns, &b.out, &b.err)
			}
		}
	}
}

// A shop that is also the gateway may list a record before its webhook brings it.
func TestATargetsListKnowsWhichSourceCopiesNothing(t *testing.T) {
	const shop = `preset="woocommerce"|url="https://a.example"|token-file="token"|`
	file := withTables(t, `[[source]]|name="shop"|credit=false|copies-nothing=true|`+shop+`[[source]]|name="shop-2"|credit=false|`+shop+`[refund]|`+shop)
	b := newBench()
	b.run("config", "check", "--config", file)
	if strings.Count(b.out.String(), "it copies nothing") != 1 {
		t.Errorf("%s%s", &b.out, &b.err)
	}
	if b.run("serve", "--config", file) != 0 {
		t.Fatal(b.err.String())
	}
	dialect := b.asked.(settings.ServeConfig).Remote.Targets[0].Dialect
	for order, want := range map[string]bool{"shop/1": true, "shop-2/1": false, "1": false} {
		ticket := outbox.Outgoing{LedgerType: outbox.LedgerRefund, Work: outbox.Work{AggregateID: order, Payload: `{"amount":5,"currency":"MXN"}`}}
		page, err := dialect.Listed(ticket, 1, http.StatusOK, nil, []byte(`[{"id": 7, "amount": "5.00"}]`))
		if err != nil {
			t.Fatal(err)
		}
		if got := page.Rows[0].Movements[0].Original; got != want {
			t.Errorf("the record of %s is original: %t", order, got)
		}
	}
	own := withTables(t, `[[source]]|name="till"|preset="comanda"|secret-file="token"|copies-nothing=true`)
	newBench().failed(t, exitUsage, "tell of no refunds", "serve", "--config", own)
}

// The output of `comanda preset KIND/NAME` is a table that means the same as the preset.
func TestPresetsOfTargetsCanBeCopied(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	k, _, err := parser(&serveGrammar{}, settings.StandardTargets(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, kind := range presetKinds {
		for _, name := range target.Presets(kind) {
			b := newBench()
			b.run("preset", kind+"/"+name)
			want, _ := target.Merged(kind, map[string]any{"preset": name})
			send, _ := want["send"].(string)
			f, err := config.Read(filepath.Join(folder(t, "c.toml", b.out.String()), "c.toml"), cmdline.FileSettings(k.Model.Node))
			if len(f.Targets) != 1 || f.Targets[0].Config.Send != send || (err != nil && want["needs"] == nil) {
				t.Errorf("%s/%s can't be copied: %v", kind, name, err)
			}
		}
	}
}

func TestSalesOfEachSquareLocationAreLeftToSquare(t *testing.T) {
	const square, denies = `preset="square"|token-file="token"|`, `takes-stock=false|`
	const main = `[[source]]|name="main"|credit=false|` + square
	const centre = `[[source]]|name="centre"|credit=false|with={location="C"}|` + square
	const north = `[[source]]|name="north"|credit=false|with={location="N"}|` + square
	const inventory = `[inventory]|with={location="C"}|` + square
	for text, want := range map[string]int{
		centre + north + inventory:          2,
		centre + north + denies + inventory: 2,
		centre + main + denies + inventory:  2,
		north + denies + inventory:          1,
		centre + denies + inventory:         0,
		main + denies + inventory:           0,
		centre + north + inventory + denies: 0,
	} {
		b := newBench()
		code := b.run("config", "check", "--config", withTables(t, text))
		if code != 0 || strings.Count(b.out.String(), "are left to this shop") != want {
			t.Errorf("%s exits %d, and should leave %d sources to Square:\n%s%s", text, code, want, &b.out, &b.err)
		}
	}
}
