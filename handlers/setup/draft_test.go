package setup

import "testing"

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
