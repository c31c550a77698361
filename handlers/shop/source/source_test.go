package source

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// A shop's own values stand above those of its preset, name by name in tables, and merging again changes nothing.
func TestFill(t *testing.T) {
	no := false
	own := Config{Name: "shop", Credit: &no, MaxAge: Duration{Given: true}, With: map[string]string{"a": "own"},
		Headers: []string{"x-own"}, Pull: &Pull{Every: Duration{time.Minute, true}}}
	below := Config{Map: "map", MaxAge: Duration{time.Hour, true}, With: map[string]string{"a": "preset", "b": "preset"},
		Headers: []string{"x-preset"}, Pull: &Pull{List: "list", Every: Duration{time.Hour, true}}}
	want := own
	want.Map, want.With = "map", map[string]string{"a": "own", "b": "preset"}
	want.Pull = &Pull{List: "list", Every: Duration{time.Minute, true}}
	for range 2 {
		own = own.over(below)
		if diff := cmp.Diff(want, own); diff != "" {
			t.Error(diff)
		}
	}
	if below.With["a"] != "preset" || below.Pull.Every.Duration != time.Hour {
		t.Errorf("the preset was changed: %+v", below)
	}
}

// Every problem is told at once, and each says what to do.
func TestCheck(t *testing.T) {
	no := false
	good := Config{Name: "shop", Map: `skip("none")`, Signature: "shopify", SecretFile: "s"}
	byList := func(c *Config) {
		c.SecretFile, c.URL, c.TokenFile, c.Pull = "", "https://x", "t", &Pull{List: `"/"`, Items: "."}
	}
	for _, c := range []struct {
		change func(*Config)
		says   []string
	}{
		{func(c *Config) {}, nil},
		{func(c *Config) { c.Name = "Shop 1" }, []string{"1 to 20 of a-z"}},
		{func(c *Config) { c.Name = "orders" }, []string{"/webhooks/orders"}},
		{func(c *Config) { c.Name, c.Map = "", "" }, []string{"give the source a name", "give a preset, or a map"}},
		{func(c *Config) { c.Preset = "nobody" }, []string{"not both"}},
		{func(c *Config) { c.Map, c.Preset = "", "nobody" }, []string{"there is no preset"}},
		{func(c *Config) { c.Signature = "shopfy" }, []string{"there is no signature \"shopfy\""}},
		{func(c *Config) { c.Signature = "square" }, []string{"give webhook-url"}},
		{func(c *Config) { c.SecretFile = "" }, []string{"give secret-file"}},
		{func(c *Config) { byList(c); c.Signature = "square" }, nil},
		{func(c *Config) { byList(c); c.Signature = "" }, nil},
		{func(c *Config) { byList(c); c.WebhookURL = "https://x" }, []string{"leave webhook-url out"}},
		{func(c *Config) { byList(c); c.Pull = nil }, []string{"give secret-file"}},
		{func(c *Config) { byList(c); c.Pull.Every.Given = true }, []string{"give secret-file"}},
		{func(c *Config) { c.Map, c.Preset, c.SecretFile = "", "shopify", "" }, []string{"orders come from its list without a webhook"}},
		{func(c *Config) { c.Signature = "none" }, []string{"checks no secret"}},
		{func(c *Config) { c.Signature, c.SecretFile = "none", "" }, nil},
		{func(c *Config) { c.Unknown, c.Credit = "maybe", &no }, []string{"refund, review, accept"}},
		{func(c *Config) { c.Unknown, c.Credit = "refund", &no }, []string{"no paid order is refunded"}},
		{func(c *Config) { c.Unknown, c.Credit = "accept", &no }, nil},
		{func(c *Config) { c.Ask = `"https://x"` }, []string{"give url", "give token-file"}},
		{func(c *Config) { c.Ask, c.URL, c.TokenFile, c.ClientFile = `"x"`, "https://x", "a", "b" }, []string{"not both", "token-url"}},
		{func(c *Config) { c.Pull = &Pull{} }, []string{"give list and items", "give url", "give token-file"}},
		{func(c *Config) { c.Pull = &Pull{Every: Duration{Given: true}} }, nil},
		{func(c *Config) { c.Map, c.Each = ".a |", "nosuch" }, []string{"each, line 1", "map, line 1"}},
		{func(c *Config) { c.With = map[string]string{"api-token": "HUSH"} }, []string{"secrets live in files"}},
		{func(c *Config) { c.Map, c.Preset, c.Trial, c.Unknown = "", "comanda", true, "review" }, []string{"decided as they come", "write refund or accept"}},
		{func(c *Config) { c.CatchUp = Duration{time.Hour, true} }, []string{"give at least 2h"}},
		{func(c *Config) { c.Needs = []string{"currency"} }, []string{"needs currency"}},
	} {
		one := good
		c.change(&one)
		got := one.Check()
		for i, says := range c.says {
			if i >= len(got) || !strings.Contains(got[i].Says, says) {
				t.Errorf("%+v: %q, want %q", one, got, c.says)
			}
		}
		if len(got) != len(c.says) {
			t.Errorf("%+v: %q, want %q", one, got, c.says)
		}
	}
}

// Every preset can be read, and has a map unless it is comanda's own format.
func TestPresets(t *testing.T) {
	for _, name := range Presets() {
		c, err := Preset(name)
		if err != nil || (c.Map == "" && name != "comanda") || c.Signature == "" || c.About == "" {
			t.Errorf("%s: %v %+v", name, err, c)
		}
	}
	if _, err := Preset("nobody"); err == nil || !strings.Contains(err.Error(), `no preset "nobody"`) {
		t.Error(err)
	}
}

// Real effects need an answer for customers without a limit, and a way to know one sale from another.
func TestFitReal(t *testing.T) {
	yes, no := true, false
	shop := Config{Name: "shop", Credit: &no}
	till := Config{Name: "till", Unknown: "review", PaymentIDs: &yes}
	for _, c := range []struct {
		all     []Config
		refunds bool
		says    []string
	}{
		{[]Config{shop}, true, nil},
		{[]Config{shop, till}, true, []string{"source shop: effects are REAL, and without payment ids"}},
		{[]Config{{Name: "shop", OwnSales: true}, till}, true, []string{"source shop: refunds are REAL"}},
		{[]Config{{Name: "shop", OwnSales: true}, till}, false, nil},
	} {
		var got []string
		if err := FitReal(c.all, c.refunds); err != nil {
			got = strings.Split(err.Error(), "\n")
		}
		if len(got) != len(c.says) || (len(got) > 0 && !strings.HasPrefix(got[0], c.says[0])) {
			t.Errorf("%+v: %q, want %q", c.all, got, c.says)
		}
	}
}

// A saved delivery reads back to its last byte, and a plain body is one too.
func TestSaved(t *testing.T) {
	for _, body := range []string{`{"a":1}`, "a: b\n\nc", "webhook_id=5", "", "\r\n{}"} {
		for _, headers := range []map[string]string{{}, {"x-topic": "orders/paid", "x-id": "1:2"}} {
			h, got, err := ReadSaved(WriteSaved(headers, []byte(body)))
			if err != nil || string(got) != body || len(h) != len(headers) || h.Get("X-Topic") != headers["x-topic"] || h.Get("X-ID") != headers["x-id"] {
				t.Errorf("%q with %v: %q with %v, %v", body, headers, got, h, err)
			}
		}
	}
	for text, says := range map[string]string{`{"a: b": 1}`: `{"a: b": 1}`, "webhook_id=5": "webhook_id=5", "X-Topic: a\r\n\r\n{}": "{}"} {
		if _, got, err := ReadSaved([]byte(text)); err != nil || string(got) != says {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
	if _, _, err := ReadSaved([]byte("X-Topic: a\n{}")); err == nil {
		t.Error("a body right below the headers is taken for one of them")
	}
}

func TestAVersionMeansTodaysPreset(t *testing.T) {
	today, _ := Preset("woocommerce")
	for setting, isKnown := range map[string]bool{"woocommerce@1": true, "woocommerce@12": true, "woocommerce@": false, "woocommerce@new": false} {
		got, err := Config{Preset: setting}.Merged()
		if isToday := err == nil && got.Preset == "woocommerce" && got.Map == today.Map; isToday != isKnown {
			t.Errorf("%s gives %q, %v", setting, got.Preset, err)
		}
	}
}

// Mercado Pago's list has the payments of every shop of the account, and its webhook those of one.
func TestAWiderListIsNotReadUnaskedBesideAWebhook(t *testing.T) {
	for name, c := range map[string]struct {
		own   Config
		pulls bool
	}{
		"no webhook":      {Config{}, true},
		"a webhook":       {Config{SecretFile: "s"}, false},
		"an unsigned one": {Config{Signature: "none"}, false},
		"asked for":       {Config{SecretFile: "s", Pull: &Pull{Every: Duration{time.Hour, true}}}, true},
		"its own list":    {Config{SecretFile: "s", Pull: &Pull{List: `"/mine"`, Items: "."}}, true},
	} {
		c.own.Preset, c.own.TokenFile = "mercadopago", "t"
		for range 2 {
			c.own, _ = c.own.Merged()
			if c.own.Pulls() != c.pulls || (name == "its own list" && c.own.Pull.Next != "") {
				t.Errorf("with %s: pulls is %t, next is %q", name, c.own.Pulls(), c.own.Pull.Next)
			}
		}
	}
}
