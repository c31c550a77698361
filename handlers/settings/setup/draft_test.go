package setup

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestInheritedSecretStaysWithItsAddress(t *testing.T) {
	for defaults, isRefused := range map[string]bool{"token-file = 'a.token'": true, "headers = { X-A = 'b' }": true, "rate = '0'": false} {
		file, err := decode("[effect-defaults]\n" + defaults + "\n[effect.a]\nurl = 'https://a.example'")
		if err != nil {
			t.Fatal(err)
		}
		d := draft{table: file.tables(Effect)[0]}
		d.set("url", "https://b.example")
		err = d.keepSecretsHome(nil)
		if (err != nil) != isRefused {
			t.Errorf("a new url beside %s: %v", defaults, err)
		}
	}
}

func TestFormStatesTheKeyTTLOfANewVendor(t *testing.T) {
	const former = "[refund]\nurl = 'https://a.example'\nkey-ttl = '48h'\n"
	for _, c := range []struct{ before, preset, want string }{
		{"", "rest", "0s"},
		{former, "rest", "0s"},
		{former, "woocommerce", ""},
		{former, "", "48h"},
	} {
		path := filepath.Join(t.TempDir(), "comanda.toml")
		if err := os.WriteFile(path, []byte("managed = true\n"+c.before), 0o600); err != nil {
			t.Fatal(err)
		}
		form, err := New(Options{Path: path, Targets: []string{"refund"}}).Form(Ref{"refund", "refund", c.preset})
		if err != nil {
			t.Fatal(err)
		}
		field := form.Fields[slices.IndexFunc(form.Fields, func(f Field) bool { return f.Key == "key-ttl" })]
		if field.Value != c.want || field.Rare != (c.want == "") {
			t.Errorf("%+v gives %+v", c, field)
		}
	}
}

func TestEffectOfAppHasNoForm(t *testing.T) {
	file, err := decode("[app]\neffects = ['a', 'b']\n[effect]\na.timeout = '5s'\nb.headers.X-A = 'b'\nc.url = 'https://c.example'")
	if err != nil {
		t.Fatal(err)
	}
	if all := file.tables(Effect); len(all) != 1 || all[0].name != "c" {
		t.Errorf("the console would edit %v", all)
	}
}
